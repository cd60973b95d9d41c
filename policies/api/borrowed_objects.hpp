#pragma once
#include "policies/api/json.hpp"
#include <cstring>
#include <new>
#include <vector>

namespace troupe::api {

/// Lets values stand for objects without copying their members. The values and the objects must outlive it, and must
/// neither move nor change meanwhile. A copy of such a value is an ordinary, independent one.
class borrowed_objects {
public:
  borrowed_objects() = default;
  borrowed_objects(const borrowed_objects&) = delete;
  borrowed_objects& operator=(const borrowed_objects&) = delete;
  ~borrowed_objects() {
    for (auto* slot : slots_)
      new (slot) json::value();
  }

  /// `slot` must use the default memory resource. It becomes null when this is destroyed.
  void borrow(json::value& slot, const json::object& from) {
    slots_.push_back(&slot);
    // NOLINTNEXTLINE(bugprone-undefined-memory-manipulation): Boost.JSON relocates its own values bitwise.
    std::memcpy(static_cast<void*>(&slot.emplace_object()), static_cast<const void*>(&from), sizeof from);
  }

private:
  std::vector<json::value*> slots_;
};

} // namespace troupe::api
