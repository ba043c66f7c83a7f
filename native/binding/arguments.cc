#include "arguments.h"

#include <cmath>

#include "device/failure.h"
#include "environment.h"

namespace ganglion::binding {
namespace {

using device::Failure;
using device::Reason;

constexpr double kMaxWhole = 9007199254740991;

void throwFailure(napi_env env, const Failure& failure) {
  const char* const text = failure.what();
  switch (failure.reason) {
    case Reason::wrongType:
      napi_throw_type_error(env, kArgumentInvalid, text);
      break;
    case Reason::outOfRange:
      napi_throw_range_error(env, kOutOfRange, text);
      break;
    case Reason::closed:
      napi_throw_error(env, kDeviceClosed, text);
      break;
    case Reason::outOfMemory:
      napi_throw_error(env, kDeviceOutOfMemory, text);
      break;
    case Reason::codeRefused:
      napi_throw_error(env, kDeviceCodeRefused, text);
      break;
    case Reason::notSupported:
      napi_throw_error(env, kDeviceNotSupported, text);
      break;
    case Reason::lost:
      napi_throw_error(env, kDeviceLost, text);
      break;
    case Reason::failed:
      napi_throw_error(env, kDeviceFailed, text);
      break;
    case Reason::groupFailed:
      napi_throw_error(env, kDeviceGroupFailed, text);
      break;
  }
}

}  // namespace

napi_value guard(const Arguments& arguments, napi_value (*body)(const Arguments&)) {
  try {
    return body(arguments);
  } catch (const Failure& failure) {
    throwFailure(arguments.env, failure);
  } catch (const std::exception& error) {
    napi_throw_error(arguments.env, nullptr, error.what());
  }
  return nullptr;
}

uint64_t Arguments::wholeOf(napi_value value) const {
  double number = 0;
  if (napi_get_value_double(env, value, &number) != napi_ok) {
    throw Failure(Reason::wrongType, "an argument is no number");
  }
  if (!(number >= 0 && number <= kMaxWhole) || number != std::floor(number)) {
    throw Failure(Reason::outOfRange, std::to_string(number) + " is no integer from 0 on");
  }
  return static_cast<uint64_t>(number);
}

std::string Arguments::text(size_t index) const {
  size_t size = 0;
  if (napi_get_value_string_utf8(env, values_[index], nullptr, 0, &size) != napi_ok) {
    throw Failure(Reason::wrongType, "an argument is no string");
  }
  std::string text(size, '\0');
  napi_get_value_string_utf8(env, values_[index], text.data(), size + 1, &size);
  return text;
}

bool Arguments::holds(size_t index, napi_typedarray_type type) const {
  napi_typedarray_type found;
  return napi_get_typedarray_info(env, values_[index], &found, nullptr, nullptr, nullptr,
                                  nullptr) == napi_ok && found == type;
}

Elements Arguments::elements(size_t index, napi_typedarray_type type) const {
  napi_typedarray_type found;
  Elements elements{};
  napi_value buffer = nullptr;
  const napi_status status = napi_get_typedarray_info(env, values_[index], &found, &elements.count,
                                                      &elements.at, &buffer, nullptr);
  if (status != napi_ok || found != type) {
    throw Failure(Reason::wrongType, type == napi_uint8_array ? "an argument is no Uint8Array"
                                                              : "an argument is no Uint32Array");
  }
  bool isDetachable = true;
  napi_is_arraybuffer(env, buffer, &isDetachable);
  elements.isShared = !isDetachable;
  return elements;
}

napi_value Arguments::property(napi_value of, const char* name) const {
  napi_valuetype type;
  napi_value value = nullptr;
  if (napi_typeof(env, of, &type) != napi_ok || type != napi_object ||
      napi_get_named_property(env, of, name, &value) != napi_ok) {
    throw Failure(Reason::wrongType, std::string("an argument is no object with ") + name);
  }
  return value;
}

}  // namespace ganglion::binding
