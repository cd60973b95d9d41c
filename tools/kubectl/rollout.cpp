#include "policies/api/cli/table_output.hpp"
#include "policies/api/cli/three_way.hpp"
#include "tools/kubectl/describe/page.hpp"
#include "tools/kubectl/same_template.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

constexpr std::string_view revision_key = "deployment.kubernetes.io/revision", cause_key = "kubernetes.io/change-cause";

struct rollout_state {
  std::string text;
  bool done = false;
};

rollout_state deployment_state(view object) {
  const auto name = quote(object["metadata.name"].text());
  const auto status = object["status"];
  const auto wanted = object["spec.replicas"].number(), updated = status["updatedReplicas"].number();
  const auto waiting = "Waiting for deployment " + name + " rollout to finish: ";
  if (status["conditions"].item_with("type", "Progressing")["reason"] == "ProgressDeadlineExceeded")
    fail("deployment {} exceeded its progress deadline", name);
  if (updated < wanted)
    return {fmt::format("{}{} out of {} new replicas have been updated...", waiting, updated, wanted)};
  if (const auto old = status["replicas"].number() - updated; old > 0)
    return {fmt::format("{}{} old replicas are pending termination...", waiting, old)};
  if (const auto available = status["availableReplicas"].number(); available < updated)
    return {fmt::format("{}{} of {} updated replicas are available...", waiting, available, updated)};
  return {"deployment " + name + " successfully rolled out", true};
}

rollout_state daemon_set_state(view object) {
  const auto name = quote(object["metadata.name"].text());
  const auto wanted = object["status.desiredNumberScheduled"].number();
  const auto waiting = "Waiting for daemon set " + name + " rollout to finish: ";
  if (const auto updated = object["status.updatedNumberScheduled"].number(); updated < wanted)
    return {fmt::format("{}{} out of {} new pods have been updated...", waiting, updated, wanted)};
  if (const auto available = object["status.numberAvailable"].number(); available < wanted)
    return {fmt::format("{}{} of {} updated pods are available...", waiting, available, wanted)};
  return {"daemon set " + name + " successfully rolled out", true};
}

rollout_state stateful_set_state(view object) {
  const auto status = object["status"], rolling = object["spec.updateStrategy.rollingUpdate"];
  const auto wanted = object["spec.replicas"].number(), updated = status["updatedReplicas"].number();
  if (const auto missing = wanted - status["readyReplicas"].number(); missing > 0)
    return {fmt::format("Waiting for {} pods to be ready...", missing)};
  if (const auto due = wanted - rolling["partition"].number(); rolling && updated < due)
    return {fmt::format("Waiting for partitioned roll out to finish: {} out of {} new pods have been updated...",
                        updated, due)};
  if (rolling) return {fmt::format("partitioned roll out complete: {} new pods have been updated...", updated), true};
  if (status["updateRevision"] != status["currentRevision"].text())
    return {fmt::format("waiting for statefulset rolling update to complete {} pods at revision {}...", updated,
                        status["updateRevision"])};
  return {fmt::format("statefulset rolling update complete {} pods at revision {}...",
                      status["currentReplicas"].number(), status["currentRevision"]),
          true};
}

void require_workload(const item& what, std::string_view viewer) {
  if (what.type.group == "apps" && contains({"Deployment", "DaemonSet", "StatefulSet"}, what.type.kind)) return;
  const auto kind = what.type.kind + (what.type.group.empty() ? "" : "." + what.type.group);
  fail("no {} has been implemented for {}", viewer, viewer == "status viewer" ? kind : quote(kind));
}

rollout_state state_of(session& s, const std::string& kind, view object) {
  if (!object) fail("object has been deleted");
  const auto running = object["metadata.annotations"].member(revision_key).text("0");
  if (kind == "Deployment" && s.flags.integer("revision", 0) > 0 && s.flags.text("revision") != running)
    fail("desired revision ({}) is different from the running revision ({})", s.flags.text("revision"), running);
  if (kind != "Deployment" && object["spec.updateStrategy.type"] != "RollingUpdate")
    fail("rollout status is only available for RollingUpdate strategy type");
  if (object["metadata.generation"].number() > object["status.observedGeneration"].number())
    return {"Waiting for " + (kind == "DaemonSet" ? "daemon set" : lower(kind)) + " spec update to be observed..."};
  return kind == "Deployment"  ? deployment_state(object)
         : kind == "DaemonSet" ? daemon_set_state(object)
                               : stateful_set_state(object);
}

std::vector<item> workloads(session& s) {
  if (s.flags.operands.empty() && !s.flags.given("filename")) fail("required resource not specified");
  auto out = live_items(s, s.flags.operands, true);
  if (out.empty() && s.failures.empty()) tell_nothing_found(s.ns());
  return out;
}

void rollout_status(session& s) {
  const auto follow = [&](const item& each) {
    const auto until = in(s.flags.duration("timeout"));
    require_workload(each, "status viewer");
    std::string told;
    const auto tell = [&](view object) {
      const auto state = state_of(s, each.type.kind, object);
      if (std::exchange(told, state.text) != state.text) say("{}\n", state.text);
      return state.done || !s.flags.on("watch", true);
    };
    if (!tell(each.object) && !wait_until(s, each, until, tell)) fail("timed out waiting for the condition");
  };
  for (const auto& each : workloads(s))
    s.attempt([&] { follow(each); });
}

/// The ReplicaSets or ControllerRevisions of a workload by their numbers.
std::map<std::int64_t, item> revisions_of(session& s, const item& workload) {
  const bool sets = workload.type.kind == "Deployment";
  std::map<std::int64_t, item> out;
  for (auto& each : owned_items(s, workload, builtin("apps/v1", sets ? "ReplicaSet" : "ControllerRevision")))
    if (const auto number =
            parse_integer((sets ? each["metadata.annotations"].member(revision_key) : each["revision"]).text()))
      out[*number] = std::move(each);
  return out;
}

json::value template_of(const item& revision) {
  auto out = revision[revision.type.kind == "ReplicaSet" ? "spec.template" : "data.spec.template"].value();
  erase(out, "$patch");
  return out;
}

void rollout_history(session& s) {
  printer out(s);
  const auto wanted = s.flags.integer("revision", 0);
  for (const auto& each : workloads(s)) {
    require_workload(each, "history viewer");
    const auto revisions = revisions_of(s, each);
    if (wanted > 0 && !revisions.contains(wanted)) fail("unable to find the specified revision");
    const auto cause = [](const item& revision) { return revision["metadata.annotations"].member(cause_key); };
    if (out.shows_objects() && !s.flags.given("output")) { // As in kubectl, --template alone prints the workload.
      out.print(each.object);
    } else if (!out.format().empty()) {
      for (const auto& [number, revision] : revisions)
        if (wanted == 0 || wanted == number) out.print(revision.object);
    } else if (wanted > 0) {
      auto pod = template_of(revisions.at(wanted));
      if (const auto why = cause(revisions.at(wanted)); why && each.type.kind == "Deployment")
        object_place(pod, "metadata.annotations")[cause_key] = why.value();
      say("{} with revision #{}\n{}\n", each.title(), wanted, describe_template(pod));
    } else {
      std::string lines = "REVISION\tCHANGE-CAUSE\n";
      for (const auto& [number, revision] : revisions)
        lines += fmt::format("{}\t{}\n", number, printable(cause(revision).text("<none>")));
      say("{} \n{}\n", each.title(), revisions.empty() ? "No rollout history found." : aligned_description(lines));
    }
  }
}

std::string roll_back(session& s, item& workload) {
  const bool deployment = workload.type.kind == "Deployment";
  const auto revisions = revisions_of(s, workload);
  auto number = s.flags.integer("to-revision", 0);
  if (number == 0 && revisions.size() < 2)
    throw failure(deployment ? "no rollout history found for deployment " + quote(workload.name)
                             : "no last revision to roll back to");
  if (number == 0) number = std::next(revisions.rbegin())->first;
  if (!revisions.contains(number)) fail("unable to find specified revision {} in history", number);
  auto pod = template_of(revisions.at(number));
  if (s.offline()) return (deployment ? "" : "will roll back to ") + describe_template(pod);
  if (workload["spec.paused"].truth())
    fail("you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try again");
  if (deployment) erase(pod, "metadata.labels.pod-template-hash");
  if (same_template(pod, workload["spec.template"].value()))
    return fmt::format("skipped rollback (current template already matches revision {})", number);
  json::array patch;
  patch.push_back(json::object{{"op", "replace"}, {"path", "/spec/template"}, {"value", pod}});
  if (deployment) { // Its annotations go back as well, but for those of the controller and of apply.
    json::object annotations;
    const auto own = [](const std::string& key) {
      return key == last_applied || key.starts_with("deployment.kubernetes.io/");
    };
    for (const auto& [key, value] : workload["metadata.annotations"].members())
      if (own(key)) annotations[key] = value.value();
    for (const auto& [key, value] : revisions.at(number)["metadata.annotations"].members())
      if (!own(key)) annotations[key] = value.value();
    patch.push_back(json::object{{"op", "add"}, {"path", "/metadata/annotations"}, {"value", annotations}});
  }
  workload.object =
      s.server().ask({"PATCH", s.write_path(workload.path(), ""), go_json(patch), "application/json-patch+json"});
  return "rolled back";
}

void rollout_undo(session& s) {
  printer out(s);
  for (auto& each : workloads(s))
    s.attempt([&] {
      require_workload(each, "rollbacker");
      if (each["metadata.annotations"].member(last_applied))
        remark("Warning: resource {}/{} was previously managed with 'kubectl apply'. A rollback does not update its {} "
               "annotation. To keep later applies predictable, apply the earlier manifest instead.\n",
               each.type.plural, each.name, last_applied);
      const auto done = roll_back(s, each);
      out.print(each.object, done);
    });
}

/// `verb` is "pause", "resume" or "restart".
void steer_rollout(session& s, const std::string& verb) {
  printer out(s);
  for (auto& each : workloads(s))
    s.attempt([&] {
      const auto name = each.type.resource_name() + " " + quote(each.name);
      const bool paused = each["spec.paused"].truth(), restart = verb == "restart";
      if (!contains(restart ? words{"Deployment", "DaemonSet", "StatefulSet"} : words(1, "Deployment"), each.type.kind))
        fail("{} {}ing is not supported", name, restart ? verb : verb.substr(0, verb.size() - 1));
      if (paused && restart) fail("{} can't restart paused deployment (run rollout resume first)", name);
      if (!restart && paused == (verb == "pause")) fail("{} is {} paused", name, paused ? "already" : "not");
      auto wanted = each.object;
      if (restart)
        object_place(wanted, "spec.template.metadata.annotations")["kubectl.kubernetes.io/restartedAt"] =
            api::format_time(now());
      else if (paused)
        erase(wanted, "spec.paused");
      else
        place(wanted, "spec.paused") = true;
      if (!send_change(s, each, wanted, "kubectl-rollout"))
        fail("failed to create patch for {}: if restart has already been triggered within the past second, please wait "
             "before attempting to trigger another",
             each.name);
      out.print(each.object, restart ? "restarted" : verb + "d");
    });
}

} // namespace

void add_rollout(commands& to) {
  constexpr auto named = "TYPE NAME | TYPE/NAME", steering = "@print @files field-manager selector";
  to.push_back({"rollout", "COMMAND", "Manage the rollout of a workload", "status deploy/web\nundo deploy/web", ""});
  to.push_back({"rollout status", named, "Wait for a rollout and show its progress",
                "deploy/web --timeout=2m\nds/agent --watch=false", "@files revision selector timeout watch",
                rollout_status});
  to.push_back({"rollout history", named, "List the revisions of a workload, or show one revision",
                "deploy/web\ndeploy/web --revision=2", "@print @files revision selector", rollout_history});
  to.push_back({"rollout undo", named, "Roll back to an earlier revision", "deploy/web\nsts/db --to-revision=1",
                "@print @files dry-run selector to-revision", rollout_undo});
  to.push_back({"rollout pause", named, "Pause a rollout", "deploy/web", steering,
                [](session& s) { steer_rollout(s, "pause"); }});
  to.push_back({"rollout resume", named, "Resume a paused rollout", "deploy/web", steering,
                [](session& s) { steer_rollout(s, "resume"); }});
  to.push_back({"rollout restart", named, "Restart the pods of a workload", "deploy/web", steering,
                [](session& s) { steer_rollout(s, "restart"); }});
}

} // namespace troupe::tools::kubectl
