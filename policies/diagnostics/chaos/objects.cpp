#include "policies/diagnostics/chaos/objects.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/meta_v1.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace json = api::json;

namespace {

std::string uid_of(const json::object& o) { return std::string(api::object_view(o).uid()); }

/// The uid of the owner that controls the object; empty if there is none.
std::string controller_of(const json::object& o) {
  for (const auto owner : metav1::object_meta(api::find(o, {"metadata"})).owner_references())
    if (owner.controller().value_or(false)) return std::string(owner.uid());
  return {};
}

/// What its author wrote, with defaults.
json::object content(const json::object& stored) {
  json::object out(stored, json::storage_ptr());
  out.erase("status");
  if (auto* metadata = out["metadata"].if_object())
    for (auto* own : {"resourceVersion", "generation", "managedFields"})
      metadata->erase(own);
  return out;
}

/// How many pods a deployment may have for a while.
std::int64_t highest(const json::object& deployment) {
  auto replicas = api::int_at(deployment, {"spec", "replicas"}, 1);
  if (api::string_at(deployment, {"spec", "strategy", "type"}) == "Recreate") return replicas;
  auto* surge = api::find(deployment, {"spec", "strategy", "rollingUpdate", "maxSurge"});
  if (surge && surge->is_int64()) return replicas + surge->get_int64();
  std::int64_t percent = 25;
  if (surge && surge->is_string())
    std::from_chars(surge->get_string().data(), surge->get_string().data() + surge->get_string().size(), percent);
  return replicas + (replicas * percent + 99) / 100;
}

} // namespace

std::string owner_record::changed(const std::string& key, const json::object* now) {
  if (!now) {
    all_.erase(key);
    return {};
  }
  owned fresh{uid_of(*now), controller_of(*now)};
  auto& known = all_[key];
  auto before = std::exchange(known, fresh);
  if (before.uid != fresh.uid || before.controller.empty() || fresh.controller.empty()) return {};
  if (before.controller == fresh.controller) return {};
  return fmt::format("{} was owned by controller {}, but was adopted by {}", key, before.controller, fresh.controller);
}

std::string surge_record::deployment_changed(const json::object* was, const json::object* now, std::uint64_t now_ms) {
  if (!now) {
    if (was) deployments_.erase(uid_of(*was));
    return {};
  }
  auto& d = deployments_[uid_of(*now)];
  d.name = api::string_at(*now, {"metadata", "name"});
  auto generation = api::int_at(*now, {"metadata", "generation"}), most = highest(*now);
  if (d.sizes.empty() || d.sizes.back().generation != generation)
    d.sizes.push_back({generation, most, now_ms});
  else
    d.sizes.back().most = most;
  auto seen = api::int_at(*now, {"status", "observedGeneration"});
  while (d.sizes.size() > 1 && d.sizes[1].generation <= seen && d.sizes[1].since_ms + late_ms_ <= now_ms)
    d.sizes.pop_front();
  return {};
}

std::string surge_record::replica_set_changed(const std::string& key, const json::object* now) {
  if (!now) {
    parts_.erase(key);
    return {};
  }
  part fresh{controller_of(*now), api::int_at(*now, {"spec", "replicas"}, 1)};
  auto before = std::exchange(parts_[key], fresh);
  auto found = deployments_.find(fresh.deployment);
  if (fresh.replicas <= before.replicas || found == deployments_.end()) return {};
  std::int64_t sum = 0, most = 0;
  for (auto& [other, p] : parts_)
    if (p.deployment == fresh.deployment) sum += p.replicas;
  for (auto& s : found->second.sizes)
    most = std::max(most, s.most);
  if (sum <= most) return {};
  return fmt::format("the ReplicaSets of Deployment {} request {} pods, but at most {} are allowed", found->second.name,
                     sum, most);
}

std::string size_record::look(const set& s, std::uint64_t now_ms) const {
  constexpr std::uint64_t patience_ms = 3'000;
  auto since = std::max(s.since_ms, steady_ms_);
  if (s.key.empty() || s.wanted == s.there || now_ms <= since + patience_ms) return {};
  return fmt::format("{} had {} pods instead of {} and made no progress for {} ms", s.key, s.there, s.wanted,
                     now_ms - since);
}

std::string size_record::replica_set_changed(const std::string& key, const json::object* now, std::uint64_t now_ms) {
  if (!now) {
    std::erase_if(sets_, [&](auto& each) { return each.second.key == key; });
    return {};
  }
  auto& s = sets_[uid_of(*now)];
  auto wrong = look(s, now_ms);
  if (s.wanted == s.there) s.since_ms = now_ms;
  s.key = key;
  s.wanted = api::int_at(*now, {"spec", "replicas"}, 1);
  return wrong;
}

std::string size_record::pod_changed(const std::string& key, const json::object* now, std::uint64_t now_ms) {
  std::string owner;
  if (now && !corev1::pod(now).deleting() && !api::is_terminal(now)) owner = controller_of(*now);
  auto before = std::exchange(owner_[key], owner);
  if (owner.empty()) owner_.erase(key);
  if (before == owner) return {};
  std::string wrong;
  for (auto& [uid, by] : {std::pair(before, -1), std::pair(owner, 1)}) {
    if (uid.empty()) continue;
    auto& s = sets_[uid];
    if (wrong.empty()) wrong = look(s, now_ms);
    s.there += by;
    s.since_ms = now_ms;
  }
  return wrong;
}

std::string token_record::changed(const std::string& key, const json::object& was, const json::object& now) {
  auto *a = api::object_at(was, {"data"}), *b = api::object_at(now, {"data"});
  if (!a || !b) return {};
  for (auto& m : *b) {
    auto* before = a->if_contains(m.key());
    if (!m.value().is_string() || !before || !before->is_string() || *before == m.value()) continue;
    auto& gone = replaced_[fmt::format("{} {}", key, std::string_view(m.key()))];
    gone.emplace(before->get_string());
    if (std::string token(m.value().get_string()); gone.contains(token))
      return fmt::format("{} was written twice", token);
  }
  return {};
}

std::string lost_update(const json::object& was, const json::object& now) {
  static const json::object nothing;
  auto *a = api::object_at(was, {"data"}), *b = api::object_at(now, {"data"});
  if (!a) a = &nothing;
  if (!b) b = &nothing;
  std::string changes;
  int count = 0;
  auto note = [&](std::string_view field, const json::value* from, const json::value* to) {
    ++count;
    changes += fmt::format("{}{} from {} to {}", changes.empty() ? "" : ", ", field,
                           from ? json::serialize(*from) : "none", to ? json::serialize(*to) : "none");
  };
  for (auto& m : *a)
    if (auto* to = b->if_contains(m.key()); !to || !text::equal_json(*to, m.value())) note(m.key(), &m.value(), to);
  for (auto& m : *b)
    if (!a->contains(m.key())) note(m.key(), nullptr, &m.value());
  if (count <= 1) return {};
  return fmt::format("one write changed {}: an update was lost", changes);
}

std::string handwritten_record::changed(const std::string& key, const json::object* now) {
  auto found = all_.find(key);
  if (found == all_.end()) return {};
  if (!now)
    return found->second.empty() ? std::string()
                                 : fmt::format("{} was created by a user and was deleted unexpectedly", key);
  auto fresh = content(*now);
  if (found->second.empty())
    found->second = fresh;
  else if (found->second != fresh)
    return fmt::format("{} was created by a user and was changed unexpectedly from {} to {}", key,
                       json::serialize(found->second), json::serialize(fresh));
  return {};
}

std::string steady_record::changed(const std::string& key, const json::object* now) const {
  if (key.find("/" + std::string(prefix)) == std::string::npos) return {};
  if (!now) return fmt::format("{} was deleted unexpectedly", key);
  if (api::object_view(now).deleting()) return fmt::format("{} is being deleted unexpectedly", key);
  return {};
}

std::string steady_record::ended(std::uint64_t node, const std::string& name) const {
  if (name.find("/" + std::string(prefix)) == std::string::npos) return {};
  return fmt::format("a container of pod {} exited unexpectedly on node {}", name, node);
}

std::string identity_record::started(std::uint64_t node, const std::string& name, const std::string& uid) {
  auto& places = running_[name];
  std::string wrong;
  for (auto& [other, count] : places)
    if (other.uid != uid)
      wrong = fmt::format("pod {} was started on node {} while another pod with that name was running on node {}", name,
                          node, other.node);
  ++places[{node, uid}];
  return wrong;
}

void identity_record::ended(std::uint64_t node, const std::string& name, const std::string& uid) {
  auto places = running_.find(name);
  if (places == running_.end()) return;
  auto found = places->second.find({node, uid});
  if (found != places->second.end() && --found->second <= 0) places->second.erase(found);
  if (places->second.empty()) running_.erase(places);
}

void identity_record::lost(std::uint64_t node) {
  for (auto& [name, places] : running_)
    std::erase_if(places, [node](auto& p) { return p.first.node == node; });
  std::erase_if(running_, [](auto& each) { return each.second.empty(); });
}

std::string job_run_record::pod_stored(const std::string& job_uid, const std::string& pod) {
  const auto& first = pod_of_job_.try_emplace(job_uid, pod).first->second;
  if (first == pod) return {};
  return fmt::format("a Job that must run once got two pods, {} and {}", first, pod);
}

std::string job_run_record::started(std::uint64_t node, const std::string& pod) {
  ever_started_.insert(pod);
  if (started_on_[node].insert(pod).second) return {};
  return fmt::format("pod {} must run once, but was started twice on node {}", pod, node);
}

std::string job_run_record::succeeded(const std::string& pod) const {
  if (ever_started_.contains(pod)) return {};
  return fmt::format("pod {} succeeded, but never ran", pod);
}

std::string capacity_record::started(std::uint64_t node, std::int64_t allocatable_milli_cpu, const std::string& pod,
                                     pod_demand demand) {
  auto& pods = running_[node];
  pods[pod] = demand;
  std::int64_t requested = 0;
  for (const auto& [name, other] : pods) {
    requested += other.milli_cpu;
    if (name != pod && demand.host_port != 0 && other.host_port == demand.host_port)
      return fmt::format("node {} is overcommitted: pods {} and {} both use host port {}", node, name, pod,
                         demand.host_port);
  }
  if (requested <= allocatable_milli_cpu) return {};
  return fmt::format("node {} is overcommitted: with {}, its running pods request {}m of {}m CPU", node, pod, requested,
                     allocatable_milli_cpu);
}

} // namespace troupe::policies::chaos
