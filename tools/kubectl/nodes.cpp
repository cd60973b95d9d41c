#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <thread>

// `cordon`, `uncordon`, `drain` and `taint`.
namespace troupe::tools::kubectl {

namespace {

std::vector<item> nodes_named(session& s) {
  auto names = s.flags.operands;
  if (names.empty() && !s.flags.given("selector")) s.misuse("USAGE: " + s.command + " NODE [flags]");
  if (!names.empty() && s.flags.given("selector"))
    s.misuse("error: cannot specify both a node name and a --selector option");
  if (names.empty() && s.flags.text("selector").empty())
    fail("You must provide one or more resources by name or label");
  if (names.empty() || !has(names[0], "/")) names.insert(names.begin(), "nodes");
  auto out = live_items(s, names);
  for (const auto& each : out)
    if (each.type.kind != "Node") fail("{} is not a node", each.title());
  return s.failures.empty() ? out : std::vector<item>();
}

void patch_node(session& s, item& node, const json::value& patch, std::string_view manager) {
  if (!s.offline())
    node.object =
        s.server().ask({"PATCH", s.write_path(node.path(), manager), go_json(patch), "application/merge-patch+json"});
}

std::vector<item> cordon(session& s, bool closed) {
  auto nodes = nodes_named(s);
  for (auto& node : nodes) {
    const bool already = node["spec.unschedulable"].truth() == closed;
    json::value patch;
    place(patch, "spec.unschedulable") = closed ? json::value(true) : json::value();
    if (!already) patch_node(s, node, patch, "");
    say("{} {}{}cordoned{}\n", node.title(), already ? "already " : "", closed ? "" : "un", dry_run_note(s));
  }
  return nodes;
}

using pods_by_reason = std::map<std::string, words>;

/// A pod on an unreachable node never finishes terminating, so --skip-wait-for-delete-timeout gives up on it.
bool deletion_overdue(const session& s, view pod) {
  const std::chrono::seconds limit(s.flags.integer("skip-wait-for-delete-timeout", 0));
  const auto due = api::parse_time(pod["metadata.deletionTimestamp"].text());
  return limit > 0s && due && now() - *due > limit;
}

/// Returns false after a timeout.
bool await_eviction(session& s, const item& pod, deadline until) {
  const auto done = [&](view object) {
    return object["metadata.uid"] != pod["metadata.uid"].text() || deletion_overdue(s, object);
  };
  if (!s.flags.given("skip-wait-for-delete-timeout")) return wait_until(s, pod, until, done);
  while (!wait_until(s, pod, std::min(until, in(1s)), done)) // No event announces that a deletion is overdue.
    if (std::chrono::steady_clock::now() >= until) return false;
  return true;
}

/// The pods of a node that have to go. What stands against that, and what is only worth a word, is noted by reason.
std::vector<item> pods_to_evict(session& s, const item& node, pods_by_reason& obstacles, pods_by_reason& warnings) {
  std::vector<item> out;
  for (auto& pod :
       select_items(s, builtin("v1", "Pod"), "", s.flags.text("pod-selector"), "spec.nodeName=" + node.name)) {
    if (deletion_overdue(s, pod.object)) continue;
    const auto owner = pod["metadata.ownerReferences"].item_with("controller", "true");
    const bool finished = pod["status.phase"] == "Succeeded" || pod["status.phase"] == "Failed";
    const auto volumes = pod["spec.volumes"].items();
    const auto allowed = [&](const char* by, const std::string& warning, const std::string& obstacle) {
      (s.flags.on(by) ? warnings[warning]
                      : obstacles[fmt::format("{} (use --{} to {})", obstacle, by,
                                              owner["kind"] == "DaemonSet" ? "ignore" : "override")])
          .push_back(pod.ns + "/" + pod.name);
      return s.flags.on(by);
    };
    if (!finished && owner["kind"] == "DaemonSet") {
      allowed("ignore-daemonsets", "ignoring DaemonSet-managed Pods", "DaemonSet-managed Pods");
      continue;
    }
    if (pod["metadata.annotations"].member("kubernetes.io/config.mirror")) continue;
    if (!finished &&
        std::any_of(volumes.begin(), volumes.end(), [](view each) { return static_cast<bool>(each["emptyDir"]); }) &&
        !allowed("delete-emptydir-data", "deleting Pods with local storage", "Pods with local storage"))
      continue;
    if (!finished && !owner &&
        !allowed("force", "deleting Pods that declare no controller", "cannot delete Pods that declare no controller"))
      continue;
    out.push_back(std::move(pod));
  }
  return out;
}

/// False if a budget does not let it go now.
bool evict(session& s, const item& pod) {
  json::value eviction = json::object{{"apiVersion", "policy/v1"}, {"kind", "Eviction"}};
  place(eviction, "metadata") = json::object{{"name", pod.name}, {"namespace", pod.ns}};
  if (s.flags.integer("grace-period", -1) >= 0)
    place(eviction, "deleteOptions.gracePeriodSeconds") = s.flags.integer("grace-period", 0);
  if (s.dry() == dry_run::server) array_place(eviction, "deleteOptions.dryRun").emplace_back("All");
  try {
    if (!s.flags.on("disable-eviction")) say("evicting pod {}/{}{}\n", pod.ns, pod.name, dry_run_note(s));
    if (s.offline()) return true;
    if (s.flags.on("disable-eviction"))
      delete_item(s, pod);
    else
      s.server().send("POST", pod.path("eviction"), eviction);
  } catch (const failure& why) {
    if (why.code != 429 && !why.not_found())
      fail("error when evicting pods/{} -n {}: {}", quote(pod.name), quote(pod.ns), why.message);
    if (why.code == 429)
      remark("error when evicting pods/{} -n {} (will retry after 5s): {}\n", quote(pod.name), quote(pod.ns),
             why.message);
    return why.not_found();
  }
  return true;
}

void empty_node(session& s, const std::vector<item>& pods) {
  const auto until = in(s.flags.duration("timeout"));
  for (auto staying = pods;; std::this_thread::sleep_until(std::min(until, in(5s)))) {
    if (std::chrono::steady_clock::now() >= until)
      fail("error when evicting pods/{} -n {}: global timeout reached: {}", quote(staying[0].name),
           quote(staying[0].ns), s.flags.text("timeout"));
    std::erase_if(staying, [&](const item& pod) { return evict(s, pod); });
    if (staying.empty()) break;
  }
  if (s.dry() != dry_run::none) return;
  for (const auto& pod : pods) {
    if (!await_eviction(s, pod, until))
      fail("error when waiting for pod {} to terminate: global timeout reached: {}", quote(pod.name),
           s.flags.text("timeout"));
    say("{} {}\n", pod.title(), s.flags.on("disable-eviction") ? "deleted" : "evicted");
  }
}

void run_drain(session& s) {
  words pending;
  for (const auto& node : cordon(s, true)) {
    pods_by_reason obstacles, warnings;
    const auto pods = pods_to_evict(s, node, obstacles, warnings);
    words errors, remarks;
    for (const auto& [reason, names] : obstacles)
      errors.push_back("cannot delete " + reason + ": " + join(names, ", "));
    for (const auto& [reason, names] : warnings)
      remarks.push_back(reason + ": " + join(names, ", "));
    try {
      if (errors.empty() && !remarks.empty()) remark("Warning: {}\n", join(remarks, "; "));
      if (errors.empty()) empty_node(s, pods);
    } catch (const failure& why) {
      errors.push_back(why.message);
    }
    if (errors.empty()) {
      say("{} drained{}\n", node.title(), dry_run_note(s));
      continue;
    }
    remark("error: unable to drain node {} due to error: {}, continuing command...\n", quote(node.name),
           errors.size() == 1 ? errors[0] : "[" + join(errors, ", ") + "]");
    pending.push_back(" " + node.name + "\n");
    s.failures.push_back(failure::verbatim(join(errors, "\n")));
  }
  if (!pending.empty()) remark("There are pending nodes to be drained:\n{}", join(pending, ""));
}

/// Carries out "key=value:Effect" or "key[:Effect]-", and says which it was.
std::string change_taints(session& s, const item& node, json::array& taints, const std::string& word) {
  const bool removes = word.ends_with('-');
  const auto [pair, effect] = cut(word.substr(0, word.size() - (removes ? 1 : 0)), ":");
  const auto [key, value] = cut(pair, "=");
  if (key.empty() || (effect.empty() && !removes)) s.misuse("invalid taint spec: " + word);
  if (!contains({"", "NoSchedule", "PreferNoSchedule", "NoExecute"}, effect))
    s.misuse("invalid taint effect: " + effect + ", unsupported taint effect");
  json::array others;
  for (const view each : taints)
    if (each["key"] != key || (!effect.empty() && each["effect"] != effect)) others.push_back(each.value());
  const bool had = others.size() != taints.size();
  if (removes && !had) fail("taint {} not found", quote(word.substr(0, word.size() - 1)));
  if (!removes && had && !s.flags.on("overwrite"))
    fail("node {} already has {} taint(s) with same effect(s) and --overwrite is false", node.name, key);
  taints = std::move(others);
  if (removes) return "untainted";
  json::object taint{{"key", key}, {"effect", effect}};
  if (!value.empty()) taint["value"] = value;
  taints.insert(taints.begin(), std::move(taint));
  return s.flags.on("overwrite") ? "modified" : "tainted";
}

void run_taint(session& s) {
  printer out(s);
  words names, changes;
  for (const auto& word : s.flags.operands)
    (has(word, "=") || has(word, ":") || word.ends_with('-') ? changes : names).push_back(word);
  if (names.empty()) fail("one or more resources must be specified as <resource> <name>");
  if (changes.empty()) fail("at least one taint update is required");
  const auto taint = [&](item& node) {
    if (node.type.kind != "Node") fail("invalid resource type {}, only node types are supported", node.type.plural);
    json::value patch;
    auto& taints = array_place(node.object, "spec.taints");
    std::set<std::string> done;
    for (const auto& word : changes)
      done.insert(change_taints(s, node, taints, word));
    place(patch, "spec.taints") = taints;
    patch_node(s, node, patch, "kubectl-taint");
    out.print(node.object, done.size() == 1 ? *done.begin() : "modified");
  };
  for (auto& node : live_items(s, names))
    s.attempt([&] { taint(node); });
}

} // namespace

void add_nodes(commands& to) {
  to.push_back({"cordon", "NODE...", "Mark a node as unschedulable", "host2", "dry-run selector",
                [](session& s) { cordon(s, true); }});
  to.push_back({"uncordon", "NODE...", "Mark a node as schedulable", "host2", "dry-run selector",
                [](session& s) { cordon(s, false); }});
  to.push_back({"drain", "NODE...",
                "Cordon a node and evict its pods. --force also evicts pods that have no controller",
                "host2 --ignore-daemonsets --timeout=5m",
                "chunk-size delete-emptydir-data disable-eviction dry-run force grace-period ignore-daemonsets "
                "pod-selector selector skip-wait-for-delete-timeout timeout",
                run_drain});
  to.push_back({"taint", "nodes NAME KEY[=VALUE]:EFFECT... KEY[:EFFECT]-...", "Set or remove node taints",
                "nodes host2 gpu=yes:NoSchedule\nnodes host2 gpu-", "@write all overwrite selector", run_taint});
}

} // namespace troupe::tools::kubectl
