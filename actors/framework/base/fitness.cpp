#include "actors/framework/base/fitness.hpp"
#include <algorithm>

namespace troupe::actors {

bool host_fitness::is_impaired() const {
  return std::ranges::any_of(counts_, [](const auto& count) { return count > 0; });
}

void host_fitness::set_impaired_peers(std::set<std::uint64_t> nodes) {
  if (nodes == impaired_peers_.get()) return;
  impaired_peers_.set(std::move(nodes));
  changes_.raise();
}

void impairment_flag::set(bool value) {
  if (std::exchange(is_set_, value) == value) return;
  host_->counts_.at(static_cast<std::size_t>(kind_)) += value ? 1 : -1;
  host_->changes_.raise();
}

} // namespace troupe::actors
