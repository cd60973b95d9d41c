#include "policies/api/cli/table_output.hpp"
#include "policies/api/quantity.hpp"
#include "tools/kubectl/describe/page.hpp"
#include <algorithm>

// Nodes, namespaces and their limits, accounts and roles.
namespace troupe::tools::kubectl {

namespace {

using amounts = std::map<std::string, api::quantity>;

void add_amounts(amounts& to, view list) {
  for (const auto& [name, amount] : list.members()) {
    const auto parsed = api::quantity::parse(amount.text()).value_or(api::quantity());
    if (to[name].zero())
      to[name] = parsed; // With its unit.
    else
      to[name] += parsed;
  }
}

/// What a pod takes at its peak; `side` is "requests" or "limits".
amounts pod_amounts(const item& pod, const std::string& side) {
  amounts total, sidecars, peak;
  for (const auto each : pod["spec.containers"].items())
    add_amounts(total, each["resources"][side]);
  for (const auto each : pod["spec.initContainers"].items()) {
    auto during = sidecars;
    add_amounts(during, each["resources"][side]);
    for (const auto& [name, amount] : during)
      peak[name] = std::max(peak[name], amount);
    if (each["restartPolicy"] != "Always") continue;
    sidecars = during;
    add_amounts(total, each["resources"][side]);
  }
  for (const auto& [name, amount] : peak)
    total[name] = std::max(total[name], amount);
  if (side == "requests" || !total.empty()) add_amounts(total, pod["spec.overhead"]);
  return total;
}

void write_node_pods(page& to, session& s, const item& node) {
  std::vector<item> pods;
  try {
    pods = select_items(s, builtin("v1", "Pod"), "", "",
                        "spec.nodeName=" + node.name + ",status.phase!=Succeeded,status.phase!=Failed");
  } catch (const failure& why) {
    if (why.code != 403) throw;
    return to.field(0, "Pods", "not authorized");
  }
  amounts room, requested, limited;
  add_amounts(room, node[node["status.allocatable"] ? "status.allocatable" : "status.capacity"]);
  const auto share = [&](amounts& of, const std::string& name) {
    const auto part =
        room[name].zero() ? 0 : static_cast<double>(of[name].milli()) / static_cast<double>(room[name].milli());
    return fmt::format("{} ({}%)", of[name].text(), static_cast<std::int64_t>(part * 100));
  };
  to.line(0, "Non-terminated Pods:\t({} in total)", pods.size());
  to.table_head(1, "Namespace\tName\t\tCPU Requests\tCPU Limits\tMemory Requests\tMemory Limits\tAge");
  for (const auto& pod : pods) {
    auto requests = pod_amounts(pod, "requests"), limits = pod_amounts(pod, "limits");
    to.line(1, "{}\t{}\t\t{}\t{}\t{}\t{}\t{}", pod.ns, pod.name, share(requests, "cpu"), share(limits, "cpu"),
            share(requests, "memory"), share(limits, "memory"), age_of(pod["metadata.creationTimestamp"], now()));
    for (const auto& [sum, part] : {std::pair(&requested, &requests), {&limited, &limits}})
      for (const auto& [name, amount] : *part)
        add_amounts(*sum, json::value(json::object{{name, amount.text()}}));
  }
  to.line(0, "Allocated resources:\n  (Total limits may be over 100 percent, i.e., overcommitted.)");
  to.table_head(1, "Resource\tRequests\tLimits");
  words measured{"cpu", "memory", "ephemeral-storage"};
  for (const auto& each : room)
    if (each.first.starts_with("hugepages-")) measured.push_back(each.first);
  for (const auto& name : measured)
    to.line(1, "{}\t{}\t{}", name, share(requested, name), share(limited, name));
  for (const auto& [name, amount] : room)
    if (!contains(measured, name) && name != "pods")
      to.line(1, "{}\t{}\t{}", name, requested[name].text(), limited[name].text());
}

void write_lease(page& to, session& s, const item& node) {
  try {
    const auto lease =
        s.server().get(item{builtin("coordination.k8s.io/v1", "Lease"), "kube-node-lease", node.name}.path());
    const auto spec = view(lease)["spec"];
    to.line(0, "Lease:\n  HolderIdentity:\t{}", spec["holderIdentity"].text("<unset>"));
    to.field(1, "AcquireTime", spec["acquireTime"] ? long_time(spec["acquireTime"]) : "<unset>");
    to.field(1, "RenewTime", spec["renewTime"] ? long_time(spec["renewTime"]) : "<unset>");
  } catch (const failure& why) {
    to.line(0, "Lease:\tFailed to get lease: {}", why.message);
  }
}

void write_node_head(page& to, const item& what) {
  std::set<std::string> roles;
  for (const auto& [key, value] : what["metadata.labels"].members()) {
    if (key.starts_with("node-role.kubernetes.io/")) roles.insert(cut(key, "/").second);
    if (key == "kubernetes.io/role") roles.insert(value.text());
  }
  to.names(what.object);
  to.field(0, "Roles", or_else(join({roles.begin(), roles.end()}, ","), "<none>"));
  to.marks(0, what["metadata"]);
  to.field(0, "CreationTimestamp", long_time(what["metadata.creationTimestamp"]));
  std::map<std::string, std::string> sorted;
  for (const auto each : what["spec.taints"].items())
    sorted[each["effect"].text() + "," + each["key"].text()] =
        fmt::format("{}{}:{}", each["key"], each["value"] == "" ? "" : "=" + each["value"].text(), each["effect"]);
  words taints;
  for (const auto& each : sorted)
    taints.push_back(each.second);
  to.list(0, "Taints", taints);
  to.field(0, "Unschedulable", what["spec.unschedulable"].text("false"));
}

void write_limits(page& to, view range, std::string_view indent) {
  for (const auto limit : range["spec.limits"].items()) {
    constexpr const char* columns[] = {"min", "max", "defaultRequest", "default", "maxLimitRequestRatio"};
    std::set<std::string> names;
    for (const auto* column : columns)
      for (const auto& each : limit[column].members())
        names.insert(each.first);
    for (const auto& name : names) {
      words cells;
      for (const auto* column : columns)
        cells.push_back(limit[column].member(name).text("-"));
      to.line(0, "{}{}\t{}\t{}", indent, limit["type"], name, join(cells, "\t"));
    }
  }
}

constexpr std::string_view limit_titles =
    "Type\tResource\tMin\tMax\tDefault Request\tDefault Limit\tMax Limit/Request Ratio";

void write_quota_use(page& to, int level, const item& quota) {
  if (quota["spec.scopes"].size() != 0) to.field(level, "Scopes", join(quota["spec.scopes"].texts(), ", "));
  to.line(level, "Resource\tUsed\tHard");
  to.line(level, "--------\t{0}\t{0}", level == 0 ? "----" : "---");
  for (const auto& [name, hard] : quota["status.hard"].members())
    to.line(level, "{}\t{}\t{}", name, quota["status.used"].member(name).text("0"), hard);
}

} // namespace

void describe_node(page& to, session& s, const item& what) {
  const auto status = what["status"];
  write_node_head(to, what);
  write_lease(to, s, what);
  if (status["conditions"].size() != 0) {
    to.line(0, "Conditions:");
    to.table_head(1, "Type\tStatus\tLastHeartbeatTime\tLastTransitionTime\tReason\tMessage");
  }
  for (const auto each : status["conditions"].items())
    to.line(1, "{} \t{} \t{} \t{} \t{} \t{}", each["type"], each["status"], long_time(each["lastHeartbeatTime"]),
            long_time(each["lastTransitionTime"]), each["reason"], each["message"]);
  to.line(0, "Addresses:");
  for (const auto each : status["addresses"].items())
    to.field(1, each["type"].text(), each["address"]);
  for (const std::string title : {"Capacity", "Allocatable"}) {
    if (status[lower(title)].size() != 0) to.line(0, "{}:", title);
    for (const auto& [name, amount] : status[lower(title)].members())
      to.field(1, name, amount);
  }
  to.line(0, "System Info:");
  for (const auto& [title, member] : {std::pair("Machine ID", "machineID"),
                                      {"System UUID", "systemUUID"},
                                      {"Boot ID", "bootID"},
                                      {"Kernel Version", "kernelVersion"},
                                      {"OS Image", "osImage"},
                                      {"Operating System", "operatingSystem"},
                                      {"Architecture", "architecture"},
                                      {"Container Runtime Version", "containerRuntimeVersion"},
                                      {"Kubelet Version", "kubeletVersion"},
                                      {"Kube-Proxy Version", "kubeProxyVersion"}})
    to.field(1, title, status["nodeInfo"][member]);
  to.optional(0, "PodCIDR", what["spec.podCIDR"]);
  if (what["spec.podCIDRs"]) to.field(0, "PodCIDRs", join(what["spec.podCIDRs"].texts(), ","));
  to.optional(0, "ProviderID", what["spec.providerID"]);
  write_node_pods(to, s, what);
}

void describe_namespace(page& to, session& s, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "Status", what["status.phase"]);
  if (what["status.conditions"].size() != 0) {
    to.line(0, "Conditions:");
    to.table_head(1, "Type\tStatus\tLastTransitionTime\tReason\tMessage");
  }
  for (const auto each : what["status.conditions"].items())
    to.line(1, "{}\t{}\t{}\t{}\t{}", each["type"], each["status"], long_time(each["lastTransitionTime"]),
            each["reason"], each["message"]);
  const auto quotas = related(s, builtin("v1", "ResourceQuota"), what.name);
  to.line(0, "\n{}", quotas.empty() ? "No resource quota." : "Resource Quotas");
  for (const auto& quota : quotas) {
    to.field(1, "Name", quota.name);
    write_quota_use(to, 1, quota);
  }
  const auto ranges = related(s, builtin("v1", "LimitRange"), what.name);
  if (ranges.empty()) return to.line(0, "\nNo LimitRange resource.");
  to.line(0,
          "\nResource Limits\n {}\n ----\t--------\t---\t---\t---------------\t-------------\t-----------------------",
          limit_titles);
  for (const auto& range : ranges)
    write_limits(to, range.object, " ");
}

void describe_quota(page& to, session&, const item& what) {
  to.names(what.object);
  write_quota_use(to, 0, what);
}

void describe_limit_range(page& to, session&, const item& what) {
  to.names(what.object);
  to.table_head(0, limit_titles);
  write_limits(to, what.object, "");
}

void describe_priority_class(page& to, session&, const item& what) {
  to.names(what.object);
  to.field(0, "Value", what["value"]);
  to.field(0, "GlobalDefault", what["globalDefault"].text("false"));
  to.field(0, "PreemptionPolicy", what["preemptionPolicy"]);
  to.field(0, "Description", what["description"]);
  to.field(0, "Annotations", or_else(pairs_text(what["metadata.annotations"]), "<none>"));
}

void describe_service_account(page& to, session& s, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  words tokens;
  for (const auto& secret :
       related(s, builtin("v1", "Secret"), what.ns, "", "type=kubernetes.io/service-account-token"))
    if (secret["metadata.annotations"].member("kubernetes.io/service-account.name") == what.name)
      tokens.push_back(secret.name);
  to.list(0, "Image pull secrets", texts_at(what["imagePullSecrets"], "name"));
  to.list(0, "Mountable secrets", texts_at(what["secrets"], "name"));
  to.list(0, "Tokens", tokens);
}

words rule_lines(const std::vector<view>& rules) {
  struct single_rule {
    words verbs;
    std::string group, resource, name, url;
  };
  std::vector<single_rule> all;
  const auto allow = [&](const single_rule& rule) {
    const auto same = std::find_if(all.begin(), all.end(), [&](auto& each) {
      return rule.url.empty() && std::tie(each.group, each.resource, each.name, each.url) ==
                                     std::tie(rule.group, rule.resource, rule.name, rule.url);
    });
    if (same == all.end())
      all.push_back(rule);
    else if (!contains(same->verbs, rule.verbs[0]))
      same->verbs.push_back(rule.verbs[0]);
  };
  for (const auto rule : rules)
    for (const auto& verb : rule["verbs"].texts()) {
      const auto names = rule["resourceNames"].size() == 0 ? words(1) : rule["resourceNames"].texts();
      for (const auto& group : rule["apiGroups"].texts())
        for (const auto& resource : rule["resources"].texts())
          for (const auto& name : names)
            allow({words(1, verb), group, resource, name, ""});
      for (const auto& url : rule["nonResourceURLs"].texts())
        allow({words(1, verb), "", "", "", url});
    }
  const auto key = [](const single_rule& rule) { // The order of Go's text of a rule.
    return fmt::format("{}],{}],{}],{}],{}]", join(rule.verbs, " "), rule.group, rule.resource, rule.name, rule.url);
  };
  std::stable_sort(all.begin(), all.end(), [&](auto& a, auto& b) { return key(a) < key(b); });
  words out;
  for (const auto& each : all) {
    const auto [resource, subresource] = cut(each.resource, "/");
    out.push_back(printable(
        fmt::format("{}{}{}\t[{}]\t[{}]\t[{}]\n", resource, each.group.empty() ? "" : "." + each.group,
                    subresource.empty() ? "" : "/" + subresource, each.url, each.name, join(each.verbs, " "))));
  }
  return out;
}

void describe_role(page& to, session&, const item& what) {
  to.field(0, "Name", what.name);
  to.marks(0, what["metadata"]);
  to.line(0, "PolicyRule:");
  to.table_head(1, "Resources\tNon-Resource URLs\tResource Names\tVerbs");
  for (const auto& line : rule_lines(what["rules"].items()))
    to.line(1, "{}", line.substr(0, line.size() - 1));
}

void describe_binding(page& to, session&, const item& what) {
  to.field(0, "Name", what.name);
  to.marks(0, what["metadata"]);
  to.line(0, "Role:\n  Kind:\t{}\n  Name:\t{}\nSubjects:", what["roleRef.kind"], what["roleRef.name"]);
  to.table_head(1, "Kind\tName\tNamespace");
  for (const auto each : what["subjects"].items())
    to.line(1, "{}\t{}\t{}", each["kind"], each["name"], each["namespace"]);
}

} // namespace troupe::tools::kubectl
