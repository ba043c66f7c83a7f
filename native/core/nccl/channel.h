// A communicator of NCCL as the channel of a CUDA device.
//
// NCCL-1: NCCL works in the device's primary context, so a channel has a stream of its own there.
//   Memory of the device's pool belongs to no context. A rank that is late stops no launch.
// NCCL-2: the communicator does not block. What it was given is in the stream when its state says
//   so, and done when the stream says so.
#pragma once

#include <memory>

#include "cuda/api.h"
#include "device/channel.h"

namespace ganglion::nccl {

// What a channel needs of an open device, which outlives it.
struct Host {
  const cuda::Api& driver;
  cuda::DeviceId device;
  // The device and its driver, for what fails.
  std::string name;
  // Where libraries are looked for first.
  std::string folder;
  cuda::Address (*addressOf)(const device::Memory&);
};

// NCCL then listens on a socket of this process for the group's ranks.
std::string createGroup(const Host& host);

std::unique_ptr<device::Channel> connect(const Host& host, const device::Membership& membership);

}  // namespace ganglion::nccl
