#pragma once
#include "actors/framework/base/message.hpp"
#include "policies/framework/tunable.hpp"
#include <list>

namespace troupe::actors::watch_cache {

/// The complete versions of the partial objects that were last written or read, so that watchers share them.
class recent_bodies {
public:
  void add(api::object_ptr whole) {
    constexpr std::size_t bytes_max = 1 << 20, count_max = 64;
    bytes_ += whole->memory_bytes();
    objects_.push_front(std::move(whole));
    while (size() > tunable("watch_cache.recent_bodies", count_max) || (bytes_ > bytes_max && size() > 1)) {
      bytes_ -= objects_.back()->memory_bytes();
      objects_.pop_back();
    }
  }

  /// Returns the complete version if it is here, and otherwise the argument, which may be null.
  [[nodiscard]] object_handle complete(const object_handle& object) const {
    if (!object || !object->is_partial()) return object;
    for (const auto& each : objects_)
      if (each->revision() == object->revision() && each->name() == object->name() && each->ns() == object->ns())
        return each;
    return object;
  }

  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] std::size_t size() const noexcept { return objects_.size(); }

private:
  std::list<api::object_ptr> objects_; ///< Newest first
  std::size_t bytes_ = 0;
};

} // namespace troupe::actors::watch_cache
