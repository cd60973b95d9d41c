#include "policies/diagnostics/why/connection.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/diagnostics/why/settings.hpp"
#include "policies/proxy/interface/verdict.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

std::vector<json::object> running_pods(const evidence& e) {
  auto out = known_kind(e.object) == "Service" ? e.children : flatten(e).objects;
  std::erase_if(out, [](const json::object& each) {
    return known_kind(each) != "Pod" || corev1::pod(each).status().phase() != "Running" || !api::is_active(each);
  });
  return out;
}

/// Returns a Service port. For a destination that is not a Service, it makes one from the query or the pod's ports.
error_or<json::object> find_port(const connection_query& query, const json::object& destination, corev1::pod server) {
  const auto number = text::parse_integer<std::uint16_t>(query.port);
  json::array ports = corev1::service(destination).spec().ports().document();
  // Clients of a headless Service connect to its pods directly.
  if (known_kind(destination) != "Service" || (number && corev1::service(destination).spec().cluster_ip() == "None")) {
    if (number) return json::object{{"port", *number}};
    for (const auto container : api::init_and_regular_containers(server.spec()))
      for (const auto port : container.ports())
        ports.push_back(json::object{
            {"name", port.name()}, {"port", port.container_port_()}, {"protocol", services::port_protocol(port)}});
  }
  std::vector<std::string> available;
  for (const auto port : api::list_view<corev1::service_port>(ports)) {
    const bool matches = query.port.empty() ? ports.size() == 1
                         : number           ? port.port() == *number
                                            : port.name() == query.port;
    if (matches && services::port_protocol(port) == query.protocol) return port.document();
    available.push_back(fmt::format("{}/{}", port.port(), services::port_protocol(port)));
  }
  return failure(fmt::format("it has no {} port {}; it has {}", query.protocol,
                             or_default(query.port, "to use by default"),
                             or_default(text::join(available, ", "), "none")));
}

/// What the policies of one end's namespace need.
struct side {
  json::object labels;
  std::vector<json::object> policies;
};

side read_side(const std::string& ns, notebook& notes, connection_result& result) {
  side out{{{"kubernetes.io/metadata.name", ns}}, {}};
  const auto* policies = notes.find({find_type("networkpolicies"), ns, {}, {}, {}});
  if (policies && *policies)
    out.policies = **policies;
  else
    result.unreadable.insert("networkpolicies");
  const auto* object = notes.find({find_type("namespaces"), {}, ns, {}, {}});
  if (object && *object && !(*object)->empty())
    out.labels = api::object_view((*object)->front()).labels().document();
  else
    result.unreadable.insert("namespaces");
  return out;
}

} // namespace

tl::expected<connection_result, read_error> explain_connection(const connection_query& query, notebook& notes,
                                                               api::time_point now) {
  const auto from = gather(query.from, query.from_namespace, notes),
             to = gather(query.to, query.to_namespace, notes, gather_scope::without_dependencies);
  if (!from || !to) return tl::make_unexpected(from ? to.error() : from.error());
  connection_result result{why(*to, now, demand::observed), {}, to->unreadable, {*from, *to}};
  result.unreadable.insert(from->unreadable.begin(), from->unreadable.end());
  std::erase_if(result.reasons,
                [](const reason& each) { return each.code == codes::isolated; }); // Replaced by the details.
  findings client_findings(*from, now, result.reasons), server_findings(*to, now, result.reasons);
  const auto clients = running_pods(*from);
  if (clients.empty()) {
    client_findings.add(client_findings.status(), codes::not_ready, "it has no running pod to connect from");
    std::ranges::move(why(*from, now, demand::observed), std::back_inserter(result.reasons));
    return result;
  }
  const corev1::pod client = clients.front();
  const bool is_service = known_kind(to->object) == "Service";
  if (is_service && !uses_cluster_dns(client))
    client_findings.add(client_findings.spec(), codes::no_cluster_dns,
                        "its dnsPolicy uses the node's resolver, which does not know Service names");
  const auto servers = running_pods(*to);
  const auto port = find_port(query, to->object, servers.empty() ? corev1::pod() : servers.front());
  if (!port) {
    server_findings.add(server_findings.spec(), is_service ? codes::service_port_not_found : codes::port_not_found,
                        port.error().message());
    return result;
  }
  const auto source = read_side(query.from_namespace, notes, result),
             destination = read_side(query.to_namespace, notes, result);
  const network_policy::policy_peer client_peer{client, source.labels};
  for (const corev1::pod server : servers) {
    const auto number = target_port_of(*port, server);
    if (!number || (is_service && !api::is_pod_ready(server))) continue;
    const auto examined = std::ranges::find(to->below, server.document(), &evidence::object);
    const auto refusal =
        examined == to->below.end() || query.protocol != "TCP" ? std::nullopt : listener_problem(*examined, *number);
    if (refusal) server_findings.add(server_findings.sockets(*examined), refusal->code, refusal->text);
    const network_policy::connection attempt{
        client_peer, {server, network_policy::protocol_of(query.protocol), *number}, destination.labels};
    const auto path =
        fmt::format("pod/{} to port {}/{} of pod/{}", client.name(), *number, query.protocol, server.name());
    const auto report = [&](findings& out, std::string_view code, network_policy::direction way, const side& end) {
      const auto names = policies_denying(attempt, way, end.policies);
      if (!names.empty())
        out.add(out.spec("the NetworkPolicies"), code,
                fmt::format("the NetworkPolicy {} blocks connections from {}; {}", text::join(names, ", "), path,
                            policy_mismatch(attempt, way, end.policies)));
      return names.empty();
    };
    const bool may_leave = report(client_findings, codes::egress_denied, network_policy::outbound, source);
    if (report(server_findings, codes::ingress_denied, network_policy::inbound, destination) && may_leave && !refusal)
      result.allowed.push_back(path);
  }
  return result;
}

namespace {

std::string peer_mismatch(networkingv1::network_policy_peer rule, const network_policy::policy_peer& peer,
                          std::string_view policy_namespace) {
  if (rule.ip_block())
    return fmt::format("{} does not cover the address {}", quote_fields(rule, {"ipBlock"}), peer.pod.status().pod_ip());
  if (peer.pod.spec().host_network()) return "selectors do not match hostNetwork pods, nodes or external addresses";
  std::vector<std::string> parts;
  const auto compare = [&](std::string_view kind, metav1::label_selector wanted, api::string_map labels) {
    if (const auto selector = api::label_selector::from(wanted); wanted && selector && !selector->matches(labels))
      parts.push_back(fmt::format("{0}Selector {1:.200} does not match the {0}'s labels [{2:.300}]", kind,
                                  selector->text(), api::label_selector::from_labels(labels).text()));
  };
  compare("namespace", rule.namespace_selector(), peer.namespace_labels);
  compare("pod", rule.pod_selector(), peer.pod.labels());
  if (!rule.namespace_selector() && peer.pod.ns() != policy_namespace)
    parts.push_back(
        fmt::format("a podSelector without a namespaceSelector does not reach the namespace {}", peer.pod.ns()));
  if (rule.namespace_selector() && rule.pod_selector())
    parts.emplace_back("both selectors of one entry must match (AND, not OR)");
  return text::join(parts, ", and ");
}

} // namespace

std::string policy_mismatch(const network_policy::connection& attempt, network_policy::direction way,
                            std::span<const api::json::object> policies) {
  constexpr std::size_t parts_max = 6;
  const bool is_inbound = way == network_policy::inbound;
  const std::string_view section = is_inbound ? "ingress" : "egress", peers = is_inbound ? "from" : "to";
  const auto peer =
      is_inbound ? attempt.from : network_policy::policy_peer{attempt.to.pod, attempt.to_namespace_labels};
  std::vector<std::string> parts;
  for (const auto& policy : policies) {
    const networkingv1::network_policy view = policy;
    if (policies_denying(attempt, way, std::span(&policy, 1)).empty()) continue;
    const api::list_view<api::view> rules = api::find(policy, {"spec", section});
    if (rules.empty()) parts.push_back(fmt::format("{} has no {} rule", view.name(), section));
    for (std::size_t i = 0; i < rules.size() && parts.size() < parts_max; ++i) {
      // The firewall's own evaluation decides which half of the rule fails.
      const auto denies_without = [&](std::string_view field) {
        auto reduced = policy, rule = rules[i].document();
        rule.erase(field);
        api::set_at(reduced, {"spec", section}, api::json::array(1, rule));
        return !policies_denying(attempt, way, std::span(&reduced, 1)).empty();
      };
      const auto place = fmt::format("in {}[{}] of {}", section, i, view.name());
      if (denies_without(peers))
        parts.push_back(fmt::format("{}, {} does not match the number, name or protocol of the destination's port {}",
                                    place, quote_fields(rules[i], {"ports"}), attempt.to.number));
      if (denies_without("ports"))
        for (const auto each :
             api::list_view<networkingv1::network_policy_peer>(api::find(rules[i].document(), {peers})))
          parts.push_back(fmt::format("{}, {}", place, peer_mismatch(each, peer, view.ns())));
    }
  }
  if (parts.size() > parts_max) parts.resize(parts_max);
  return text::join(parts, "; ");
}

} // namespace troupe::policies::inspection
