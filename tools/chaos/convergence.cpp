#include "policies/api/pod.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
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

void nodes_waiting(const run_context& run, const actors::node_list& records, std::vector<std::string>& out) {
  std::map<std::string_view, bool> found;
  for (const corev1::node node : run.store().objects("nodes")) found[node.name()] = api::is_node_ready(node);
  for (const auto& record : records) {
    if (!record.worker) continue;
    const auto id = record.id;
    auto at = found.find(run.world().name(id));
    if (at == found.end()) out.push_back(fmt::format("node {} has not registered itself", run.world().name(id)));
    else if (!at->second) out.push_back(fmt::format("node {} is not Ready", run.world().name(id)));
  }
}

/// They go when each of their pods has succeeded and was counted.
void jobs_waiting(const run_context& run, std::vector<std::string>& out) {
  for (const batchv1::job job : run.store().objects("jobs.batch"))
    out.push_back(fmt::format("Job {} has completed {} of {} pods", job.name(), job.status().succeeded(),
                              job.spec().completions().value_or(0)));
}

void sets_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().identities.sets; ++n) {
    auto* set = run.store().stored("statefulsets.apps", fmt::format("db-{}", n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto wanted = set ? api::int_at(*set, {"spec", "replicas"}, 1) : 0;
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("replicas") != wanted || number("updatedReplicas") != wanted || number("availableReplicas") != wanted)
      out.push_back(fmt::format("StatefulSet db-{} needs {} pods and has {} ({} updated, {} available)", n,
                                wanted, number("replicas"), number("updatedReplicas"), number("availableReplicas")));
  }
}

/// Each claim has its volume, and each volume its claim and its directory; there is nothing else on the nodes.
void volumes_waiting(const run_context& run, std::vector<std::string>& out) {
  auto not_bound = [&](auto object, std::string_view kind) {
    if (const auto phase = object.status().phase(); phase != "Bound")
      out.push_back(fmt::format("{} {} is {}", kind, object.name(), phase));
  };
  std::set<std::string> wanted, there;
  for (const corev1::persistent_volume_claim claim : run.store().objects("persistentvolumeclaims"))
    not_bound(claim, "claim");
  for (const corev1::persistent_volume volume : run.store().objects("persistentvolumes")) {
    not_bound(volume, "volume");
    const auto node = volume.spec().csi().volume_attributes()["local.troupe.dev/node"];
    wanted.insert(fmt::format("{} on {}", volume.name(), node));
  }
  for (std::uint64_t id = 1; id <= run.world().size(); ++id)
    for (auto& name : run.world().volumes(id)) there.insert(fmt::format("{} on {}", name, run.world().name(id)));
  for (auto& each : wanted)
    if (!there.contains(each)) out.push_back(fmt::format("volume {} has not been provisioned", each));
  for (auto& each : there)
    if (!wanted.contains(each)) out.push_back(fmt::format("volume {} was left behind", each));
}

void deployments_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().rollouts.deployments; ++n)
    for (auto type : {"deployments.apps", "services"})
      if (auto* c = run.store().history().last(fmt::format("/registry/{}/default/web-{}", type, n)); !c || !c->value)
        out.push_back(fmt::format("{} web-{} does not exist", type, n));
  for (const appsv1::deployment deployment : run.store().objects("deployments.apps"))
    if (auto reason = live::pending_reason(deployment); !reason.empty()) out.push_back(std::move(reason));
  for (const corev1::namespace_ ns : run.store().objects("namespaces"))
    if (ns.name().starts_with("churn-")) out.push_back(fmt::format("namespace {} has not been deleted", ns.name()));
  for (const corev1::pod pod : run.store().objects("pods"))
    if (auto reason = live::pending_reason(pod); !reason.empty()) out.push_back(std::move(reason));
}

std::set<text::ip_address> addresses_of(const run_context& run, std::uint32_t deployment) {
  std::set<text::ip_address> out;
  for (const corev1::pod pod : run.store().objects("pods"))
    if (pod.labels()["app"] == fmt::format("web-{}", deployment))
      if (auto ip = policies::services::parse_address(pod.status().pod_ip())) out.insert(*ip);
  return out;
}

/// What each worker's proxy and DNS have made of the services.
void networks_waiting(const run_context& run, std::vector<std::string>& out) {
  auto services = run.store().objects("services");
  for (std::uint64_t id = 1; id <= run.world().size(); ++id) {
    auto* h = run.world().at(id);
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
    for (std::uint32_t n = 0; n < run.load().rollouts.deployments; ++n) {
      auto* web = run.store().stored("deployments.apps", run_context::app_name(n));
      if (!web) continue;
      auto wanted = appsv1::deployment(web).spec().replicas().value_or(0);
      // Every service has a port of its own.
      auto rule = std::find_if(known.rules.begin(), known.rules.end(),
                               [&](auto& r) { return r.first.port == service_port(n); });
      auto has = rule == known.rules.end() ? 0 : static_cast<std::int64_t>(rule->second.endpoints.size());
      if (has != wanted)
        out.push_back(fmt::format("the proxy of {} routes web-{} to {} of {} pods", h->name(), n, has, wanted));
      else if (has > 0 && !leads_to(rule->second, addresses_of(run, n)))
        out.push_back(fmt::format("the proxy of {} routes web-{} to addresses that are not its pods", h->name(), n));
    }
  }
}

} // namespace

/// Reading all objects costs, and is of use only after a change.
std::string simulated_run::objects_waiting() const {
  auto& [length, text] = objects_waited_;
  if (length == run_.store().history().all().size() && length > 0) return text;
  std::vector<std::string> all;
  nodes_waiting(run_, admin_.records(), all);
  deployments_waiting(run_, all);
  sets_waiting(run_, all);
  volumes_waiting(run_, all);
  daemons_waiting(run_, all);
  types_waiting(run_, all);
  autoscalers_waiting(run_, all);
  jobs_waiting(run_, all);
  checks_.guards_waiting(all);
  text = run_context::summary(std::move(all));
  length = run_.store().history().all().size();
  return text;
}

std::string simulated_run::waiting() const {
  std::vector<std::string> all;
  members_.members_waiting(all);
  if (auto voters = admin_.voters_waiting(); !voters.empty()) all.push_back(std::move(voters));
  if (auto objects = objects_waiting(); !objects.empty()) all.push_back(std::move(objects));
  run_.clients_waiting(all);
  if (all.empty()) admin_.placements_waiting(all);
  if (all.empty()) networks_waiting(run_, all);
  return run_context::summary(std::move(all));
}

} // namespace troupe::tools::chaos
