#include "tools/chaos/app/injector.hpp"
#include "net/http/target.hpp"
#include "net/process/error_text.hpp"
#include "policies/diagnostics/chaos/order.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/format.h>
#include <list>

namespace troupe::tools::chaos::app {

namespace {

namespace json = api::json;
using model::executor;
using model::fault_type;

/// The harness ends a fault on time. The node ends it this much later if the harness has died.
constexpr std::uint64_t fallback_ms = 2'000;
constexpr std::int64_t eviction_retry_ms = 250;

std::string metadata(const json::object& object, std::string_view field) {
  return std::string(api::string_at(object, {"metadata", field}));
}
std::string node_of(const json::object& pod) { return std::string(api::string_at(pod, {"spec", "nodeName"})); }
std::string pods_path(const std::string& ns) { return "/api/v1/namespaces/" + ns + "/pods"; }
std::string pod_path(const json::object& pod) {
  return pods_path(metadata(pod, "namespace")) + "/" + metadata(pod, "name");
}
std::string pod_text(const json::object& pod) {
  return fmt::format("pod {} on {}", metadata(pod, "name"), node_of(pod));
}

/// A pod of a StatefulSet is replaced by one with the same name, which must not be hit too.
json::object only_this_pod(const json::object& pod) {
  return {{"preconditions", json::object{{"uid", metadata(pod, "uid")}}}};
}

/// Returns false if a PodDisruptionBudget forbids the eviction for now.
bool evict(api_client& client, const json::object& pod) {
  const json::object eviction{{"apiVersion", "policy/v1"},
                              {"kind", "Eviction"},
                              {"metadata", json::object{{"name", metadata(pod, "name")}}},
                              {"deleteOptions", only_this_pod(pod)}};
  const auto result = client.post(pod_path(pod) + "/eviction", json::serialize(eviction));
  if (result || result.error().code == 404 || result.error().code == 409) return true;
  if (result.error().code != 429)
    throw command_error(fmt::format("cannot evict {}: {}", pod_text(pod), result.error().message));
  return false;
}

} // namespace

model::event injector::inject(const model::fault& fault) const {
  model::event event{.from_ms = now_ms() - origin_ms_, .fault = describe(fault.type, fault.amount)};
  const auto& info = info_of(fault.type);
  const model::order order{
      .type = fault.type,
      .id = kubectl::random_suffix() + kubectl::random_suffix(),
      .for_ms = info.has_duration ? std::min(fault.for_ms + fallback_ms, policies::chaos::order_ms_max) : 0,
      .amount = fault.amount,
      .path = fault.path};
  try {
    if (info.runs_in == executor::node) disturb_pods(fault, order, event);
    if (info.runs_in == executor::api_server) disturb_api(fault, order, event);
    if (fault.type == fault_type::remove) delete_pods(fault, event);
    if (fault.type == fault_type::drain) drain(fault, event);
    if (fault.type == fault_type::command) {
      event.targets = {fault.command};
      announce(event);
      event.error = error_of(cluster_.run({"sh", "-ec", fault.command}, policies::chaos::order_ms_max));
    }
  } catch (const command_error& error) {
    event.error = error.what();
  }
  if (info.runs_in != executor::harness && info.has_duration) end(order, event);
  event.to_ms = now_ms() - origin_ms_;
  if (!event.error.empty()) announce(event);
  return event;
}

void injector::end(const model::order& order, model::event& event) const {
  const auto response = cluster_.client().post("/troupe/v1/chaos/end?id=" + order.id, {});
  if (!event.error.empty()) return;
  if (!response) {
    event.error = "cannot confirm that it lasted: " + response.error().message;
    return;
  }
  std::optional<std::int64_t> hits;
  for (const auto& node : objects_at(*response, "nodes"))
    if (node.contains("hits")) hits = hits.value_or(0) + api::int_at(node, {"hits"});
  if (!hits && std::cmp_less(now_ms() - origin_ms_ - event.from_ms, order.for_ms))
    event.error = "it ended early, because of 'troupe chaos heal' or a restart of the node";
  if (!hits || info_of(order.type).runs_in != executor::api_server) return;
  if (*hits == 0)
    event.error = "no matching request arrived during the fault";
  else
    event.targets.push_back(fmt::format("{} request{}", *hits, *hits == 1 ? "" : "s"));
}

void injector::announce(const model::event& event) const {
  fmt::print(stderr, "{:>8}  {}{}\n", model::seconds_text(now_ms() - origin_ms_), event.text(),
             event.error.empty() ? "" : ": failed: " + event.error);
}

void injector::hold(const model::fault& fault, const model::event& event) const {
  announce(event);
  wait_until(now_ms() + static_cast<std::int64_t>(fault.for_ms));
}

model::object_list injector::running_pods(const std::string& ns, const std::string& labels) const {
  auto pods = model::choose_pods(cluster_.list(pods_path(ns), labels), 0, seed_);
  if (pods.empty()) throw command_error(fmt::format("no running pod in the namespace {} matches {}", ns, labels));
  return pods;
}

model::object_list injector::choose_targets(const model::fault& fault, model::event& event) const {
  const auto running = running_pods(fault.ns, fault.pods);
  auto chosen = model::choose_pods(running, fault.count, (seed_ << 32) + fault.at_ms);
  for (const auto& pod : chosen)
    std::ranges::move(weaknesses_of(pod, fault, running.size()),
                      std::inserter(event.weaknesses, event.weaknesses.end()));
  return chosen;
}

void injector::send(const model::order& order, std::string_view node) const {
  const auto document = document_of(order);
  unwrap(model::read_order(document)); // The error for a request that is too long would not name the cause.
  const auto response = unwrap(cluster_.client().post(fmt::format("/troupe/v1/chaos/begin?node={}&order={}", node,
                                                                  net::http::percent_encode(json::serialize(document))),
                                                      {}));
  const auto nodes = objects_at(response, "nodes");
  if (!nodes.empty() && std::ranges::none_of(nodes, [](const auto& each) { return each.contains("done"); }))
    throw command_error(fmt::format("node {}: {}", cell(nodes[0], "name"), cell(nodes[0], "error")));
}

void injector::disturb_pods(const model::fault& fault, model::order order, model::event& event) const {
  const auto pods = choose_targets(fault, event);
  const auto peers = fault.peers.empty() ? model::object_list() : running_pods(fault.ns, fault.peers);
  std::ranges::transform(pods, std::back_inserter(event.targets), pod_text);
  if (!peers.empty()) event.targets.back() += " from " + fault.peers;
  const auto send_to = [&](const model::object_list& targets, const model::object_list& others) {
    order.addresses = model::addresses_of(others);
    for (const auto& pod : targets) {
      order.target = metadata(pod, "uid");
      send(order, node_of(pod));
    }
  };
  send_to(pods, peers);
  // A pod that calls a Service does not see the peer's address, but the peer sees the pod's.
  send_to(peers, pods);
  hold(fault, event);
}

void injector::disturb_api(const model::fault& fault, model::order order, model::event& event) const {
  std::set<std::string> targets;
  if (!fault.pods.empty())
    for (const auto& pod : running_pods(fault.ns, fault.pods))
      targets.insert(
          fmt::format("system:serviceaccount:{}:{}", fault.ns, api::string_at(pod, {"spec", "serviceAccountName"})));
  if (!fault.user.empty()) targets.insert(fault.user);
  if (fault.type == fault_type::slow_webhook) targets.insert(fault.webhook);
  for (const auto& target : targets) {
    event.targets.push_back(target.empty() ? "all admission webhooks" : target);
    order.target = target;
    send(order, {});
  }
  hold(fault, event);
}

void injector::delete_pods(const model::fault& fault, model::event& event) const {
  for (const auto& pod : choose_targets(fault, event)) {
    event.targets.push_back(pod_text(pod));
    unwrap(cluster_.client().remove(pod_path(pod), json::serialize(only_this_pod(pod))));
  }
  announce(event);
}

void injector::drain(const model::fault& fault, model::event& event) const {
  const auto deadline = now_ms() + static_cast<std::int64_t>(fault.for_ms);
  std::set<std::string> nodes;
  const auto targets = choose_targets(fault, event);
  std::ranges::transform(targets, std::inserter(nodes, nodes.end()), node_of);
  std::list<cleanup> uncordons;
  for (const auto& node : nodes) {
    event.targets.push_back("node " + node);
    // A node that was cordoned before stays so.
    if (api::bool_at(unwrap(cluster_.client().get("/api/v1/nodes/" + node)), {"spec", "unschedulable"})) continue;
    uncordons.emplace_back(troupe_command({"kubectl", "uncordon", node}), cluster_.environment());
    if (const auto error = error_of(cluster_.run(troupe_command({"kubectl", "cordon", node}))); !error.empty())
      throw command_error(error);
  }
  announce(event);
  model::object_list pending;
  for (const auto& ns : namespaces_)
    for (auto& pod : cluster_.list(pods_path(ns)))
      if (nodes.contains(node_of(pod)) && model::is_evictable(pod)) pending.push_back(std::move(pod));
  const auto replicas = running_pods(fault.ns, fault.pods);
  const auto evict_pending = [&] {
    std::erase_if(pending, [&](const auto& pod) {
      const bool evicted = evict(cluster_.client(), pod);
      if (evicted) event.targets.push_back("evicted " + metadata(pod, "name"));
      return evicted;
    });
  };
  evict_pending();
  if (pending.empty() && replicas.size() > 1 &&
      std::ranges::all_of(replicas, [&](const auto& pod) { return nodes.contains(node_of(pod)); }))
    event.weaknesses.insert(
        fmt::format("Pods with {} were all evicted at once; a PodDisruptionBudget prevents that.", fault.pods));
  while (now_ms() < deadline && wait_until(std::min(deadline, now_ms() + eviction_retry_ms)))
    evict_pending();
  for (const auto& pod : pending)
    event.targets.push_back("a PodDisruptionBudget kept " + metadata(pod, "name"));
  const auto was_evicted = [&](const auto& pod) {
    return std::ranges::count(event.targets, "evicted " + metadata(pod, "name")) > 0;
  };
  if (std::ranges::none_of(targets, was_evicted) && !interrupted())
    throw command_error("none of the selected pods could be evicted");
}

} // namespace troupe::tools::chaos::app
