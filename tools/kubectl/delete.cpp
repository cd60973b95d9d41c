#include "tools/kubectl/verbs.hpp"
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

std::int64_t grace_period(const session& s) {
  const auto seconds = s.flags.integer("grace-period", -1);
  if (s.flags.on("now")) return 1;
  if (s.command == "delete" && s.flags.on("force")) return std::max<std::int64_t>(seconds, 0);
  return seconds == 0 && !s.flags.on("force") ? 1 : seconds;
}

void check_delete_flags(session& s) {
  if (!contains({"", "name"}, s.flags.text("output")))
    fail("unexpected -o output mode: {}. We only support '-o name'", s.flags.text("output"));
  for (const auto* other : {"selector", "field-selector"})
    if (s.flags.on("all") && s.flags.given(other)) fail("cannot set --all and --{} at the same time", other);
  if (s.flags.on("now") && s.flags.given("grace-period")) fail("--now and --grace-period cannot be specified together");
  if (s.flags.on("force") && grace_period(s) > 0)
    fail("--force and --grace-period greater than 0 cannot be specified together");
  if (s.flags.on("force"))
    write_err("Warning: Immediate deletion does not wait for confirmation that the running resource has been "
              "terminated. The resource may continue to run on the cluster indefinitely.\n");
}

bool confirm_deletion(const std::vector<item>& items) {
  say("You are about to delete the following {} resource(s):\n", items.size());
  for (const auto& each : items)
    say("{}\n", each.title());
  write_out("Do you want to continue? (y/N): ");
  std::string line;
  for (char next = 0; ::read(STDIN_FILENO, &next, 1) == 1 && next != '\n';)
    line += next;
  return lower(trim(line)) == "y";
}

/// The file of --filename is the request body: DeleteOptions, which can ask for a dry run or keep the dependents.
void delete_raw(session& s) {
  if (s.flags.on("interactive")) fail("--interactive can not be used with --raw");
  if (s.dry() != dry_run::none || !s.flags.operands.empty()) fail("--raw cannot be used with --dry-run or arguments");
  const auto files = s.flags.all("filename");
  if (files.size() > 1 || s.flags.given("kustomize")) fail("--raw can only use a single local file or stdin");
  const auto body = files.empty() ? "" : files[0] == "-" ? read_all(STDIN_FILENO) : read_file(files[0]);
  write_out(s.server().call({"DELETE", s.flags.text("raw"), body}));
}

void run_delete(session& s) {
  check_delete_flags(s);
  if (s.flags.given("raw")) return delete_raw(s);
  const bool selects = s.flags.on("all") || s.flags.given("selector") || s.flags.given("field-selector");
  const bool lenient = s.flags.on("ignore-not-found", selects);
  const auto items =
      selects && !s.flags.given("filename") ? live_items(s, s.flags.operands) : named_items(s, s.flags.operands);
  if (items.empty() && s.failures.empty()) write_out("No resources found\n");
  if (!items.empty() && s.flags.on("interactive") && !confirm_deletion(items))
    return write_out("deletion is cancelled\n");
  std::vector<const item*> ending;
  bool warned = !s.flags.given("namespace");
  for (const auto& each : items)
    s.attempt([&] {
      if (!each.type.namespaced && !std::exchange(warned, true))
        write_err("Warning: deleting cluster-scoped resources, not scoped to the provided namespace\n");
      try {
        if (!s.offline() && !delete_item(s, each)) ending.push_back(&each);
        tell_deleted(s, each);
      } catch (const failure& why) {
        if (!lenient || !why.not_found()) throw why.during("deleting", each.source);
      }
    });
  if (!s.failures.empty() || !s.flags.on("wait", true) || s.dry() != dry_run::none) return;
  const auto until = in(s.flags.duration("timeout"));
  for (const auto* each : ending)
    s.attempt([&] { await_deletion(s, *each, until); });
}

} // namespace

bool delete_item(session& s, const item& what) {
  static const std::map<std::string, const char*> policies{{"background", "Background"},
                                                           {"true", "Background"},
                                                           {"foreground", "Foreground"},
                                                           {"orphan", "Orphan"},
                                                           {"false", "Orphan"}};
  const auto cascade = s.flags.text("cascade", "background");
  if (!policies.contains(cascade))
    fail(R"(invalid cascade value ({}). Must be "background", "foreground", or "orphan")", cascade);
  json::value options = json::object{{"propagationPolicy", policies.at(cascade)}};
  if (grace_period(s) >= 0) place(options, "gracePeriodSeconds") = grace_period(s);
  if (s.dry() == dry_run::server) array_place(options, "dryRun").emplace_back("All");
  const auto answer = s.server().send("DELETE", what.path(), options);
  return !view(answer)["metadata.deletionTimestamp"];
}

void await_deletion(session& s, const item& what, deadline until) {
  try {
    const auto ended = [](view object) { return !object["metadata.deletionTimestamp"]; }; // Or another has its name.
    if (!wait_until(s, what, until, ended))
      fail("timed out waiting for the condition on {}/{}", what.type.plural, what.name);
  } catch (const failure& why) {
    if (why.code != 403 && why.code != 405) throw; // Who may delete need not be allowed to watch.
  }
}

void tell_deleted(session& s, const item& what) {
  if (s.flags.text("output") == "name")
    say("{}\n", what.title());
  else if (s.flags.text("output").empty())
    say("{} {} {}deleted{}{}\n", what.type.kind_name(), quote(what.name), grace_period(s) == 0 ? "force " : "",
        what.type.namespaced ? " from " + what.ns + " namespace" : "", dry_run_note(s));
}

void add_delete(commands& to) {
  to.push_back({"delete", "TYPE [NAME...] | TYPE/NAME...",
                "Delete objects. --force does not wait for the node to confirm that pods have stopped",
                "pod web-1\n-f web.yaml\npods -l app=web -o name\ndeploy web --cascade=orphan",
                "@files @removal all all-namespaces dry-run field-selector force ignore-not-found interactive now "
                "output#plain raw selector wait",
                run_delete});
}

} // namespace troupe::tools::kubectl
