#include "actors/framework/base/fitness.hpp"
#include "actors/framework/base/handle.hpp"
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

std::string_view host_fitness::cause() const {
  if (has(impairment::disk_hung) || has(impairment::disk_stalled)) return "the disk does not respond in time";
  if (has(impairment::disk_full)) return "the disk is full";
  if (has(impairment::low_memory)) return "the host has too little memory";
  if (has(impairment::slow_network)) return "the network is too slow";
  return has(impairment::restart_loop) ? "the process keeps restarting" : "";
}

host_rank host_fitness::rank_of(std::uint64_t node) const {
  const auto ranking = ranking_.get();
  const auto found = ranking.unfit.find(node);
  return found == ranking.unfit.end() ? host_rank::fit : found->second;
}

void host_fitness::set_ranking(host_ranking ranking) {
  if (ranking == ranking_.get()) return;
  ranking_.set(std::move(ranking));
  changes_.raise();
}

void host_fitness::announce_stop() {
  is_stopping_ = true;
  changes_.raise();
}

std::shared_ptr<void> host_fitness::subscribe(const caf::actor& subscriber) {
  return changes_.subscribe([weak = weak_handle<>(subscriber)] { weak.notify(fitness_changed_atom::value); });
}

void impairment_flag::set(bool value) {
  if (std::exchange(is_set_, value) == value) return;
  host_->counts_.at(static_cast<std::size_t>(kind_)) += value ? 1 : -1;
  host_->changes_.raise();
}

} // namespace troupe::actors
