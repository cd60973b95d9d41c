#include "policies/controller_manager/daemon_set/daemon_set_backoff.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration first_pause = std::chrono::seconds(1), longest_pause = std::chrono::minutes(15);

} // namespace

api::duration daemon_backoff::left(const std::string& place, api::time_point now) const {
  auto found = entries_.find(place);
  // A clock that was set back must not make a pause longer.
  if (found == entries_.end() || now < found->second.last) return {};
  return std::max(api::duration{}, found->second.last + found->second.delay - now);
}

void daemon_backoff::note(const std::string& place, api::time_point now) {
  std::erase_if(entries_, [&](auto& e) { return now - e.second.last > 2 * longest_pause; });
  auto [at, fresh] = entries_.try_emplace(place, entry{first_pause, now});
  if (!fresh) at->second = {std::min(2 * at->second.delay, longest_pause), now};
}

} // namespace troupe::policies::controllers
