#include "policies/diagnostics/chaos/autoscaled.hpp"
#include "storage/mvcc/state.hpp"
#include "tools/chaos/simulated_run.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <spdlog/spdlog.h>

// What must hold: of every change as it is told, and of everything at rest.
namespace troupe::tools::chaos {

namespace chaos = policies::chaos;

namespace {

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

} // namespace

void simulated_run::leads(const actors::store::store_status& s) {
  auto& voters = voters_[s.self];
  voters.clear();
  for (auto& m : s.members)
    if (m.voter) voters.push_back(m.id);
  std::sort(voters.begin(), voters.end());
  if (!s.leading) return;
  if (s.term >= newest_term_) note_voters(s.self);
  hold("leaders", leaders_.leads(s.term, s.self));
  if (s.term <= newest_term_) return;
  newest_term_ = s.term;
  report_.leaders.emplace_back(now_ms(), world_.name(s.self));
}

void simulated_run::told(std::uint64_t node, const actors::store::event_batch& b) {
  for (auto& e : b.events) {
    auto known = history_.all().size();
    auto* before = history_.last(e.kv->key);
    auto was = before ? before->value : nullptr; // The history may move.
    hold("watches", history_.told(node, {e.kv->mod_revision, e.kv->key, e.kv->value}));
    if (history_.all().size() == known) continue;
    contents_ = contents_ * 1'099'511'628'211u + std::hash<std::string>{}(e.kv->key) +
                (e.kv->value ? std::hash<std::string>{}(*e.kv->value) : 0);
    spdlog::trace("chaos: change ms={} revision={} key={} value={}", now_ms(), e.kv->mod_revision, e.kv->key,
                  e.kv->value ? *e.kv->value : "none");
    object_changed(e.kv->key, was.get(), e.kv->value.get());
  }
}

void simulated_run::object_changed(const std::string& key, const std::string* was, const std::string* now) {
  if (auto guard = guarded_.find(key); guard != guarded_.end() && was && !now && !guard->second)
    hold("finalizers", fmt::format("{} was deleted while it still had a finalizer", key));
  if (handwritten_.knows(key)) hold("owners", handwritten_.changed(key, document(key, now)));
  if (key.starts_with(pod_keys)) {
    hold("bindings", bindings_.changed(key, now));
    auto* object = document(key, now);
    check_job_pod(object);
    hold("owners", steady_.changed(key, object));
    hold("owners", owners_.changed(key, object));
    hold("surge", sizes_.pod_changed(key, object, now_ms()));
  } else if (key.starts_with(replica_set_keys)) {
    auto* object = document(key, now);
    hold("owners", owners_.changed(key, object));
    hold("surge", surges_.replica_set_changed(key, object));
    hold("surge", sizes_.replica_set_changed(key, object, now_ms()));
  } else if (key.starts_with(deployment_keys)) {
    auto before = parsed(was), after = parsed(now);
    hold("surge", surges_.deployment_changed(before ? &*before : nullptr, after ? &*after : nullptr,
                                              now_ms()));
    if (before && after) hold("autoscaling", chaos::autoscaled::changed(*before, *after));
  } else if (key.starts_with(register_keys) && was && now) {
    auto before = parsed(was), after = parsed(now);
    if (before && after)
      for (auto& wrong : {chaos::lost_update(*before, *after), tokens_seen_.changed(key, *before, *after)})
        if (!wrong.empty()) hold("writes", key + ": " + wrong);
  }
}

void simulated_run::runs(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started) {
  check_short_pod(node, pod, started);
  if (!pod) return identities_.lost(node);
  auto name = pod->ns + "/" + pod->name;
  if (started) hold("identities", identities_.started(node, name, pod->uid));
  else {
    identities_.ended(node, name, pod->uid);
    hold("owners", steady_.ended(node, name));
  }
}

void simulated_run::verify() {
  hold("writes", verify_writes(history_, done_, refused_));
  verify_members();
  // Each watch through an API server must have delivered the store's history since its initial list.
  for (std::size_t n = 0; n < watchers_.size(); ++n)
    if (auto wrong = watchers_[n].record.verify(history_, "/registry/configmaps/"); !wrong.empty())
      hold("watches", fmt::format("watch {} of ConfigMaps: {}", n, wrong));
  verify_owners();
}

/// At rest all members hold the same, and agree about who they are.
void simulated_run::verify_members() {
  // A member and its hash by what can be compared: revision and floor of the history.
  std::map<std::pair<std::int64_t, std::int64_t>, std::pair<std::uint64_t, std::uint32_t>> seen;
  const auto masters = world_.masters();
  for (auto id : masters) {
    auto& state = *world_.files(id)->state;
    auto view = state.snapshot();
    if (!view) return violated(fmt::format("the state of member {} can't be written", id));
    auto hash = storage::mvcc::state_hash(**view, state.current(), state.compacted());
    if (!hash) return violated(fmt::format("the state of member {} can't be read", id));
    auto& other = seen.try_emplace({state.current(), state.compacted()}, id, *hash).first->second;
    if (other.second != *hash)
      hold("members", fmt::format("members {} and {} differ at revision {}", other.first, id, state.current()));
    if (const auto first = masters.front(); voters_[id] != voters_[first])
      hold("members", fmt::format("member {} has the voters {}, but member {} has {}", id,
                                  fmt::join(voters_[id], " "), first, fmt::join(voters_[first], " ")));
  }
}

/// What is owned goes with its owners, and what is in a namespace with that.
void simulated_run::verify_owners() {
  std::vector<std::pair<std::string, json::object>> all;
  std::set<std::string, std::less<>> uids, spaces;
  for (auto* c : history_.below("/registry/"))
    if (auto o = parsed(c->value.get())) {
      uids.emplace(api::string_at(*o, {"metadata", "uid"}));
      if (c->key.starts_with("/registry/namespaces/")) spaces.emplace(api::string_at(*o, {"metadata", "name"}));
      all.emplace_back(c->key, std::move(*o));
    }
  for (auto& [key, o] : all) {
    auto space = api::string_at(o, {"metadata", "namespace"});
    if (!space.empty() && !spaces.contains(space))
      return hold("leaks", fmt::format("{} is in a namespace that does not exist", key));
    auto* owners = api::array_at(o, {"metadata", "ownerReferences"});
    if (!owners || owners->empty() || handwritten_.knows(key)) continue;
    bool owned = std::any_of(owners->begin(), owners->end(), [&](auto& owner) {
      return owner.is_object() && uids.contains(api::string_at(owner.get_object(), {"uid"}));
    });
    if (!owned) return hold("leaks", fmt::format("{} still exists, but its owners do not", key));
  }
}

} // namespace troupe::tools::chaos
