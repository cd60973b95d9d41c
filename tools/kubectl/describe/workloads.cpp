#include "tools/kubectl/describe/page.hpp"
#include "tools/kubectl/same_template.hpp"

namespace troupe::tools::kubectl {

namespace {

void write_pod_phases(page& to, session& s, const item& owner) {
  std::map<std::string, int> counts;
  for (const auto& pod : related(s, builtin("v1", "Pod"), owner.ns, selector_query(owner["spec.selector"])))
    if (pod["metadata.ownerReferences"].item_with("controller", "true")["uid"] == owner["metadata.uid"].text())
      ++counts[pod["status.phase"].text()];
  to.line(0, "Pods Status:\t{} Running / {} Waiting / {} Succeeded / {} Failed", counts["Running"], counts["Pending"],
          counts["Succeeded"], counts["Failed"]);
}

void write_conditions(page& to, view conditions, bool with_message = false) {
  if (conditions.size() == 0) return;
  to.line(0, "Conditions:");
  to.table_head(1, with_message ? "Type\tStatus\tReason\tMessage" : "Type\tStatus\tReason");
  for (const auto each : conditions.items()) {
    if (with_message)
      to.line(1, "{}\t{}\t{}\t{}", each["type"], each["status"], each["reason"], each["message"]);
    else
      to.line(1, "{} \t{}\t{}", each["type"], each["status"], each["reason"]);
  }
}

void write_replica_sets(page& to, session& s, const item& deployment) {
  words old_sets;
  std::string new_set;
  for (const auto& set :
       related(s, builtin("apps/v1", "ReplicaSet"), deployment.ns, selector_query(deployment["spec.selector"]))) {
    if (!set["metadata.ownerReferences"].item_with("uid", deployment["metadata.uid"].text())) continue;
    auto pod = set["spec.template"].value();
    erase(pod, "metadata.labels.pod-template-hash");
    auto text = fmt::format("{} ({}/{} replicas created)", set.name, set["status.replicas"].number(),
                            set["spec.replicas"].number());
    if (new_set.empty() && same_template(pod, deployment["spec.template"].value()))
      new_set = text;
    else
      old_sets.push_back(text);
  }
  if (old_sets.empty() && new_set.empty()) return;
  to.field(0, "OldReplicaSets", or_else(join(old_sets, ", "), "<none>"));
  to.field(0, "NewReplicaSet", or_else(new_set, "<none>"));
}

void write_metric(page& to, view metric, view current) {
  const auto type = metric["type"].text();
  const auto member = lower(type.substr(0, 1)) + type.substr(std::min<std::size_t>(1, type.size()));
  const auto source = metric[member], target = source["target"], found = current[member]["current"];
  const auto* measure = target["averageValue"] ? "averageValue" : "value";
  const auto values = fmt::format("{} / {}", found[measure].text("<unknown>"), target[measure]);
  const auto aim = target["averageValue"] ? "(target average value)" : "(target value)";
  const auto name = quote(source["metric.name"].text());
  if (type == "External") return to.line(1, "{} {}:\t{}", name, aim, values);
  if (type == "Pods") return to.line(1, "{} on pods:\t{}", name, values);
  if (type == "Object")
    return to.line(1, "{} on {}/{} {}:\t{}", name, source["describedObject.kind"], source["describedObject.name"], aim,
                   values);
  const auto head = fmt::format("resource {}{} on pods", source["name"],
                                source["container"] ? " of container " + quote(source["container"].text()) : "");
  if (target["averageValue"]) return to.field(1, head, values);
  to.line(1, "{}  (as a percentage of request):\t{} / {}%", head,
          found["averageUtilization"] ? fmt::format("{}% ({})", found["averageUtilization"], found["averageValue"])
                                      : "<unknown>",
          target["averageUtilization"]);
}

} // namespace

void describe_deployment(page& to, session& s, const item& what) {
  const auto spec = what["spec"], status = what["status"];
  to.names(what.object);
  to.field(0, "CreationTimestamp", long_time(what["metadata.creationTimestamp"]));
  to.marks(0, what["metadata"]);
  to.field(0, "Selector", selector_query(spec["selector"]));
  to.line(0, "Replicas:\t{} desired | {} updated | {} total | {} available | {} unavailable", spec["replicas"].number(),
          status["updatedReplicas"].number(), status["replicas"].number(), status["availableReplicas"].number(),
          status["unavailableReplicas"].number());
  to.field(0, "StrategyType", spec["strategy.type"]);
  to.field(0, "MinReadySeconds", spec["minReadySeconds"].text("0"));
  if (const auto rolling = spec["strategy.rollingUpdate"])
    to.line(0, "RollingUpdateStrategy:\t{} max unavailable, {} max surge", rolling["maxUnavailable"],
            rolling["maxSurge"]);
  write_template(to, spec["template"]);
  write_conditions(to, status["conditions"]);
  write_replica_sets(to, s, what);
}

void describe_replica_set(page& to, session& s, const item& what) {
  to.names(what.object);
  to.field(0, "Selector", selector_or(what["spec.selector"], "<none>"));
  to.marks(0, what["metadata"]);
  to.controller(what.object);
  to.line(0, "Replicas:\t{} current / {} desired", what["status.replicas"].number(), what["spec.replicas"].number());
  write_pod_phases(to, s, what);
  write_template(to, what["spec.template"]);
  write_conditions(to, what["status.conditions"]);
}

void describe_stateful_set(page& to, session& s, const item& what) {
  const auto spec = what["spec"];
  to.names(what.object);
  to.field(0, "CreationTimestamp", long_time(what["metadata.creationTimestamp"]));
  to.field(0, "Selector", selector_query(spec["selector"]));
  to.marks(0, what["metadata"]);
  to.line(0, "Replicas:\t{} desired | {} total", spec["replicas"].number(), what["status.replicas"].number());
  to.field(0, "Update Strategy", spec["updateStrategy.type"]);
  to.optional(1, "Partition", spec["updateStrategy.rollingUpdate.partition"]);
  to.optional(1, "MaxUnavailable", spec["updateStrategy.rollingUpdate.maxUnavailable"]);
  write_pod_phases(to, s, what);
  write_template(to, spec["template"]);
  to.line(0, "Volume Claims:{}", spec["volumeClaimTemplates"].size() == 0 ? "\t<none>" : "");
  for (const auto claim : spec["volumeClaimTemplates"].items()) {
    to.field(1, "Name", claim["metadata.name"]);
    to.field(1, "StorageClass", claim["spec.storageClassName"]);
    to.list(1, "Labels", pair_lines(claim["metadata.labels"]), "  ");
    to.list(1, "Annotations", pair_lines(claim["metadata.annotations"]), "  ");
    to.field(1, "Capacity", claim["spec.resources.requests.storage"].text("<default>"));
    to.field(1, "Access Modes", bracketed(claim["spec.accessModes"]));
  }
}

void describe_daemon_set(page& to, session& s, const item& what) {
  const auto status = what["status"];
  to.field(0, "Name", what.name);
  to.field(0, "Selector", selector_query(what["spec.selector"]));
  to.field(0, "Node-Selector", or_else(pairs_text(what["spec.template.spec.nodeSelector"]), "<none>"));
  to.marks(0, what["metadata"]);
  to.line(0, "Desired Number of Nodes Scheduled: {}", status["desiredNumberScheduled"].number());
  to.line(0, "Current Number of Nodes Scheduled: {}", status["currentNumberScheduled"].number());
  to.line(0, "Number of Nodes Scheduled with Up-to-date Pods: {}", status["updatedNumberScheduled"].number());
  to.line(0, "Number of Nodes Scheduled with Available Pods: {}", status["numberAvailable"].number());
  to.line(0, "Number of Nodes Misscheduled: {}", status["numberMisscheduled"].number());
  write_pod_phases(to, s, what);
  write_template(to, what["spec.template"]);
}

void describe_job(page& to, session&, const item& what) {
  const auto spec = what["spec"], status = what["status"];
  to.names(what.object);
  to.field(0, "Selector", selector_query(spec["selector"]));
  to.marks(0, what["metadata"]);
  to.controller(what.object);
  to.optional(0, "Parallelism", spec["parallelism"]);
  to.field(0, "Completions", spec["completions"].text("<unset>"));
  to.optional(0, "Completion Mode", spec["completionMode"]);
  to.optional(0, "Suspend", spec["suspend"]);
  to.optional(0, "Backoff Limit", spec["backoffLimit"]);
  to.optional(0, "TTL Seconds After Finished", spec["ttlSecondsAfterFinished"]);
  const auto start = api::parse_time(status["startTime"].text()),
             end = api::parse_time(status["completionTime"].text());
  if (start) to.field(0, "Start Time", long_time(status["startTime"]));
  if (end) to.field(0, "Completed At", long_time(status["completionTime"]));
  if (start && end) to.field(0, "Duration", api::human_duration(*end - *start));
  if (spec["activeDeadlineSeconds"]) to.line(0, "Active Deadline Seconds:\t{}s", spec["activeDeadlineSeconds"]);
  to.line(0, "Pods Statuses:\t{} Active{} / {} Succeeded / {} Failed", status["active"].number(),
          status["ready"] ? " (" + status["ready"].text() + " Ready)" : "", status["succeeded"].number(),
          status["failed"].number());
  if (spec["completionMode"] == "Indexed") to.field(0, "Completed Indexes", status["completedIndexes"].text("<none>"));
  write_template(to, spec["template"]);
}

void describe_cron_job(page& to, session&, const item& what) {
  const auto spec = what["spec"], job = spec["jobTemplate.spec"];
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "Schedule", spec["schedule"]);
  to.field(0, "Concurrency Policy", spec["concurrencyPolicy"]);
  to.field(0, "Suspend", spec["suspend"].truth() ? "True" : "False");
  to.field(0, "Successful Job History Limit", spec["successfulJobsHistoryLimit"].text("<unset>"));
  to.field(0, "Failed Job History Limit", spec["failedJobsHistoryLimit"].text("<unset>"));
  to.field(0, "Starting Deadline Seconds",
           spec["startingDeadlineSeconds"] ? spec["startingDeadlineSeconds"].text() + "s" : "<unset>");
  to.field(0, "Selector", selector_or(job["selector"], "<unset>"));
  to.field(0, "Parallelism", job["parallelism"].text("<unset>"));
  to.field(0, "Completions", job["completions"].text("<unset>"));
  if (job["activeDeadlineSeconds"]) to.line(0, "Active Deadline Seconds:\t{}s", job["activeDeadlineSeconds"]);
  write_template(to, job["template"]);
  to.field(0, "Last Schedule Time",
           what["status.lastScheduleTime"] ? long_time(what["status.lastScheduleTime"]) : "<unset>");
  to.field(0, "Active Jobs", or_else(join(texts_at(what["status.active"], "name"), ", "), "<none>"));
}

void describe_autoscaler(page& to, session&, const item& what) {
  const auto spec = what["spec"], status = what["status"];
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "CreationTimestamp", long_time(what["metadata.creationTimestamp"]));
  to.line(0, "Reference:\t{}/{}", spec["scaleTargetRef.kind"], spec["scaleTargetRef.name"]);
  to.field(0, "Metrics", "( current / target )");
  for (std::size_t i = 0; i < spec["metrics"].size(); ++i)
    write_metric(to, spec["metrics"].item(i), status["currentMetrics"].item(i));
  to.field(0, "Min replicas", spec["minReplicas"].text("<unset>"));
  to.field(0, "Max replicas", spec["maxReplicas"]);
  if (spec["behavior"]) to.line(0, "Behavior:");
  for (const std::string direction : {"Up", "Down"}) {
    const auto rules = spec["behavior.scale" + direction];
    if (rules) to.line(1, "Scale {}:", direction);
    if (rules["stabilizationWindowSeconds"])
      to.line(2, "Stabilization Window: {} seconds", rules["stabilizationWindowSeconds"]);
    if (rules["policies"].size() != 0)
      to.line(2, "Select Policy: {}\n    Policies:", rules["selectPolicy"].text("Max"));
    for (const auto each : rules["policies"].items())
      to.line(3, "- Type: {}\tValue: {}\tPeriod: {} seconds", each["type"], each["value"], each["periodSeconds"]);
  }
  to.line(0, "{} pods:\t{} current / {} desired", spec["scaleTargetRef.kind"], status["currentReplicas"].number(),
          status["desiredReplicas"].number());
  write_conditions(to, status["conditions"], true);
}

void describe_budget(page& to, session&, const item& what) {
  to.names(what.object);
  to.optional(0, "Min available", what["spec.minAvailable"]);
  to.optional(0, "Max unavailable", what["spec.maxUnavailable"]);
  to.field(0, "Selector", selector_or(what["spec.selector"], "<unset>"));
  to.line(0, "Status:");
  for (const auto& [title, member] : {std::pair("Allowed disruptions", "disruptionsAllowed"),
                                      {"Current", "currentHealthy"},
                                      {"Desired", "desiredHealthy"},
                                      {"Total", "expectedPods"}})
    to.field(2, title, what["status"][member].text("0"));
}

} // namespace troupe::tools::kubectl
