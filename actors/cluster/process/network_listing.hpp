#pragma once
#include "policies/text/error.hpp"
#include <atomic>
#include <fmt/format.h>
#include <string>
#include <vector>

namespace troupe::actors::cluster {

/// Returns the host's links, addresses or routes, or none after an error. Callers poll, so only the first error of a
/// series prints a warning.
template <class Item> std::vector<Item> listing_or_warn(error_or<std::vector<Item>> listing) {
  static std::atomic<bool> failing{false};
  const bool warned = failing.exchange(!listing);
  if (listing) return std::move(*listing);
  if (!warned)
    fmt::print(stderr,
               "troupe: warning: cannot read the host's network configuration: {}; "
               "address conflicts are not detected\n",
               listing.error());
  return {};
}

} // namespace troupe::actors::cluster
