#pragma once
#include <chrono>
#include <cstddef>

namespace troupe::policies::pipeline {

/// How long a watch waits for a client that reads slowly, and how much is kept for it meanwhile.
struct watch_pace {
  std::size_t each_max = std::size_t{512} * 1024; ///< unread bytes of one watch; a single event may be larger
  std::size_t all_max = 256 << 20;                ///< unread bytes of all answers of the server
  std::chrono::seconds look{5};                   ///< between two looks at a client that is waited for
  std::chrono::seconds patience{
      60}; ///< with a client that takes nothing; where `all_max` is passed, one look is enough

  /// Whether the next event may be written now, or waits until the client has taken everything before it.
  [[nodiscard]] bool may_write(std::size_t size, std::size_t unread, std::size_t unread_of_all) const noexcept {
    return unread == 0 || (unread + size <= each_max && unread_of_all <= all_max);
  }
  /// Whether a client that has taken nothing for so long is cut off.
  [[nodiscard]] bool gives_up(std::chrono::seconds idle, std::size_t unread_of_all) const noexcept {
    return idle >= patience || (idle >= look && unread_of_all > all_max);
  }
};

} // namespace troupe::policies::pipeline
