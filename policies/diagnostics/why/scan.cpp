#include "policies/diagnostics/why/scan.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/log_rules.hpp"
#include "policies/diagnostics/why/settings.hpp"
#include "policies/diagnostics/why/stall_rules.hpp"
#include <algorithm>
#include <array>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

constexpr std::array scanned_types{"deployments.apps",
                                   "statefulsets.apps",
                                   "daemonsets.apps",
                                   "replicasets.apps",
                                   "replicationcontrollers",
                                   "cronjobs.batch",
                                   "jobs.batch",
                                   "pods",
                                   "services",
                                   "ingresses",
                                   "networkpolicies",
                                   "horizontalpodautoscalers",
                                   "poddisruptionbudgets",
                                   "persistentvolumeclaims",
                                   "resourcequotas",
                                   "rolebindings",
                                   "nodes",
                                   "namespaces",
                                   "persistentvolumes",
                                   "clusterrolebindings",
                                   "apiservices",
                                   "mutatingwebhookconfigurations",
                                   "validatingwebhookconfigurations"};

reading whole_list(const schema::descriptor* type, const std::string& ns) { return {type, ns, {}, {}, {}, 0, true}; }

/// Returns the UIDs of the workloads, whose rules cover what they own.
std::set<std::string_view> uids_of_owners(const std::vector<const json::object*>& objects) {
  std::set<std::string_view> out;
  for (const auto* object : objects)
    if (!controller_of(known_kind(*object)).empty()) out.insert(api::object_view(*object).uid());
  return out;
}

} // namespace

tl::expected<scan_result, read_error> scan(const std::string& ns, notebook& notes, api::time_point now,
                                           const health_report& report) {
  // A mistyped namespace must not look healthy. Its users may lack the permission to read it.
  const auto* own = ns.empty() ? nullptr : notes.find({find_type("namespaces"), {}, ns, {}, {}});
  if (own && !*own && own->error().code == 404) return tl::make_unexpected(own->error());
  scan_result out;
  const auto custom = notes.custom_types();
  if (!custom) out.unreadable.insert("customresourcedefinitions");
  std::vector<const schema::descriptor*> types;
  std::ranges::transform(scanned_types, std::back_inserter(types), find_type);
  if (custom) types.insert(types.end(), custom->begin(), custom->end());
  std::erase_if(types, [&](const auto* type) { return !type || (!ns.empty() && !type->namespaced); });

  bool complete = notes.find(whole_list(find_type("events"), ns)) != nullptr;
  std::vector<const json::object*> objects;
  if (own && *own && !(*own)->empty() && api::object_view((*own)->front()).deleting())
    objects.push_back(&(*own)->front());
  for (const auto* type : types) {
    const auto* list = notes.find(whole_list(type, ns));
    if (!list)
      complete = false;
    else if (*list)
      std::ranges::transform(**list, std::back_inserter(objects), [](const auto& item) { return &item; });
    else if (type == find_type("pods"))
      return tl::make_unexpected(list->error());
    else
      out.unreadable.insert(type->resource.resource);
  }
  if (!notes.query({node_query::topic::failures, {}, ns}) || !complete) return out;

  log_examiner logs(notes, now, out.failure_checks);
  const auto covered = uids_of_owners(objects);
  std::map<std::tuple<std::string, std::string, std::string>, problem> by_cause;
  std::set<std::tuple<std::string, std::string, std::string>> noticed;
  for (const auto* object : objects) {
    const auto owners = metav1::object_meta(api::find(*object, {"metadata"})).owner_references();
    if (std::ranges::any_of(owners, [&](auto owner) { return covered.contains(owner.uid()); })) continue;
    ++out.examined;
    const auto e = evidence_for(*object, notes, gather_scope::all);
    out.unreadable.insert(e.unreadable.begin(), e.unreadable.end());
    out.unavailable.insert(e.unavailable.begin(), e.unavailable.end());
    out.failure_checks.merge(failure_checks_of(e));
    auto reasons = why(e, now);
    logs.examine(e, reasons);
    add_permission_reasons(reasons, e, notes, now);
    refine_reasons(reasons, e, notes);
    add_stall_reasons(reasons, e, report);
    for (auto& each : reasons) {
      // If one of these blocks a workload, the diagnosis of that workload reports it.
      if ((each.code == codes::quota_exhausted || each.code == codes::released) && each.object == name_of(*object))
        each.detail = harmless;
      if (is_notice(each) && each.code != codes::running && noticed.emplace(each.ns, each.object, each.code).second)
        out.notices.push_back(each);
    }
    const auto* cause = root_cause(reasons);
    if (!cause) continue;
    const std::string own_ns(api::object_view(*object).ns());
    auto& found = by_cause.try_emplace({cause->ns, cause->object, cause->code}, problem{*cause, {}}).first->second;
    for (const auto& each : reasons)
      if (!found.cause.log && each.object == cause->object && each.ns == cause->ns) found.cause.log = each.log;
    found.affected.push_back((own_ns == cause->ns || own_ns == ns || own_ns.empty() ? "" : own_ns + "/") +
                             name_of(*object));
  }
  std::erase_if(out.notices, [&](const reason& each) { return by_cause.contains({each.ns, each.object, each.code}); });
  for (auto& [key, found] : by_cause)
    out.problems.push_back(std::move(found));
  return out;
}

} // namespace troupe::policies::inspection
