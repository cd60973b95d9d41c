#include "policies/diagnostics/chaos/clones.hpp"
#include "policies/store/interface/lease_renewal.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

std::string check_followed_copy(std::string_view worker, revision seen, const store_history& original,
                                const store_history& copy) {
  for (const auto& written : original.all()) {
    if (written.at <= copy.first_revision() || written.at > seen) continue;
    if (written.key.starts_with(cluster::renewal_window_prefix)) continue; // A window's record has no data.
    // The copy may have replayed the write from its log.
    const auto* kept = copy.at(written.key, written.at);
    if (kept && (kept->value && written.value ? *kept->value == *written.value : kept->value == written.value))
      continue;
    return fmt::format("{} had seen revision {}, but follows an old copy of its server that lacks revision {} of {}",
                       worker, seen, written.at, written.key);
  }
  return {};
}

} // namespace troupe::policies::chaos
