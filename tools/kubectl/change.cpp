#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/three_way.hpp"
#include "policies/api/quantity.hpp"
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

/// For commands whose own request cannot carry the annotation of --record.
void send_record(session& s, item& what) {
  json::value patch;
  record_command(s, patch);
  if (patch.is_null()) return;
  what.object = s.offline() ? patched(what.object, patch, "merge")
                            : s.server().ask({"PATCH", s.write_path(what.path(), "kubectl-" + s.command),
                                              go_json(patch), "application/merge-patch+json"});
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
      const bool unchanged = before == each.object;
      send_record(s, each);
      if (out.format().empty())
        say("{} patched{}\n", title_of(each.object), unchanged ? " (no change)" : "");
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
  record_command(s, patch);
  if (changed || s.flags.on("record")) send_patch(s, what, patch, "merge");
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
  auto items = given_items(s, s.flags.operands);
  if (items.empty() && s.failures.empty()) fail("no objects passed to scale");
  if (s.flags.given("resource-version") && items.size() > 1)
    fail("cannot use --resource-version with multiple resources");
  for (auto& each : items) {
    json::value patch;
    place(patch, "spec.replicas") = replicas;
    if (!s.offline() && (expected >= 0 || s.flags.given("resource-version"))) {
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
    send_record(s, each);
    if (each["spec.replicas"] || each.type.group.empty() || each.type.group == "apps")
      place(each.object, "spec.replicas") = replicas;
    out.print(each.object, "scaled");
  }
}

/// `target` is a percentage or a quantity. A plain number is in millicores or mebibytes.
json::value resource_metric(const std::string& resource, const std::string& target) {
  json::value out = json::object{{"type", "Resource"}};
  place(out, "resource.name") = resource;
  if (target.ends_with('%')) {
    const auto percent = parse_integer(target.substr(0, target.size() - 1));
    if (!percent || *percent < 0) fail("invalid percentage value: {}", target.substr(0, target.size() - 1));
    place(out, "resource.target") = json::object{{"type", "Utilization"}, {"averageUtilization", *percent}};
    return out;
  }
  const bool plain = target.find_first_not_of("0123456789.") == std::string::npos;
  const auto amount = api::quantity::parse(target + (!plain ? "" : resource == "cpu" ? "m" : "Mi"));
  if (!amount) fail("invalid resource {} value: {}", resource, target);
  place(out, "resource.target") = json::object{{"type", "AverageValue"}, {"averageValue", amount->text()}};
  return out;
}

void run_autoscale(session& s) {
  const auto least = s.flags.integer("min", -1), most = s.flags.integer("max", -1);
  if (most < 1) fail("--max=MAXPODS is required and must be at least 1, max: {}", most);
  if (most < least) fail("--max=MAXPODS must be larger or equal to --min=MINPODS, max: {}, min: {}", most, least);
  if (s.flags.integer("cpu-percent", 0) > 0) {
    if (s.flags.given("cpu")) fail("--cpu-percent and --cpu are mutually exclusive");
    s.flags.set("cpu", s.flags.text("cpu-percent") + "%");
  }
  json::array metrics;
  for (const std::string resource : {"cpu", "memory"})
    if (!s.flags.text(resource).empty()) metrics.push_back(resource_metric(resource, s.flags.text(resource)));
  for (const auto& each : given_items(s, s.flags.operands)) {
    if (contains({"", "apps", "batch"}, each.type.group) &&
        !contains({"Deployment", "ReplicaSet", "StatefulSet", "ReplicationController"}, each.type.kind))
      fail("cannot autoscale a {}: it has no scale subresource", each.type.kind);
    s.flags.operands.assign(1, s.flags.text("name", each.name));
    auto made = new_object(s, "autoscaling/v2", "HorizontalPodAutoscaler");
    place(made, "spec.scaleTargetRef") =
        json::object{{"kind", each.type.kind}, {"name", each.name}, {"apiVersion", each.type.api_version()}};
    if (least > 0) place(made, "spec.minReplicas") = least;
    place(made, "spec.maxReplicas") = most;
    if (!metrics.empty()) place(made, "spec.metrics") = metrics;
    place(made, "status") = json::object{{"desiredReplicas", 0}, {"currentMetrics", nullptr}};
    if (!s.offline()) place(made, "metadata.namespace") = each.ns;
    s.attempt([&] { create_generated(s, made, "kubectl-autoscale"); });
  }
}

} // namespace

void add_change(commands& to) {
  constexpr auto of_maps = "@change all-namespaces field-selector list overwrite record resource-version";
  to.push_back({"patch", "TYPE NAME | TYPE/NAME", "Update fields of an object with a patch",
                "deploy web -p '{\"spec\":{\"paused\":true}}'\n"
                "cm settings --type=json -p '[{\"op\":\"remove\",\"path\":\"/data/old\"}]'\nsvc web --type=merge "
                "--patch-file=ports.yaml",
                "@write @files local patch patch-file record subresource type#patch", run_patch});
  to.push_back({"label", "TYPE NAME KEY=VALUE... KEY-...", "Set or remove labels",
                "pod web-1 tier=front\npods --all tier=back --overwrite\npod web-1 tier-", of_maps,
                [](session& s) { change_metadata(s, "label"); }});
  to.push_back({"annotate", "TYPE NAME KEY=VALUE... KEY-...", "Set or remove annotations",
                "deploy web owner='the shop team'\ndeploy web owner-", of_maps,
                [](session& s) { change_metadata(s, "annotation"); }});
  to.push_back({"scale", "TYPE NAME... | TYPE/NAME...", "Set the number of replicas of a workload",
                "deploy/web --replicas=3\nsts db --current-replicas=1 --replicas=2",
                "@print @files all current-replicas dry-run record replicas resource-version selector timeout",
                run_scale});
  to.push_back({"autoscale", "TYPE NAME | TYPE/NAME", "Create a HorizontalPodAutoscaler for a workload",
                "deploy web --min=2 --max=10 --cpu=70%",
                "@write @files cpu cpu-percent max memory min name record save-config", run_autoscale});
}

} // namespace troupe::tools::kubectl
