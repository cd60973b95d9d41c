#pragma once
#include "policies/framework/invariant.hpp"
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <vector>

namespace troupe::actors::runtime {

/// Keeps a message in its wire encoding. That takes one allocation, where a status has one for each label and string.
template <class T> class packed {
public:
  explicit packed(T value) {
    caf::binary_serializer sink(nullptr, bytes_);
    invariant(!sink(value), "a message without actor handles can be encoded");
    bytes_.shrink_to_fit();
  }

  [[nodiscard]] T unpack() const {
    T value;
    caf::binary_deserializer source(nullptr, bytes_);
    invariant(!source(value), "a packed message can be decoded");
    return value;
  }

private:
  std::vector<char> bytes_;
};

} // namespace troupe::actors::runtime
