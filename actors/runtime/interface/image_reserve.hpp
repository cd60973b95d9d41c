#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::runtime {

/// The disk space that pulls and imports must leave free. The node saves it in the directory of the image store,
/// because `troupe image` runs in another process and does not know the node's settings.
struct image_reserve {
  std::uint64_t bytes = 0, inodes = 0;

  /// Returns zeros if no node has saved a reserve.
  [[nodiscard]] static image_reserve load(const std::string& store);
  [[nodiscard]] error_or<> save(const std::string& store) const;
};

} // namespace troupe::actors::runtime
