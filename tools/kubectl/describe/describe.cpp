#include "policies/api/cli/table_output.hpp"
#include "policies/api/patch/go_text.hpp"
#include "tools/kubectl/describe/page.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

struct described_kind {
  std::string_view name;
  describer write;
  bool with_events = true;
};

constexpr described_kind described_kinds[] = {
    {"pod", describe_pod},
    {"deployment.apps", describe_deployment},
    {"replicaset.apps", describe_replica_set},
    {"replicationcontroller", describe_replica_set},
    {"statefulset.apps", describe_stateful_set},
    {"daemonset.apps", describe_daemon_set},
    {"job.batch", describe_job},
    {"cronjob.batch", describe_cron_job},
    {"horizontalpodautoscaler.autoscaling", describe_autoscaler},
    {"poddisruptionbudget.policy", describe_budget},
    {"service", describe_service},
    {"endpoints", describe_endpoints},
    {"endpointslice.discovery.k8s.io", describe_endpoint_slice},
    {"ingress.networking.k8s.io", describe_ingress},
    {"networkpolicy.networking.k8s.io", describe_network_policy, false},
    {"node", describe_node},
    {"namespace", describe_namespace, false},
    {"resourcequota", describe_quota, false},
    {"limitrange", describe_limit_range, false},
    {"priorityclass.scheduling.k8s.io", describe_priority_class},
    {"configmap", describe_config_map},
    {"secret", describe_secret, false},
    {"persistentvolumeclaim", describe_claim},
    {"persistentvolume", describe_volume},
    {"storageclass.storage.k8s.io", describe_storage_class},
    {"serviceaccount", describe_service_account},
    {"role.rbac.authorization.k8s.io", describe_role, false},
    {"clusterrole.rbac.authorization.k8s.io", describe_role, false},
    {"rolebinding.rbac.authorization.k8s.io", describe_binding, false},
    {"clusterrolebinding.rbac.authorization.k8s.io", describe_binding, false},
};

/// "API Version" of "apiVersion".
std::string title_of_field(const std::string& name) {
  if (std::any_of(name.begin(), name.end(), [](unsigned char c) { return std::isalpha(c) == 0 && c != '-'; }))
    return name;
  const auto is_upper = [&](std::size_t at) { return at < name.size() && name[at] >= 'A' && name[at] <= 'Z'; };
  const auto is_lower = [&](std::size_t at) { return at < name.size() && name[at] >= 'a' && name[at] <= 'z'; };
  words parts;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (i == 0 || (name[i] == '-') != (name[i - 1] == '-') || (is_upper(i) && (is_lower(i - 1) || is_lower(i + 1))))
      parts.emplace_back();
    parts.back() += name[i];
  }
  for (auto& part : parts)
    part = contains({"API", "URL", "UID", "OSB", "GUID"}, upper(part)) ? upper(part)
                                                                       : upper(part.substr(0, 1)) + part.substr(1);
  return join(parts, " ");
}

void write_fields(page& to, int level, view object) {
  const auto text = [](view value) {
    return value.value().is_string() ? value.text() : policies::patch::go_text(value.value());
  };
  for (const auto& [name, value] : object.members()) {
    if (value.value().is_structured())
      to.line(level, "{}:", title_of_field(name));
    else
      to.field(level, title_of_field(name), text(value));
    write_fields(to, level + 1, value);
    for (const auto each : value.items()) {
      if (each.value().is_object())
        write_fields(to, level + 1, each);
      else
        to.line(level + 1, "{}", text(each));
    }
  }
}

void describe_any(page& to, session&, const item& what) {
  to.field(0, "Name", what.name);
  to.field(0, "Namespace", what.ns);
  to.marks(0, what["metadata"]);
  auto rest = what.object;
  for (const auto* told : {"name", "namespace", "labels", "annotations", "managedFields"})
    object_place(rest, "metadata").erase(told);
  write_fields(to, 0, rest);
}

void write_events(page& to, session& s, const item& what) {
  const auto about = fmt::format("involvedObject.name={},involvedObject.namespace={},involvedObject.kind={}", what.name,
                                 what.ns, what.type.kind);
  auto events = related(s, builtin("v1", "Event"), what.ns, "", about);
  // Kubelets give the name of their node for its UID, and that of the file for a static pod.
  const auto uid = what["metadata.annotations"].member("kubernetes.io/config.mirror").text(what["metadata.uid"].text());
  std::erase_if(events, [&](const item& each) {
    return each["involvedObject.uid"] != uid && each["involvedObject.uid"] != what.name;
  });
  if (events.empty()) return to.field(0, "Events", "<none>");
  std::stable_sort(events.begin(), events.end(),
                   [](auto& a, auto& b) { return a["lastTimestamp"].text() < b["lastTimestamp"].text(); });
  to.flush();
  to.line(0, "Events:\n  Type\tReason\tAge\tFrom\tMessage\n  ----\t------\t----\t----\t-------");
  for (const auto& event : events) {
    auto age = age_of(event[event["eventTime"] ? "eventTime" : "firstTimestamp"], now());
    if (const auto count = event["series.count"].number(event["count"].number()); count > 1)
      age =
          fmt::format("{} (x{} over {})",
                      age_of(event[event["series"] ? "series.lastObservedTime" : "lastTimestamp"], now()), count, age);
    to.line(1, "{}\t{}\t{}\t{}\t{}", event["type"], event["reason"], age,
            event["source.component"].text(event["reportingComponent"].text()), trim(event["message"].text()));
  }
}

} // namespace

std::string describe(session& s, const item& what) {
  described_kind how{"", describe_any};
  for (const auto& each : described_kinds)
    if (each.name == what.type.kind_name()) how = each;
  page out;
  how.write(out, s, what);
  if (how.with_events && s.flags.on("show-events", true)) write_events(out, s, what);
  return out.finished();
}

std::string describe_template(view pod) {
  page out;
  write_template(out, pod);
  return out.unaligned();
}

} // namespace troupe::tools::kubectl
