#include "policies/apiserver/interface/default_flows.hpp"

namespace troupe::policies::flow_control {

namespace {

namespace json = api::json;
using words = std::initializer_list<std::string_view>;

json::object default_object(std::string_view kind, std::string_view name, json::object spec) {
  json::object out{{"apiVersion", "flowcontrol.apiserver.k8s.io/v1"}, {"kind", kind}};
  api::set_at(out, {"metadata", "name"}, json::string(name));
  api::set_at(out, {"metadata", "annotations", auto_update}, "true");
  out["spec"] = std::move(spec);
  return out;
}

/// Without queues it refuses what finds no seat.
json::object limited_level(std::string_view name, int shares, int lendable, int queues = 0, int hand = 0) {
  json::object response{{"type", queues > 0 ? "Queue" : "Reject"}};
  if (queues > 0) response["queuing"] = json::object{{"queues", queues}, {"handSize", hand}, {"queueLengthLimit", 50}};
  const json::object limited{
      {"nominalConcurrencyShares", shares}, {"limitResponse", response}, {"lendablePercent", lendable}};
  return default_object("PriorityLevelConfiguration", name, {{"type", "Limited"}, {"limited", limited}});
}

json::array list_of_words(words all) { return json::array(all.begin(), all.end()); }

/// `member` is the kind, as it begins in lower case.
json::array subjects_of(std::string_view kind, std::string_view member, words names) {
  json::array out;
  for (auto name : names) {
    json::object who{{"name", name}};
    if (kind == "ServiceAccount") who["namespace"] = "kube-system";
    out.push_back(json::object{{"kind", kind}, {member, who}});
  }
  return out;
}

json::value resources(words verbs, words groups, words names, bool cluster_scope) {
  json::object out{{"verbs", list_of_words(verbs)},
                   {"apiGroups", list_of_words(groups)},
                   {"resources", list_of_words(names)},
                   {"namespaces", list_of_words({"*"})}};
  if (cluster_scope) out["clusterScope"] = true;
  return out;
}

json::value paths(words verbs, words urls) {
  return json::object{{"verbs", list_of_words(verbs)}, {"nonResourceURLs", list_of_words(urls)}};
}

json::object flow_schema(std::string_view name, std::string_view level, int precedence, std::string_view by,
                         const json::array& subjects, std::vector<json::value> rules = {}) {
  if (rules.empty()) rules = {resources({"*"}, {"*"}, {"*"}, true), paths({"*"}, {"*"})};
  json::object rule{{"subjects", subjects}}, spec{{"matchingPrecedence", precedence}};
  for (auto& each : rules) {
    auto& list = rule[each.as_object().contains("resources") ? "resourceRules" : "nonResourceRules"];
    (list.is_null() ? list.emplace_array() : list.get_array()).push_back(each);
  }
  api::set_at(spec, {"priorityLevelConfiguration", "name"}, json::string(level));
  if (!by.empty()) api::set_at(spec, {"distinguisherMethod", "type"}, json::string(by));
  spec["rules"].emplace_array().push_back(std::move(rule));
  return default_object("FlowSchema", name, std::move(spec));
}

} // namespace

std::vector<json::object> default_levels() {
  const json::object no_shares{{"nominalConcurrencyShares", 0}, {"lendablePercent", 0}};
  return {default_object("PriorityLevelConfiguration", "exempt", {{"type", "Exempt"}, {"exempt", no_shares}}),
          limited_level("system", 30, 33, 64, 6),
          limited_level("node-high", 40, 25, 64, 6),
          limited_level("leader-election", 10, 0, 16, 4),
          limited_level("workload-high", 40, 50, 128, 6),
          limited_level("workload-low", 100, 90, 128, 6),
          limited_level("global-default", 20, 50, 128, 6),
          limited_level(catch_all, 5, 0)};
}

std::vector<json::object> default_schemas() {
  auto groups = [](words names) { return subjects_of("Group", "group", names); };
  auto users = [](words names) { return subjects_of("User", "user", names); };
  constexpr std::string_view manager = "system:kube-controller-manager", scheduler = "system:kube-scheduler";
  const auto everybody = groups({"system:unauthenticated", "system:authenticated"}), nodes = groups({"system:nodes"}),
             own_accounts = subjects_of("ServiceAccount", "serviceAccount", {"*"});
  auto leaders = users({manager, scheduler});
  leaders.push_back(own_accounts.front());
  return {flow_schema("exempt", "exempt", 1, "", groups({"system:masters"})),
          flow_schema("probes", "exempt", 2, "", everybody, {paths({"get"}, {"/healthz", "/readyz", "/livez"})}),
          flow_schema("system-leader-election", "leader-election", 100, "ByUser", leaders,
                      {resources({"get", "create", "update"}, {"coordination.k8s.io"}, {"leases"}, false)}),
          flow_schema("system-node-high", "node-high", 400, "ByUser", nodes,
                      {resources({"*"}, {""}, {"nodes", "nodes/status"}, true),
                       resources({"*"}, {"coordination.k8s.io"}, {"leases"}, false)}),
          flow_schema("system-nodes", "system", 500, "ByUser", nodes),
          flow_schema("kube-controller-manager", "workload-high", 800, "ByNamespace", users({manager})),
          flow_schema("kube-scheduler", "workload-high", 800, "ByNamespace", users({scheduler})),
          flow_schema("kube-system-service-accounts", "workload-high", 900, "ByNamespace", own_accounts),
          flow_schema("service-accounts", "workload-low", 9000, "ByUser", groups({"system:serviceaccounts"})),
          flow_schema("global-default", "global-default", 9900, "ByUser", everybody),
          flow_schema(catch_all, catch_all, 10000, "ByUser", everybody)};
}

} // namespace troupe::policies::flow_control
