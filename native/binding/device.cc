#include "device.h"

#include <cstring>
#include <span>
#include <unordered_map>

#include "arguments.h"

namespace ganglion::binding {
namespace {

using device::Device;
using device::Failure;
using device::Reason;

constexpr napi_type_tag kTag = {0x8a1c36f20b7e4d59, 0xb3f04e6d915c27a8};

// What an object holds; nothing in it once the device is closed.
struct Holder {
  Holder(napi_env of, std::unique_ptr<Device> opened) : env(of), device(std::move(opened)) {
    liveDevices++;
  }
  ~Holder() { close(); }

  void close() {
    if (device == nullptr) return;
    device.reset();
    for (const auto& [buffer, bytes] : imported) napi_delete_reference(env, bytes);
    imported.clear();
    liveDevices--;
  }

  const napi_env env;
  std::unique_ptr<Device> device;
  // What buffers of imported memory keep alive (DEVICES-2).
  std::unordered_map<uint32_t, napi_ref> imported;
};

Holder& holderOf(const Arguments& arguments) {
  bool tagged = false;
  void* holder = nullptr;
  if (napi_check_object_type_tag(arguments.env, arguments.self, &kTag, &tagged) != napi_ok ||
      !tagged || napi_unwrap(arguments.env, arguments.self, &holder) != napi_ok) {
    throw Failure(Reason::wrongType, "a device's function is called on something else");
  }
  return *static_cast<Holder*>(holder);
}

Device& deviceOf(const Arguments& arguments) {
  Holder& holder = holderOf(arguments);
  if (holder.device == nullptr) throw Failure(Reason::closed, "the device is closed");
  return *holder.device;
}

napi_value number(napi_env env, double value) {
  napi_value result = nullptr;
  napi_create_double(env, value, &result);
  return result;
}

napi_value text(napi_env env, const std::string& value) {
  napi_value result = nullptr;
  napi_create_string_utf8(env, value.c_str(), value.size(), &result);
  return result;
}

napi_value allocate(const Arguments& arguments) {
  return number(arguments.env, deviceOf(arguments).allocate(arguments.whole(0)));
}

napi_value importMemory(const Arguments& arguments) {
  const Elements bytes = arguments.elements(0, napi_uint8_array);
  if (!bytes.isShared) {
    throw Failure(Reason::outOfRange,
                  "imported memory is shared: another buffer could be detached in use");
  }
  Device& device = deviceOf(arguments);
  const uint32_t buffer = device.importMemory(bytes.at, bytes.count);
  napi_ref reference = nullptr;
  if (napi_create_reference(arguments.env, arguments.object(0), 1, &reference) != napi_ok) {
    device.free(buffer);
    throw Failure(Reason::outOfMemory, "no memory for a reference to what is imported");
  }
  holderOf(arguments).imported.emplace(buffer, reference);
  return number(arguments.env, buffer);
}

napi_value free(const Arguments& arguments) {
  const uint64_t buffer = arguments.whole(0);
  deviceOf(arguments).free(buffer);
  auto& imported = holderOf(arguments).imported;
  const auto found = imported.find(static_cast<uint32_t>(buffer));
  if (found == imported.end()) return nullptr;
  napi_delete_reference(arguments.env, found->second);
  imported.erase(found);
  return nullptr;
}

napi_value write(const Arguments& arguments) {
  const Elements bytes = arguments.elements(2, napi_uint8_array);
  deviceOf(arguments).write(arguments.whole(0), arguments.whole(1), bytes.at, bytes.count);
  return nullptr;
}

napi_value read(const Arguments& arguments) {
  const Elements into = arguments.elements(2, napi_uint8_array);
  deviceOf(arguments).read(arguments.whole(0), arguments.whole(1), into.at, into.count);
  return nullptr;
}

uint32_t countOf(const Arguments& arguments, napi_value value) {
  const uint64_t count = arguments.wholeOf(value);
  if (count > UINT32_MAX) throw Failure(Reason::outOfRange, std::to_string(count) + " of a kernel");
  return static_cast<uint32_t>(count);
}

// Text, or the bytes of words or of a binary.
std::string codeOf(const Arguments& arguments, bool& isBinary) {
  napi_valuetype type;
  napi_typeof(arguments.env, arguments.object(0), &type);
  if (type == napi_string) return arguments.text(0);
  isBinary = arguments.holds(0, napi_uint8_array);
  const Elements elements =
      arguments.elements(0, isBinary ? napi_uint8_array : napi_uint32_array);
  return std::string(static_cast<const char*>(elements.at),
                     elements.count * (isBinary ? 1 : sizeof(uint32_t)));
}

napi_value build(const Arguments& arguments) {
  const napi_value object = arguments.object(2);
  const auto count = [&](napi_value of, const char* name) {
    return countOf(arguments, arguments.property(of, name));
  };
  const auto optionalCount = [&](const char* name) {
    napi_valuetype type = napi_undefined;
    napi_typeof(arguments.env, arguments.property(object, name), &type);
    return type == napi_undefined ? 0 : count(object, name);
  };
  const napi_value workgroup = arguments.property(object, "workgroup");
  const device::Shape shape{
      {count(workgroup, "0"), count(workgroup, "1"), count(workgroup, "2")},
      count(object, "buffers"),
      count(object, "uniforms"),
      optionalCount("sharedBytes"),
      optionalCount("tensorMaps"),
  };
  bool isBinary = false;
  const std::string code = codeOf(arguments, isBinary);
  const std::string name = arguments.text(1);
  Device& device = deviceOf(arguments);
  return number(arguments.env, isBinary ? device.restore(code, name, shape)
                                        : device.build(code, name, shape));
}

napi_value bytesOf(const Arguments& arguments, const std::string& binary) {
  void* bytes = nullptr;
  napi_value buffer = nullptr, result = nullptr;
  const napi_status status =
      napi_create_arraybuffer(arguments.env, binary.size(), &bytes, &buffer);
  if (status != napi_ok) throw Failure(Reason::outOfMemory, "no memory for a result");
  if (!binary.empty()) std::memcpy(bytes, binary.data(), binary.size());
  napi_create_typedarray(arguments.env, napi_uint8_array, binary.size(), buffer, 0, &result);
  return result;
}

napi_value binaryOf(const Arguments& arguments) {
  return bytesOf(arguments, deviceOf(arguments).binaryOf(arguments.whole(0)));
}

napi_value release(const Arguments& arguments) {
  deviceOf(arguments).release(arguments.whole(0));
  return nullptr;
}

std::span<const uint32_t> wordsOf(const Arguments& arguments) {
  const Elements words = arguments.elements(0, napi_uint32_array);
  const uint64_t length = arguments.whole(1);
  if (length > words.count) {
    throw Failure(Reason::outOfRange, std::to_string(length) + " words of an array of " +
                                          std::to_string(words.count));
  }
  return {static_cast<const uint32_t*>(words.at), length};
}

napi_value run(const Arguments& arguments) {
  const auto words = wordsOf(arguments);
  deviceOf(arguments).run(words.data(), words.size());
  return nullptr;
}

napi_value capture(const Arguments& arguments) {
  const auto words = wordsOf(arguments);
  return number(arguments.env, deviceOf(arguments).capture(words.data(), words.size()));
}

napi_value replay(const Arguments& arguments) {
  deviceOf(arguments).replay(arguments.whole(0));
  return nullptr;
}

napi_value releaseGraph(const Arguments& arguments) {
  deviceOf(arguments).releaseGraph(arguments.whole(0));
  return nullptr;
}

Device& peerOf(const Arguments& arguments) {
  return deviceOf(Arguments(arguments.env, arguments.object(0), nullptr));
}

napi_value enablePeer(const Arguments& arguments) {
  deviceOf(arguments).enablePeer(peerOf(arguments));
  return nullptr;
}

napi_value copyFromPeer(const Arguments& arguments) {
  const auto field = [&](const char* name) {
    return arguments.wholeOf(arguments.property(arguments.object(1), name));
  };
  // Before the devices are taken: a getter could close them.
  const device::Position source{field("source"), field("sourceOffsetBytes")};
  const device::Position target{field("target"), field("targetOffsetBytes")};
  const uint64_t size = field("sizeBytes");
  deviceOf(arguments).copyFromPeer(peerOf(arguments), source, target, size);
  return nullptr;
}

napi_value synchronize(const Arguments& arguments) {
  deviceOf(arguments).synchronize();
  return nullptr;
}

napi_value createGroup(const Arguments& arguments) {
  return bytesOf(arguments, deviceOf(arguments).channels().createGroup());
}

napi_value connect(const Arguments& arguments) {
  const Elements group = arguments.elements(0, napi_uint8_array);
  const char* const bytes = static_cast<const char*>(group.at);
  const device::Membership membership{
      std::string(bytes, bytes + group.count), arguments.whole(1), arguments.whole(2)};
  return number(arguments.env, deviceOf(arguments).channels().connect(membership));
}

napi_value exchange(const Arguments& arguments) {
  const auto words = [&](size_t index) {
    const Elements elements = arguments.elements(index, napi_uint32_array);
    return device::Channels::Words(static_cast<const uint32_t*>(elements.at), elements.count);
  };
  deviceOf(arguments).channels().exchange(arguments.whole(0), words(1), words(2));
  return nullptr;
}

napi_value sum(const Arguments& arguments) {
  deviceOf(arguments).channels().sum(arguments.whole(0), arguments.whole(1), arguments.whole(2),
                                     arguments.whole(3));
  return nullptr;
}

napi_value poll(const Arguments& arguments) {
  napi_value isDone = nullptr;
  napi_get_boolean(arguments.env, deviceOf(arguments).channels().poll(arguments.whole(0)), &isDone);
  return isDone;
}

napi_value disconnect(const Arguments& arguments) {
  deviceOf(arguments).channels().disconnect(arguments.whole(0));
  return nullptr;
}

napi_value close(const Arguments& arguments) {
  holderOf(arguments).close();
  return nullptr;
}

napi_value infoOf(napi_env env, const device::Info& info) {
  napi_value result = nullptr;
  napi_create_object(env, &result);
  const auto setNumber = [&](const char* name, uint64_t value) {
    napi_set_named_property(env, result, name, number(env, static_cast<double>(value)));
  };
  napi_set_named_property(env, result, "name", text(env, info.name));
  napi_set_named_property(env, result, "driver", text(env, info.driver));
  napi_set_named_property(env, result, "busId", text(env, info.busId));
  setNumber("memoryBytes", info.memoryBytes);
  setNumber("bufferBytes", info.bufferBytes);
  setNumber("buffers", info.buffers);
  setNumber("workgroupSize", info.workgroupSize);
  setNumber("workgroupBytes", info.workgroupBytes);
  setNumber("vectorWidth", info.vectorWidth);
  setNumber("subgroupSize", info.subgroupSize);
  setNumber("groups", info.groups);
  napi_value sharesMemory = nullptr;
  napi_get_boolean(env, info.sharesMemory, &sharesMemory);
  napi_set_named_property(env, result, "sharesMemory", sharesMemory);
  napi_value features = nullptr;
  napi_create_array_with_length(env, info.features.size(), &features);
  for (uint32_t i = 0; i < info.features.size(); i++) {
    napi_set_element(env, features, i, text(env, info.features[i]));
  }
  napi_object_freeze(env, features);
  napi_set_named_property(env, result, "features", features);
  napi_object_freeze(env, result);
  return result;
}

}  // namespace

napi_value objectOf(napi_env env, std::unique_ptr<Device> device) {
  const auto method = [](const char* name, napi_callback call) {
    return napi_property_descriptor{name,    nullptr, call,            nullptr,
                                    nullptr, nullptr, napi_enumerable, nullptr};
  };
  const napi_property_descriptor properties[] = {
      {"info", nullptr, nullptr, nullptr, nullptr, infoOf(env, device->info), napi_enumerable,
       nullptr},
      method("allocate", guarded<allocate, 1>),
      method("importMemory", guarded<importMemory, 1>),
      method("free", guarded<free, 1>),
      method("write", guarded<write, 3>),
      method("read", guarded<read, 3>),
      // Writable: src/precompiled.ts extends it.
      {"build", nullptr, guarded<build, 3>, nullptr, nullptr, nullptr, napi_default_jsproperty,
       nullptr},
      method("binaryOf", guarded<binaryOf, 1>),
      method("release", guarded<release, 1>),
      method("run", guarded<run, 2>),
      method("capture", guarded<capture, 2>),
      method("replay", guarded<replay, 1>),
      method("releaseGraph", guarded<releaseGraph, 1>),
      method("enablePeer", guarded<enablePeer, 1>),
      method("copyFromPeer", guarded<copyFromPeer, 2>),
      method("synchronize", guarded<synchronize, 0>),
      method("createGroup", guarded<createGroup, 0>),
      method("connect", guarded<connect, 3>),
      method("exchange", guarded<exchange, 3>),
      method("sum", guarded<sum, 4>),
      method("poll", guarded<poll, 1>),
      method("disconnect", guarded<disconnect, 1>),
      method("close", guarded<close, 0>),
  };
  napi_value result = nullptr;
  napi_create_object(env, &result);
  napi_define_properties(env, result, std::size(properties), properties);
  napi_type_tag_object(env, result, &kTag);
  auto holder = std::make_unique<Holder>(env, std::move(device));
  const auto collect = [](napi_env, void* data, void*) { delete static_cast<Holder*>(data); };
  if (napi_wrap(env, result, holder.get(), collect, nullptr, nullptr) == napi_ok) holder.release();
  return result;
}

napi_value arrayOf(napi_env env, const std::vector<device::Info>& infos) {
  napi_value result = nullptr;
  napi_create_array_with_length(env, infos.size(), &result);
  for (uint32_t i = 0; i < infos.size(); i++) {
    napi_set_element(env, result, i, infoOf(env, infos[i]));
  }
  return result;
}

}  // namespace ganglion::binding
