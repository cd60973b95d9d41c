#include "policies/api/pod.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/text/address.hpp"
#include "storage/mvcc/state.hpp"
#include "tools/chaos/live/rest.hpp"
#include "tools/chaos/simulated_run.hpp"
#include <algorithm>
#include <fmt/format.h>

// What a cluster at rest looks like, read from the history of its store; and if it does not, who waits for what.
namespace troupe::tools::chaos {

namespace {

bool leads_to(const net::nftables::balance& rule, const std::set<text::ip_address>& pods) {
  return std::all_of(rule.endpoints.begin(), rule.endpoints.end(), [&](auto& e) { return pods.contains(e.address); });
}

} // namespace

const json::object* simulated_run::document(const std::string& key, const std::string* text) const {
  if (!text) return nullptr;
  auto& [from, value] = documents_[key];
  if (from != text) {
    boost::system::error_code error;
    value = json::parse(*text, error);
    from = text;
  }
  return value.if_object();
}

const json::object* simulated_run::stored(std::string_view type, std::string_view name) const {
  auto* last = history_.last(fmt::format("/registry/{}/default/{}", type, name));
  return last ? document(last->key, last->value.get()) : nullptr;
}

/// The objects of a type as they are stored.
std::vector<const json::object*> simulated_run::objects(const std::string& type) const {
  std::vector<const json::object*> out;
  for (auto* c : history_.below("/registry/" + type + "/"))
    if (auto* o = document(c->key, c->value.get())) out.push_back(o);
  return out;
}

void simulated_run::nodes_waiting(std::vector<std::string>& out) const {
  std::map<std::string_view, bool> found;
  for (const corev1::node node : objects("nodes")) found[node.name()] = api::is_node_ready(node);
  for (const auto& record : records()) {
    if (!record.worker) continue;
    const auto id = record.id;
    auto at = found.find(world_.name(id));
    if (at == found.end()) out.push_back(fmt::format("node {} has not registered itself", world_.name(id)));
    else if (!at->second) out.push_back(fmt::format("node {} is not Ready", world_.name(id)));
  }
}

/// They go when each of their pods has succeeded and was counted.
void simulated_run::jobs_waiting(std::vector<std::string>& out) const {
  for (const batchv1::job job : objects("jobs.batch"))
    out.push_back(fmt::format("Job {} has completed {} of {} pods", job.name(), job.status().succeeded(),
                              job.spec().completions().value_or(0)));
}

void simulated_run::sets_waiting(std::vector<std::string>& out) const {
  for (std::uint32_t n = 0; begin_ms_ > 0 && n < scenario_.load.identities.sets; ++n) {
    auto* set = stored("statefulsets.apps", fmt::format("db-{}", n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto wanted = set ? api::int_at(*set, {"spec", "replicas"}, 1) : 0;
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("replicas") != wanted || number("updatedReplicas") != wanted || number("availableReplicas") != wanted)
      out.push_back(fmt::format("StatefulSet db-{} needs {} pods and has {} ({} updated, {} available)", n,
                                wanted, number("replicas"), number("updatedReplicas"), number("availableReplicas")));
  }
}

/// Each claim has its volume, and each volume its claim and its directory; there is nothing else on the nodes.
void simulated_run::volumes_waiting(std::vector<std::string>& out) const {
  auto not_bound = [&](auto object, std::string_view kind) {
    if (const auto phase = object.status().phase(); phase != "Bound")
      out.push_back(fmt::format("{} {} is {}", kind, object.name(), phase));
  };
  std::set<std::string> wanted, there;
  for (const corev1::persistent_volume_claim claim : objects("persistentvolumeclaims")) not_bound(claim, "claim");
  for (const corev1::persistent_volume volume : objects("persistentvolumes")) {
    not_bound(volume, "volume");
    const auto node = volume.spec().csi().volume_attributes()["local.troupe.dev/node"];
    wanted.insert(fmt::format("{} on {}", volume.name(), node));
  }
  for (std::uint64_t id = 1; id <= world_.size(); ++id)
    for (auto& name : world_.volumes(id)) there.insert(fmt::format("{} on {}", name, world_.name(id)));
  for (auto& each : wanted)
    if (!there.contains(each)) out.push_back(fmt::format("volume {} has not been provisioned", each));
  for (auto& each : there)
    if (!wanted.contains(each)) out.push_back(fmt::format("volume {} was left behind", each));
}

/// What the finalizer of a released object held back.
void simulated_run::guards_waiting(std::vector<std::string>& out) const {
  for (auto& [key, released] : guarded_)
    if (auto* c = history_.last(key); c && c->value)
      out.push_back(fmt::format("{} waits for {}", key,
                                released ? "deletion, although it has no finalizer" : "the removal of its finalizer"));
}

void simulated_run::deployments_waiting(std::vector<std::string>& out) const {
  for (std::uint32_t n = 0; begin_ms_ > 0 && n < scenario_.load.rollouts.deployments; ++n)
    for (auto type : {"deployments.apps", "services"})
      if (auto* c = history_.last(fmt::format("/registry/{}/default/web-{}", type, n)); !c || !c->value)
        out.push_back(fmt::format("{} web-{} does not exist", type, n));
  for (const appsv1::deployment deployment : objects("deployments.apps"))
    if (auto reason = live::pending_reason(deployment); !reason.empty()) out.push_back(std::move(reason));
  for (const corev1::namespace_ ns : objects("namespaces"))
    if (ns.name().starts_with("churn-")) out.push_back(fmt::format("namespace {} has not been deleted", ns.name()));
  for (const corev1::pod pod : objects("pods"))
    if (auto reason = live::pending_reason(pod); !reason.empty()) out.push_back(std::move(reason));
}

void simulated_run::members_waiting(std::vector<std::string>& out) const {
  auto newest = history_.all().empty() ? 0 : history_.all().back().at;
  for (auto id : world_.masters()) {
    auto applied = world_.files(id)->state ? world_.files(id)->state->current() : 0;
    if (applied < newest)
      out.push_back(fmt::format("member {} of the store is at revision {} of {}", id, applied, newest));
    else if (history_.told_by(id) < newest)
      out.push_back(fmt::format("the watch of member {} is at revision {} of {}", id, history_.told_by(id), newest));
  }
}

std::set<text::ip_address> simulated_run::addresses_of(std::uint32_t deployment) const {
  std::set<text::ip_address> out;
  for (const corev1::pod pod : objects("pods"))
    if (pod.labels()["app"] == fmt::format("web-{}", deployment))
      if (auto ip = policies::services::parse_address(pod.status().pod_ip())) out.insert(*ip);
  return out;
}

/// What each worker's proxy and DNS have made of the services.
void simulated_run::networks_waiting(std::vector<std::string>& out) const {
  auto services = objects("services");
  for (std::uint64_t id = 1; id <= world_.size(); ++id) {
    auto* h = world_.at(id);
    if (!h) continue;
    const auto running = h->applied().components;
    auto& known = h->services();
    std::size_t named = 0;
    if (known.names)
      for (auto& [space, all] : known.names->services) named += all.size();
    if (running.has(policies::cluster::component::dns) && named != services.size())
      out.push_back(
          fmt::format("the DNS server of {} has records for {} of {} Services", h->name(), named, services.size()));
    if (!running.has(policies::cluster::component::proxy)) continue;
    for (std::uint32_t n = 0; n < scenario_.load.rollouts.deployments; ++n) {
      auto* web = stored("deployments.apps", app_name(n));
      if (!web) continue;
      auto wanted = appsv1::deployment(web).spec().replicas().value_or(0);
      // Every service has a port of its own.
      auto rule = std::find_if(known.rules.begin(), known.rules.end(),
                               [&](auto& r) { return r.first.port == service_port(n); });
      auto has = rule == known.rules.end() ? 0 : static_cast<std::int64_t>(rule->second.endpoints.size());
      if (has != wanted)
        out.push_back(fmt::format("the proxy of {} routes web-{} to {} of {} pods", h->name(), n, has, wanted));
      else if (has > 0 && !leads_to(rule->second, addresses_of(n)))
        out.push_back(fmt::format("the proxy of {} routes web-{} to addresses that are not its pods", h->name(), n));
    }
  }
}

/// Reading all objects costs, and is of use only after a change.
std::string simulated_run::objects_waiting() const {
  auto& [length, text] = objects_waited_;
  if (length == history_.all().size() && length > 0) return text;
  std::vector<std::string> all;
  nodes_waiting(all);
  deployments_waiting(all);
  sets_waiting(all);
  volumes_waiting(all);
  daemons_waiting(all);
  types_waiting(all);
  autoscalers_waiting(all);
  jobs_waiting(all);
  guards_waiting(all);
  text = summary(std::move(all));
  length = history_.all().size();
  return text;
}

std::string simulated_run::waiting() const {
  std::vector<std::string> all;
  members_waiting(all);
  if (auto voters = voters_waiting(); !voters.empty()) all.push_back(std::move(voters));
  if (auto objects = objects_waiting(); !objects.empty()) all.push_back(std::move(objects));
  if (insisting_ > 0) all.push_back(fmt::format("{} client requests have no response", insisting_));
  for (auto& c : clients_)
    if (c.busy) all.push_back("a client is waiting for a response");
  if (all.empty()) placements_waiting(all);
  if (all.empty()) networks_waiting(all);
  return summary(std::move(all));
}

} // namespace troupe::tools::chaos
