#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/three_way.hpp"
#include "tools/kubectl/verbs.hpp"

// Small changes of objects: patch, label, annotate, scale.
namespace troupe::tools::kubectl {

namespace {

void send_patch(session& s, item& what, const json::value& patch, const std::string& type) {
  const auto content_type = fmt::format("application/{}-patch+json", type == "strategic" ? "strategic-merge" : type);
  what.object =
      s.offline()
          ? patched(what.object, patch, type)
          : s.server().ask({"PATCH", s.write_path(what.path(s.flags.text("subresource")), "kubectl-" + s.command),
                            go_json(patch), content_type});
}

void run_patch(session& s) {
  printer out(s);
  const auto type = lower(s.flags.text("type", "strategic"));
  if (!contains({"json", "merge", "strategic"}, type))
    fail("--type must be one of [json merge strategic], not {}", quote(type));
  if (s.flags.given("patch") && s.flags.given("patch-file")) fail("cannot specify --patch and --patch-file together");
  const auto text = s.flags.given("patch-file") ? read_file(s.flags.text("patch-file")) : s.flags.text("patch");
  if (text.empty()) fail("must specify --patch or --patch-file containing the contents of the patch");
  const auto patch = read_document(text);
  for (auto& each : live_items(s, s.flags.operands))
    s.attempt([&] {
      const auto before = each.object;
      try {
        send_patch(s, each, patch, type);
      } catch (const failure& why) {
        if (why.code != 415 || type != "strategic") throw;
        fail("application/strategic-merge-patch+json is not supported by {}, Kind={}: {}", each.type.api_version(),
             each.type.kind, why.message);
      }
      if (out.format().empty())
        say("{} patched{}\n", title_of(each.object), before == each.object ? " (no change)" : "");
      else
        out.print(each.object);
    });
}

/// Changes the labels or annotations of one object and says what it has done.
std::string change_map(session& s, item& what, const std::string& noun, view changes) {
  const bool labels = noun == "label";
  const auto present = what["metadata"][noun + "s"];
  json::value patch;
  auto& different = object_place(patch, "metadata." + noun + "s");
  bool adds = false;
  for (const auto& [key, value] : changes.members()) {
    const auto old = present.member(key);
    if (labels && !value && !old) say("label {} not found.\n", quote(key));
    if (old.value() == value.value()) continue;
    if (old && value && !s.flags.on("overwrite"))
      fail("{}'{}' already has a value ({}){}",
           labels ? "" : "--overwrite is false but found the following declared annotation(s): ", key, old,
           labels ? ", and --overwrite is false" : "");
    different[key] = value.value();
    adds = adds || value;
  }
  const bool changed = !different.empty();
  if (s.flags.given("resource-version")) place(patch, "metadata.resourceVersion") = s.flags.text("resource-version");
  if (changed) send_patch(s, what, patch, "merge");
  return !labels ? "annotated" : !changed ? "not labeled" : adds ? "labeled" : "unlabeled";
}

void change_metadata(session& s, const std::string& noun) {
  printer out(s);
  words names;
  json::value changes = json::object();
  for (const auto& word : s.flags.operands) {
    const auto [key, value] = cut(word, "=");
    if (has(word, "=") && !key.empty())
      changes.get_object()[key] = value;
    else if (word.size() > 1 && word.ends_with('-'))
      changes.get_object()[word.substr(0, word.size() - 1)] = nullptr;
    else if (view(changes).size() == 0)
      names.push_back(word);
    else
      fail("all resources must be specified before {} changes: {}", noun, word);
  }
  if (names.empty() && !s.flags.given("filename"))
    fail("one or more resources must be specified as <resource> <name> or <resource>/<name>");
  if (view(changes).size() == 0 && !s.flags.on("list")) fail("at least one {} update is required", noun);
  auto items = live_items(s, names);
  if (s.flags.given("resource-version") && items.size() > 1)
    fail("--resource-version may only be used with a single resource");
  for (auto& each : items)
    s.attempt([&] {
      const auto done = change_map(s, each, noun, changes);
      if (!s.flags.on("list")) return out.print(each.object, done);
      const bool several = items.size() > 1;
      if (several) remark("Listing {}s for {}.{}/{}:\n", noun, each.type.kind, each.type.group, each.name);
      for (const auto& [key, value] : each["metadata"][noun + "s"].members())
        say("{}{}={}\n", several ? " " : "", key, value);
    });
}

void run_scale(session& s) {
  printer out(s);
  const auto replicas = s.flags.integer("replicas", -1), expected = s.flags.integer("current-replicas", -1);
  if (!s.flags.given("replicas")) fail("required flag(s) \"replicas\" not set");
  if (replicas < 0) fail("The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0");
  auto items = live_items(s, s.flags.operands);
  if (items.empty()) {
    const auto causes = std::exchange(s.failures, {});
    fail("no objects passed to scale{}", causes.empty() ? "" : " " + causes[0].message);
  }
  for (auto& each : items) {
    json::value patch;
    place(patch, "spec.replicas") = replicas;
    if (expected >= 0 || s.flags.given("resource-version")) {
      const auto scale = s.server().get(each.path("scale"));
      const auto actual = view(scale)["spec.replicas"].number();
      const auto version = view(scale)["metadata.resourceVersion"].text();
      if (expected >= 0 && expected != actual) fail("Expected replicas to be {}, was {}", expected, actual);
      if (s.flags.text("resource-version", version) != version)
        fail("Expected resource version to be {}, was {}", s.flags.text("resource-version"), version);
      place(patch, "metadata.resourceVersion") = version;
    }
    if (!s.offline())
      s.server().call({"PATCH", s.write_path(each.path("scale"), ""), go_json(patch), "application/merge-patch+json"});
    const auto limit = s.flags.duration("timeout");
    const auto scaled = [&](view object) { return object["status.replicas"].number() == replicas; };
    if (limit > 0ms && s.dry() == dry_run::none && !wait_until(s, each, in(limit), scaled))
      fail("timed out waiting for {} to be synced", quote(each.name));
    out.print(each.object, "scaled");
  }
}

void run_autoscale(session& s) {
  if (s.flags.integer("max", 0) < 1)
    fail("--max=MAXPODS is required and must be at least 1, max: {}", s.flags.integer("max", -1));
  for (const auto& each : live_items(s, s.flags.operands)) {
    s.flags.operands.assign(1, s.flags.text("name", each.name));
    auto made = new_object(s, "autoscaling/v1", "HorizontalPodAutoscaler");
    erase(made, "metadata.namespace");
    place(made, "spec.scaleTargetRef") =
        json::object{{"kind", each.type.kind}, {"name", each.name}, {"apiVersion", each.type.api_version()}};
    if (s.flags.integer("min", 0) > 0) place(made, "spec.minReplicas") = s.flags.integer("min", 0);
    place(made, "spec.maxReplicas") = s.flags.integer("max", 0);
    if (s.flags.given("cpu-percent"))
      place(made, "spec.targetCPUUtilizationPercentage") = s.flags.integer("cpu-percent", 0);
    place(made, "status") = json::object{{"currentReplicas", 0}, {"desiredReplicas", 0}};
    if (!s.offline()) place(made, "metadata.namespace") = each.ns;
    create_generated(s, made, "kubectl-autoscale");
  }
}

} // namespace

void add_change(commands& to) {
  constexpr auto of_maps = "@change all-namespaces field-selector list overwrite resource-version";
  to.push_back({"patch", "TYPE NAME | TYPE/NAME", "Update fields of an object with a patch",
                "deploy web -p '{\"spec\":{\"paused\":true}}'\n"
                "cm settings --type=json -p '[{\"op\":\"remove\",\"path\":\"/data/old\"}]'\nsvc web --type=merge "
                "--patch-file=ports.yaml",
                "@write @files local patch patch-file subresource type#patch", run_patch});
  to.push_back({"label", "TYPE NAME KEY=VALUE... KEY-...", "Set or remove labels",
                "pod web-1 tier=front\npods --all tier=back --overwrite\npod web-1 tier-", of_maps,
                [](session& s) { change_metadata(s, "label"); }});
  to.push_back({"annotate", "TYPE NAME KEY=VALUE... KEY-...", "Set or remove annotations",
                "deploy web owner='the shop team'\ndeploy web owner-", of_maps,
                [](session& s) { change_metadata(s, "annotation"); }});
  to.push_back({"scale", "TYPE NAME... | TYPE/NAME...", "Set the number of replicas of a workload",
                "deploy/web --replicas=3\nsts db --current-replicas=1 --replicas=2",
                "@print @files all current-replicas dry-run replicas resource-version selector timeout", run_scale});
  to.push_back({"autoscale", "TYPE NAME | TYPE/NAME", "Create a HorizontalPodAutoscaler for a workload",
                "deploy web --min=2 --max=10 --cpu-percent=70", "@write @files cpu-percent max min name save-config",
                run_autoscale});
}

} // namespace troupe::tools::kubectl
