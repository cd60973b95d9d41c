#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/apiserver/interface/operator_requests.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

/// Returns an empty string unless the request is a step of reconciliation.
std::string_view write_verb(const call& request) {
  if (!policies::chaos::is_reconciliation_write(request.resource, request.query.contains("dryRun"))) return {};
  if (request.what == verb::create) return "create";
  if (request.what == verb::update) return "update";
  if (request.what == verb::patch) return "patch";
  return request.what == verb::remove || request.what == verb::remove_collection ? "delete" : "";
}

bool reads_state(const call& request) {
  return (request.what == verb::get || request.what == verb::list) &&
         policies::chaos::is_reconciliation_read(request.resource);
}

} // namespace

std::shared_ptr<const injected_faults::fault> injected_faults::inject(kind type, std::string target,
                                                                      std::int64_t amount) {
  const auto added = std::make_shared<fault>(type, std::move(target), amount);
  const std::scoped_lock lock(mutex_);
  std::erase_if(faults_, [](const auto& each) { return each.expired(); });
  faults_.push_back(added);
  has_faults_ = true;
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
  if (!has_faults_) return out;
  const std::scoped_lock lock(mutex_);
  for (const auto& each : faults_)
    if (auto kept = each.lock()) out.push_back(std::move(kept));
  has_faults_ = !out.empty();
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
    if (each->type == kind::miss_changes && reads_state(request)) error = api::service_unavailable(reason);
    if (each->type == kind::stop_after_write && each->hits >= each->amount && !write_verb(request).empty())
      return api::service_unavailable(reason);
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

injected_faults::watch_effect injected_faults::effect_on_watch(std::string_view user, std::size_t events) {
  watch_effect out;
  for (const auto& each : active()) {
    if (each->target != user || (each->type != kind::stale_view && each->type != kind::miss_changes)) continue;
    each->hits += static_cast<std::int64_t>(events);
    if (each->type == kind::stale_view)
      out.delay += std::chrono::milliseconds(each->amount);
    else
      out.is_missed = true;
  }
  return out;
}

bool injected_faults::is_final_write(const call& request, const reply& result) {
  const auto action = write_verb(request);
  if (action.empty() || !result.ok()) return false;
  const auto revision = result.object ? result.object->revision() : 0;
  const auto name = request.name.empty() && result.object ? result.object->name() : request.name;
  bool is_final = false;
  for (const auto& each : active()) {
    if (each->type != kind::stop_after_write || each->target != request.who.name) continue;
    const auto object = fmt::format("{} {}{}{}", request.resource, request.ns, request.ns.empty() ? "" : "/", name);
    const std::scoped_lock lock(mutex_);
    if (each->hits >= each->amount) continue;
    // Many operators repeat writes that change nothing.
    if (std::exchange(each->written_revisions[object], revision) == revision && action != "delete") continue;
    if (++each->hits < each->amount) continue;
    each->final_write =
        fmt::format("{} {}{}{}", action, object, request.subresource.empty() ? "" : "/", request.subresource);
    is_final = true;
  }
  return is_final;
}

std::string injected_faults::final_write_of(const fault& active_fault) {
  const std::scoped_lock lock(mutex_);
  return active_fault.final_write;
}

void injected_faults::add_watch(std::string user, const droppable_watch_actor& session) {
  const std::scoped_lock lock(mutex_);
  watches_.emplace_back(std::move(user), session);
  if (watches_.size() < prune_at_) return;
  std::erase_if(watches_, [](const auto& each) { return !each.second.lock(); });
  prune_at_ = 2 * watches_.size();
}

} // namespace troupe::actors::apiserver
