#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"

namespace troupe::actors::apiserver {

std::shared_ptr<const injected_faults::fault> injected_faults::inject(kind type, std::string target,
                                                                      std::int64_t amount) {
  const auto added = std::make_shared<fault>(type, std::move(target), amount);
  const std::scoped_lock lock(mutex_);
  std::erase_if(faults_, [](const auto& each) { return each.expired(); });
  faults_.push_back(added);
  if (type != kind::drop_watches) return added;
  for (const auto& [user, watch] : watches_)
    if (const auto session = watch.lock(); session && user == added->target) {
      actors::notify(session, stop_atom::value);
      ++added->hits;
    }
  return added;
}

std::vector<std::shared_ptr<injected_faults::fault>> injected_faults::active() {
  std::vector<std::shared_ptr<fault>> out;
  const std::scoped_lock lock(mutex_);
  for (const auto& each : faults_)
    if (auto kept = each.lock()) out.push_back(std::move(kept));
  return out;
}

std::optional<api::status> injected_faults::rejection_of(const call& request, std::uint64_t random) {
  constexpr const char* reason = "injected by a chaos test";
  for (const auto& each : active()) {
    if (each->target != request.who.name) continue;
    const bool is_chosen = std::cmp_less(random % 100, each->amount);
    random /= 100;
    std::optional<api::status> error;
    if (each->type == kind::drop_watches && request.what == verb::watch) error = api::expired(reason);
    if (each->type == kind::throttle && is_chosen) error = api::too_many_requests(reason);
    if (each->type == kind::conflict && is_chosen && (request.what == verb::update || request.what == verb::patch))
      error = api::conflict(request.type(), request.name, reason);
    if (!error) continue;
    ++each->hits;
    return error;
  }
  return std::nullopt;
}

std::chrono::milliseconds injected_faults::delay_of(std::string_view webhook) {
  std::chrono::milliseconds delay{0};
  for (const auto& each : active())
    if (each->type == kind::slow_webhook && (each->target.empty() || each->target == webhook)) {
      delay += std::chrono::milliseconds(each->amount);
      ++each->hits;
    }
  return delay;
}

void injected_faults::add_watch(std::string user, const droppable_watch_actor& session) {
  const std::scoped_lock lock(mutex_);
  watches_.emplace_back(std::move(user), session);
  if (watches_.size() < prune_at_) return;
  std::erase_if(watches_, [](const auto& each) { return !each.second.lock(); });
  prune_at_ = 2 * watches_.size();
}

} // namespace troupe::actors::apiserver
