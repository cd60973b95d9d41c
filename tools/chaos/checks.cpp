#include "tools/chaos/checks.hpp"
#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/diagnostics/chaos/autoscaled.hpp"
#include "policies/store/interface/lease_renewal.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/store/interface/volatile_group.hpp"
#include "storage/mvcc/state.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <spdlog/spdlog.h>

// What must hold: of every change as it is told, and of everything at rest.
namespace troupe::tools::chaos {

namespace chaos = policies::chaos;

namespace {

/// The controllers work again this long after a fault.
constexpr std::uint64_t recovery_ms = 10'000;
constexpr std::uint64_t late_ms = 30'000;
constexpr std::string_view register_keys = "/registry/configmaps/default/register-", pod_keys = "/registry/pods/",
                           deployment_keys = "/registry/deployments.apps/",
                           replica_set_keys = "/registry/replicasets.apps/";

std::optional<json::object> parsed(const std::string* text) {
  if (!text) return {};
  boost::system::error_code error;
  auto value = json::parse(*text, error);
  if (error || !value.is_object()) return {};
  return std::move(value.get_object());
}

/// An Event lives for an hour, so an early deletion shows that a controller has followed a wrong clock.
std::string clock_violation(const std::string& key, const std::string* was, const std::string* now,
                            std::uint64_t now_ms) {
  const bool is_created = !was && key.starts_with(pod_keys);
  if (!is_created && (now || !key.starts_with("/registry/events/default/"))) return {};
  const auto object = parsed(is_created ? now : was).value_or(json::object());
  const auto created = api::parse_time(api::string_at(object, {"metadata", "creationTimestamp"}));
  if (!created) return {};
  constexpr auto start = actors::simulation::begin_of_time;
  const bool is_recent =
      std::chrono::abs(start + std::chrono::milliseconds(now_ms) - *created) < std::chrono::minutes(50);
  if (is_created == is_recent) return {};
  return fmt::format("{} was {} with the creation time {}", key, is_created ? "created" : "deleted early",
                     api::format_time(*created));
}

std::string in_shard(std::uint32_t shard, const std::string& violation) {
  return shard == 0 || violation.empty() ? violation : fmt::format("shard {}: {}", shard, violation);
}

auto informers_of_shard_0(const run_context& run, actors::simulation::host& process) {
  auto all = actors::simulation::informers_of(process);
  const auto& map = run.store().shard_map();
  std::erase_if(all, [&](const auto& each) {
    return map.types.contains(each.type.text()) || map.move_of(each.type.text());
  });
  return all;
}

} // namespace

checker::checker(run_context& run) : run_(run) {
  // A request may still take effect after its caller has stopped waiting.
  const auto& spec = run.scenario();
  if (spec.random.every_ms > 0 || !spec.schedule.empty() || spec.lasting.for_ms > 0) surges_.late(late_ms);
}

void checker::expect_trouble(std::uint64_t for_ms) {
  steady_ms_ = std::max(steady_ms_, run_.now_ms() + for_ms + recovery_ms);
  sizes_.steady_since(steady_ms_);
}

void checker::history_replaced(bool is_restore) {
  bindings_ = {};
  owners_ = {};
  surges_ = {};
  sizes_ = {};
  tokens_seen_ = {};
  surges_.late(late_ms);
  expect_trouble(0);
  sizes_known_ms_ = run_.now_ms() + late_ms;
  for (std::uint64_t node = 1; !is_restore && node <= run_.world().size(); ++node)
    outdated_lives_[node] = run_.world().life(node);
  // Owners come before their dependents, as they did when they were created.
  for (const auto prefix : {deployment_keys, replica_set_keys, pod_keys})
    for (const auto* stored : run_.store().history().below(std::string(prefix)))
      object_changed(stored->key, nullptr, stored->value.get());
}

void checker::object_changed(const std::string& key, const std::string* was, const std::string* now) {
  if (auto guard = guarded_.find(key); guard != guarded_.end() && was && !now && !guard->second)
    run_.hold("finalizers", fmt::format("{} was deleted while it still had a finalizer", key));
  run_.hold("clocks", clock_violation(key, was, now, run_.now_ms()));
  if (handwritten_.knows(key)) run_.hold("owners", handwritten_.changed(key, run_.store().document(key, now)));
  if (key.starts_with(pod_keys)) {
    run_.hold("bindings", bindings_.changed(key, now));
    auto* object = run_.store().document(key, now);
    check_job_pod(object);
    run_.hold("owners", steady_.changed(key, object));
    run_.hold("owners", owners_.changed(key, object));
    run_.hold("surge", sizes_.pod_changed(key, object, run_.now_ms()));
  } else if (key.starts_with(replica_set_keys)) {
    auto* object = run_.store().document(key, now);
    run_.hold("owners", owners_.changed(key, object));
    const auto surplus = surges_.replica_set_changed(key, object);
    if (run_.now_ms() >= sizes_known_ms_) run_.hold("surge", surplus);
    run_.hold("surge", sizes_.replica_set_changed(key, object, run_.now_ms()));
  } else if (key.starts_with(deployment_keys)) {
    auto before = parsed(was), after = parsed(now);
    run_.hold("surge",
              surges_.deployment_changed(before ? &*before : nullptr, after ? &*after : nullptr, run_.now_ms()));
    if (before && after) run_.hold("autoscaling", chaos::autoscaled::changed(*before, *after));
  } else if (key.starts_with(register_keys) && was && now) {
    auto before = parsed(was), after = parsed(now);
    if (before && after)
      for (auto& wrong : {chaos::lost_update(*before, *after), tokens_seen_.changed(key, *before, *after)})
        if (!wrong.empty()) run_.hold("writes", key + ": " + wrong);
  }
}

void checker::pod_changed(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started) {
  check_short_pod(node, pod, started);
  if (!pod) return identities_.lost(node);
  auto name = pod->ns + "/" + pod->name;
  if (started) run_.hold("identities", identities_.started(node, name, pod->uid));
  else {
    identities_.ended(node, name, pod->uid);
    run_.hold("owners", steady_.ended(node, name));
  }
}

/// An informer may lag, but it must show exactly the revision that it claims.
void checker::check_caches() {
  if (!policies::chaos::checks(run_.scenario(), "informers") || run_.store().history().all().empty()) return;
  for (std::uint64_t node = 1; node <= run_.world().size(); ++node) {
    auto* process = run_.world().at(node);
    if (!process || run_.world().life(node) <= outdated_lives_[node]) continue;
    for (const auto& informer : informers_of_shard_0(run_, *process)) {
      if (informer.at < run_.store().history().first_revision() || informer.at > run_.store().revision()) continue;
      if (std::exchange(informers_checked_[{node, informer.type}], informer.at) != informer.at)
        run_.hold("informers", compare_with_store(informer, run_.store().history(), informer.at));
    }
    // A cache that has repaired itself would otherwise hide the bug.
    for (const auto& problem : actors::health::problems_of(process->system()))
      if (problem.reason.ends_with("Inconsistent"))
        run_.hold("informers", fmt::format("{} reported {} for {}: {}", process->name(), problem.reason,
                                           problem.subject, problem.cause));
  }
}

std::string checker::outdated_informer() const {
  if (run_.store().history().all().empty()) return {};
  for (std::uint64_t node = 1; node <= run_.world().size(); ++node) {
    auto* process = run_.world().at(node);
    if (!process) continue;
    for (const auto& informer : informers_of_shard_0(run_, *process))
      if (auto difference = compare_with_store(informer, run_.store().history(), run_.store().revision());
          !difference.empty())
        return difference;
  }
  return {};
}

/// What the finalizer of a released object held back.
void checker::guards_waiting(std::vector<std::string>& out) const {
  for (auto& [key, released] : guarded_)
    if (auto* c = run_.store().last(key); c && c->value)
      out.push_back(fmt::format("{} waits for {}", key,
                                released ? "deletion, although it has no finalizer" : "the removal of its finalizer"));
}

/// What is owned goes with its owners, and what is in a namespace with that.
void checker::verify_owners() {
  std::vector<std::pair<std::string, json::object>> all;
  std::set<std::string, std::less<>> uids, spaces;
  const auto history = run_.store().merged();
  for (const auto* stored : history.below("/registry/"))
    if (auto o = parsed(stored->value.get())) {
      const auto& key = stored->key;
      uids.emplace(api::string_at(*o, {"metadata", "uid"}));
      if (key.starts_with("/registry/namespaces/")) spaces.emplace(api::string_at(*o, {"metadata", "name"}));
      all.emplace_back(key, std::move(*o));
    }
  for (auto& [key, o] : all) {
    auto space = api::string_at(o, {"metadata", "namespace"});
    if (!space.empty() && !spaces.contains(space))
      return run_.hold("leaks", fmt::format("{} is in a namespace that does not exist", key));
    auto* owners = api::array_at(o, {"metadata", "ownerReferences"});
    if (!owners || owners->empty() || handwritten_.knows(key)) continue;
    bool owned = std::any_of(owners->begin(), owners->end(), [&](auto& owner) {
      return owner.is_object() && uids.contains(api::string_at(owner.get_object(), {"uid"}));
    });
    if (!owned) return run_.hold("leaks", fmt::format("{} still exists, but its owners do not", key));
  }
}

bool member_monitor::has_unobserved() const {
  return std::ranges::any_of(run_.world().masters(), [this](auto id) { return is_unobserved(id); });
}

bool member_monitor::is_unobserved(std::uint64_t id) const {
  auto known = observed_.find(id);
  return run_.world().at(id) && (known == observed_.end() || known->second != run_.world().life(id));
}

void member_monitor::observe() {
  for (auto id : run_.world().masters()) {
    if (!is_unobserved(id)) continue;
    observed_[id] = run_.world().life(id);
    for (std::uint32_t shard = 0; shard < run_.scenario().cluster.shards; ++shard)
      observe_member(id, shard);
  }
}

void member_monitor::observe_member(std::uint64_t node, std::uint32_t shard) {
  auto listener = std::make_shared<actors::simulation::observer_listener>();
  listener->changed = [=, this](const actors::store::event_batch& b) { on_events(node, shard, b); };
  if (shard == 0) listener->status = [this](const actors::store::store_status& s) { on_status(s); };
  listener->violated = [=, this](const std::string& what) {
    run_.hold("watches", in_shard(shard, fmt::format("member {}: {}", node, what)));
  };
  listener->skipped = [=, this](std::int64_t upto) {
    run_.hold("watches", in_shard(shard, run_.store().history(shard).skipped(node, upto)));
  };
  const auto from = std::max<std::int64_t>(run_.store().history(shard).told_by(node), 1) + 1;
  actors::simulation::observe(*run_.world().at(node), from, std::move(listener), shard);
}

void member_monitor::history_replaced() {
  leaders_ = {};
  quorum_ = {};
  voters_.clear();
  newest_term_ = 0;
}

void member_monitor::on_status(const actors::store::store_status& s) {
  using policies::cluster::node_of;
  const auto node = node_of(s.self);
  auto& voters = voters_[node];
  voters.clear();
  for (auto& m : s.members)
    if (m.voter) voters.push_back(node_of(m.id));
  std::sort(voters.begin(), voters.end());
  if (!s.leading) return;
  if (s.term >= newest_term_ && (node != quorum_.leader || voters != quorum_.voters))
    quorum_ = {node, run_.now_ms(), voters};
  run_.hold("leaders", leaders_.leads(s.term, s.self));
  if (s.term <= newest_term_) return;
  newest_term_ = s.term;
  run_.results().leaders.emplace_back(run_.now_ms(), run_.world().name(node));
}

void member_monitor::on_events(std::uint64_t node, std::uint32_t shard, const actors::store::event_batch& b) {
  auto& history = run_.store().history(shard);
  for (auto& e : b.events) {
    auto known = history.all().size();
    auto* before = run_.store().last(e.kv->key);
    auto was = before ? before->value : nullptr; // The history may move.
    run_.hold("watches", in_shard(shard, history.told(node, {e.kv->mod_revision, e.kv->key, e.kv->value, shard})));
    if (history.all().size() == known) continue;
    if (e.kv->key == policies::cluster::shard_map_key) run_.store().load_shard_map();
    if (e.kv->value && e.kv->key.starts_with(policies::cluster::renewal_window_prefix))
      run_.took_effect(chaos::feature::renewals);
    if (shard != 0) run_.took_effect(chaos::feature::shards);
    contents_ = contents_ * 1'099'511'628'211u + std::hash<std::string>{}(e.kv->key) +
                (e.kv->value ? std::hash<std::string>{}(*e.kv->value) : 0);
    spdlog::trace("chaos: change ms={} revision={} key={} value={}", run_.now_ms(), e.kv->mod_revision, e.kv->key,
                  e.kv->value ? *e.kv->value : "none");
    checks_.object_changed(e.kv->key, was.get(), e.kv->value.get());
  }
}

void member_monitor::members_waiting(std::vector<std::string>& out) const {
  auto newest = run_.store().revision();
  for (auto id : run_.world().masters()) {
    const auto* files = run_.world().files(id);
    auto applied = files && files->state ? files->state->current() : 0;
    if (applied < newest)
      out.push_back(fmt::format("member {} of the store is at revision {} of {}", id, applied, newest));
    else if (run_.store().history().told_by(id) < newest)
      out.push_back(fmt::format("the watch of member {} is at revision {} of {}", id,
                                run_.store().history().told_by(id), newest));
  }
}

/// At rest all members hold the same, and agree about who they are.
void member_monitor::verify_members(std::uint32_t shard) {
  // A member and its hash by what can be compared: revision and floor of the history.
  std::map<std::pair<std::int64_t, std::int64_t>, std::pair<std::uint64_t, std::uint32_t>> seen;
  const auto masters = run_.world().masters();
  for (auto id : masters) {
    const auto* files = run_.world().files(id, shard);
    if (!files || !files->state) return run_.hold("members", fmt::format("member {} lacks shard {}", id, shard));
    auto& state = *files->state;
    auto view = state.snapshot();
    if (!view) return run_.violated(fmt::format("the state of member {} can't be written", id));
    auto hash = storage::mvcc::state_hash(**view, state.current(), state.compacted());
    if (!hash) return run_.violated(fmt::format("the state of member {} can't be read", id));
    auto& other = seen.try_emplace({state.current(), state.compacted()}, id, *hash).first->second;
    if (other.second != *hash)
      run_.hold("members", fmt::format("members {} and {} differ at revision {}", other.first, id, state.current()));
    if (const auto first = masters.front(); voters_[id] != voters_[first])
      run_.hold("members", fmt::format("member {} has the voters {}, but member {} has {}", id,
                                       fmt::join(voters_[id], " "), first, fmt::join(voters_[first], " ")));
  }
}

} // namespace troupe::tools::chaos
