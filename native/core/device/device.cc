#include "device/device.h"

namespace ganglion::device {
namespace {

[[noreturn]] void refuse(const std::string& text) { throw Failure(Reason::outOfRange, text); }

std::string text(uint64_t value) { return std::to_string(value); }

}  // namespace

void Device::checkSize(uint64_t sizeBytes, uint64_t unit) const {
  if (sizeBytes == 0 || sizeBytes % unit != 0) {
    refuse("a buffer of " + text(sizeBytes) + " bytes: its size is a multiple of " + text(unit) +
           " and above 0");
  }
  if (sizeBytes > info.bufferBytes) {
    throw Failure(Reason::outOfMemory, info.name + ": a buffer of " + text(sizeBytes) +
                                           " bytes, the limit is " + text(info.bufferBytes));
  }
}

uint32_t Device::allocate(uint64_t sizeBytes) {
  checkSize(sizeBytes, 4);
  return buffers_.add(context_->allocate(sizeBytes));
}

uint32_t Device::importMemory(void* bytes, uint64_t sizeBytes) {
  if (!info.sharesMemory) refuse(info.name + " has memory of its own, and imports none");
  if (reinterpret_cast<uintptr_t>(bytes) % kPageBytes != 0) {
    refuse("imported memory begins with a page of " + text(kPageBytes) + " bytes");
  }
  checkSize(sizeBytes, kPageBytes);
  return buffers_.add(context_->importMemory(bytes, sizeBytes));
}

void Device::free(uint64_t buffer) {
  if (buffers_.at(buffer).host != nullptr) synchronize();
  channels_.beforeFree(buffers_.at(buffer));
  buffers_.remove(buffer);
  ended_++;
}

Memory& Device::range(uint64_t buffer, uint64_t offset, uint64_t size) const {
  Memory& memory = buffers_.at(buffer);
  if (offset > memory.sizeBytes || size > memory.sizeBytes - offset) {
    refuse(text(size) + " bytes from " + text(offset) + " on of buffer " + text(buffer) +
           ", which has " + text(memory.sizeBytes));
  }
  return memory;
}

void Device::write(uint64_t buffer, uint64_t offset, const void* bytes, uint64_t size) {
  Memory& memory = range(buffer, offset, size);
  if (size != 0) context_->write(memory, offset, bytes, size);
}

void Device::read(uint64_t buffer, uint64_t offset, void* into, uint64_t size) {
  Memory& memory = range(buffer, offset, size);
  if (size == 0) return;
  context_->read(memory, offset, into, size);
  pending_ = 0;
}

void Device::checkShape(const std::string& name, const Shape& shape) const {
  uint64_t items = 1;
  for (const uint32_t size : shape.workgroup) {
    if (size == 0 || size > info.workgroupSize) items = UINT64_MAX;
    if (items != UINT64_MAX) items *= size;
  }
  if (items > info.workgroupSize) {
    refuse(name + ": a workgroup has 1 to " + text(info.workgroupSize) + " work-items");
  }
  if (shape.buffers > info.buffers || shape.uniforms > kMaxUniforms) {
    refuse(name + ": " + text(shape.buffers) + " buffers and " + text(shape.uniforms) +
           " uniforms, limits are " + text(info.buffers) + " and " + text(kMaxUniforms));
  }
}

uint32_t Device::build(const std::string& code, const std::string& name, const Shape& shape) {
  checkShape(name, shape);
  return kernels_.add(context_->build(code, name, shape));
}

uint32_t Device::restore(const std::string& binary, const std::string& name, const Shape& shape) {
  checkShape(name, shape);
  return kernels_.add(context_->restore(binary, name, shape));
}

void Device::release(uint64_t kernel) {
  kernels_.remove(kernel);
  ended_++;
}

void Device::run(const uint32_t* words, uint64_t length) {
  decode(words, length);
  if (launches_.empty()) return;
  admit(launches_.size());
  context_->launch(launches_.data(), launches_.size());
}

uint32_t Device::capture(const uint32_t* words, uint64_t length) {
  decode(words, length);
  Captured captured{nullptr, words_, launches_.size(), ended_};
  if (!launches_.empty()) captured.graph = context_->capture(launches_.data(), launches_.size());
  return graphs_.add(std::make_unique<Captured>(std::move(captured)));
}

void Device::replay(uint64_t graph) {
  Captured& captured = graphs_.at(graph);
  if (captured.checkedAt != ended_) decode(captured.words.data(), captured.words.size());
  captured.checkedAt = ended_;
  if (captured.graph == nullptr) return;
  admit(captured.launches);
  captured.graph->launch();
}

void Device::copyFromPeer(const Device& peer, Position source, Position target, uint64_t size) {
  if (&peer == this) refuse("a device is no peer of itself");
  const PeerCopy copy{peer.range(source.buffer, source.offset, size), source.offset,
                      range(target.buffer, target.offset, size), target.offset, size};
  if (size != 0) context_->copyFromPeer(*peer.context_, copy);
}

// DEVICE-3.
void Device::admit(size_t launches) {
  if (pending_ + launches > kMaxPending) synchronize();
  pending_ += launches;
}

void Device::decode(const uint32_t* words, uint64_t length) {
  if (length > kMaxWords) refuse(text(length) + " words, the limit is " + text(kMaxWords));
  // A copy: other threads may change shared memory between check and use.
  words_.assign(words, words + length);
  launches_.clear();
  // Launches point into it, so it must not grow on the way.
  parts_.resize(words_.size() / 2);
  Part* part = parts_.data();
  const uint32_t* at = words_.data();
  const uint32_t* const end = at + words_.size();
  while (at != end) {
    if (end - at < 4) refuse("a launch of " + text(end - at) + " words, it has 4 at least");
    Kernel& kernel = kernels_.at(at[0]);
    Launch launch{&kernel, {at[1], at[2], at[3]}, part, nullptr};
    const Shape& shape = kernel.shape;
    for (const uint32_t groups : launch.groups) {
      if (groups > info.groups) {
        refuse(text(groups) + " groups along one axis, the limit is " + text(info.groups));
      }
    }
    at += 4;
    if (static_cast<uint64_t>(end - at) < 2 * shape.buffers + shape.uniforms) {
      refuse(text(end - at) + " words for " + text(shape.buffers) +
             " buffers and " + text(shape.uniforms) + " uniforms");
    }
    for (uint32_t i = 0; i < shape.buffers; i++, at += 2) {
      Memory& memory = buffers_.at(at[0]);
      if (at[1] >= memory.sizeBytes / 4) {
        refuse("element " + text(at[1]) + " of buffer " + text(at[0]) + ", which has " +
               text(memory.sizeBytes / 4));
      }
      *part++ = {&memory, at[1]};
    }
    launch.uniforms = at;
    at += shape.uniforms;
    if (launch.groups[0] != 0 && launch.groups[1] != 0 && launch.groups[2] != 0) {
      launches_.push_back(launch);
    }
  }
}

void Device::synchronize() {
  context_->synchronize();
  pending_ = 0;
}

}  // namespace ganglion::device
