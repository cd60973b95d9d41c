#include "policies/api/cli/three_way.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

constexpr std::string_view client_side_manager = "kubectl-client-side-apply";

std::string applied_text(view object) { return object["metadata.annotations"].member(last_applied).text(); }

/// Gives the annotation a manager of its own. Otherwise the migration from client-side apply would remove it, and a
/// later client-side apply could not remove fields.
void keep_last_applied(session& s, item& what) {
  if (s.flags.text("field-manager", "kubectl") != "kubectl" || applied_text(what.object).empty()) return;
  for (const auto each : what["metadata.managedFields"].items())
    if (each["operation"] == "Apply" &&
        each["fieldsV1.f:metadata.f:annotations"].member("f:" + std::string(last_applied)))
      return;
  json::value patch = json::object{{"apiVersion", what.type.api_version()}, {"kind", what.type.kind}};
  place(patch, "metadata.name") = what.name;
  object_place(patch, "metadata.annotations")[last_applied] = applied_text(what.object);
  what.object = s.server().ask({"PATCH", with_query(what.path(), "fieldManager", "kubectl-last-applied"),
                                go_json(patch), "application/apply-patch+yaml"});
}

void apply_on_server(session& s, item& what, int attempts = 5) {
  const auto path = with_query(s.write_path(what.path(s.flags.text("subresource")), "kubectl", true), "force",
                               s.flags.on("force-conflicts") ? "true" : "false");
  const api_request request{"PATCH", path, go_json(what.object), "application/apply-patch+yaml"};
  try {
    what.object = s.server().ask(request);
  } catch (const failure& why) {
    if (why.code != 409) throw;
    fail("{}\nOther managers own these fields. Take ownership with --force-conflicts, remove the fields from the "
         "manifest, or set them to their current values.",
         why.message);
  }
  if (s.dry() != dry_run::none) return;
  try {
    keep_last_applied(s, what);
  } catch (const failure& why) {
    return remark("Warning: failed to keep the {} annotation: {}\n", last_applied, why.message);
  }
  const auto fields = inherited_fields(what.object, s.flags.text("field-manager", "kubectl"));
  if (fields.is_null()) return;
  json::array patch;
  patch.push_back(json::object{{"op", "replace"}, {"path", "/metadata/managedFields"}, {"value", fields}});
  patch.push_back(json::object{
      {"op", "replace"}, {"path", "/metadata/resourceVersion"}, {"value", what["metadata.resourceVersion"].text()}});
  try {
    s.server().call({"PATCH", what.path(), go_json(patch), "application/json-patch+json"});
  } catch (const failure& why) {
    if (why.code != 409 || attempts == 1)
      return remark("Warning: failed to migrate the fields of an earlier client-side apply: {}\n", why.message);
    what.object = parse_json(request.body);
    return apply_on_server(s, what, attempts - 1);
  }
  what.object = s.server().ask(request); // Removes those that the manifest no longer has.
}

void create_applied(session& s, item& what, const json::value& modified) {
  // In an update, null removes a key. On creation the server would read it as a zero value, such as a quota of 0.
  auto object = without_null_members(modified);
  if (!s.offline()) erase(object, "metadata.resourceVersion");
  try {
    what.object =
        s.offline() ? object
                    : s.server().send("POST", s.write_path(what.type.path(what.ns), client_side_manager, true), object);
  } catch (const failure& why) {
    throw why.during("creating", what.source);
  }
}

/// False if there was nothing to change.
bool patch_applied(session& s, item& what, const json::value& modified) {
  constexpr int conflicts_max = 5;
  for (int conflicts = 0;; ++conflicts) {
    const auto noted = applied_text(what.object);
    const auto original = noted.empty() ? json::value() : parse_json(noted);
    const auto patch = three_way_patch(original, modified, what.object);
    if (patch.empty()) return false;
    if (!s.flags.on("overwrite", true))
      if (const auto field = overwritten_field(original, modified, what.object); !field.empty())
        fail("{}: {} has changed since the last apply, and --overwrite is false", what.title(), field);
    if (s.offline()) {
      what.object = patched(what.object, patch.body, patch.strategic ? "strategic" : "merge");
      return true;
    }
    try {
      what.object = s.server().ask(
          {"PATCH", s.write_path(what.path(), client_side_manager, true), go_json(patch.body), patch.content_type()});
      return true;
    } catch (const failure& why) {
      if (why.code == 409 && conflicts < conflicts_max) {
        what.object = s.server().get(what.path());
        continue;
      }
      if (!s.flags.on("force") || (why.code != 409 && why.code != 422)) throw why.during("patching", what.source);
    }
    const auto before = what.object;
    if (!delete_item(s, what)) await_deletion(s, what, in(s.flags.duration("timeout")));
    try {
      create_applied(s, what, modified);
      return true;
    } catch (const failure&) { // The manifest itself is wrong: the object must not be lost for that.
      create_applied(s, what, before);
      throw;
    }
  }
}

/// Returns the objects that an earlier apply created and that are not among `applied`.
std::vector<item> items_to_prune(session& s, const std::vector<item>& applied, bool cluster_scoped) {
  std::vector<item> out;
  auto kinds = s.flags.all("prune-allowlist");
  if (kinds.empty())
    kinds = split(
        "core/v1/ConfigMap core/v1/Endpoints core/v1/PersistentVolumeClaim core/v1/Pod "
        "core/v1/ReplicationController core/v1/Secret core/v1/Service batch/v1/Job batch/v1/CronJob "
        "networking.k8s.io/v1/Ingress apps/v1/DaemonSet apps/v1/Deployment apps/v1/ReplicaSet apps/v1/StatefulSet" +
            std::string(cluster_scoped ? " core/v1/Namespace core/v1/PersistentVolume" : ""),
        ' ');
  std::set<std::string> kept, namespaces;
  for (const auto& each : applied) {
    kept.insert(each.ns + "/" + each.title());
    if (!each.ns.empty()) namespaces.insert(each.ns);
  }
  for (const auto& kind : kinds) {
    const auto parts = split(kind, '/');
    const auto type =
        parts.size() != 3 ? std::nullopt : s.type_of((parts[0] == "core" ? "" : parts[0] + "/") + parts[1], parts[2]);
    if (!type)
      fail("invalid GroupVersionKind: {}, please follow <group/version/kind> of a type that the server has", kind);
    for (const auto& ns : type->namespaced ? namespaces : std::set<std::string>{""})
      for (auto& each : select_items(s, *type, ns, s.flags.text("selector")))
        if (!applied_text(each.object).empty() && !kept.contains(each.ns + "/" + each.title()))
          out.push_back(std::move(each));
  }
  return out;
}

void prune(session& s, const std::vector<item>& applied, printer& out) {
  std::vector<item> terminating;
  for (auto& each : items_to_prune(s, applied, !s.flags.given("namespace"))) {
    const bool gone = s.offline() || delete_item(s, each);
    out.print(each.object, "pruned");
    if (!gone && s.flags.on("wait") && s.dry() == dry_run::none) terminating.push_back(std::move(each));
  }
  const auto until = in(s.flags.duration("timeout"));
  for (const auto& each : terminating)
    await_deletion(s, each, until);
}

void check_apply_flags(session& s) {
  const bool server_side = s.flags.on("server-side");
  if (!s.flags.given("filename")) fail("must specify one of -f and -k");
  if (s.flags.on("force-conflicts") && !server_side) fail("--force-conflicts only works with --server-side");
  if (s.flags.given("subresource") && !server_side) fail("--subresource can only be specified for --server-side");
  if (server_side && s.offline())
    fail("--dry-run=client doesn't work with --server-side (did you mean --dry-run=server instead?)");
  if (server_side && s.flags.on("force")) fail("--force cannot be used with --server-side");
  if (s.flags.on("force") && s.dry() == dry_run::server) fail("--dry-run=server cannot be used with --force");
  if (s.flags.on("all") && s.flags.given("selector")) fail("cannot set --all and --selector at the same time");
  if (s.command != "apply" || !s.flags.on("prune")) return;
  if (s.flags.on("force")) fail("--force cannot be used with --prune");
  if (!s.flags.on("all") && s.flags.text("selector").empty())
    fail("all resources selected for prune without explicitly passing --all. To prune all resources, pass the --all "
         "flag. If you did not mean to prune all resources, specify a label selector");
  if (server_side) fail("--prune is in alpha and doesn't currently work on objects created by server-side apply");
}

void run_apply(session& s) {
  check_apply_flags(s);
  printer out(s);
  auto items = file_items(s);
  if (items.empty() && s.failures.empty()) fail("no objects passed to apply");
  json::array results;
  for (auto& each : items)
    s.attempt([&] {
      const auto done = apply_item(s, each);
      if (out.shows_objects())
        results.push_back(each.object);
      else
        out.print(each.object, done);
    });
  if (!s.failures.empty()) return;
  if (results.size() == 1)
    out.print(results[0]);
  else if (!results.empty())
    out.print(list_of(std::move(results), false));
  if (s.flags.on("prune")) prune(s, items, out);
}

void view_last_applied(session& s) {
  const auto format = s.flags.text("output", "yaml");
  if (format != "yaml" && format != "json")
    s.misuse("Unexpected -o output mode: " + format + ", the flag 'output' must be one of yaml|json");
  for (const auto& each : live_items(s, s.flags.operands)) {
    const auto text = applied_text(each.object);
    if (text.empty()) fail("no last-applied-configuration annotation found on resource: {}", each.name);
    write_out(format == "yaml" ? go_yaml(parse_json(text)) : go_json(parse_json(text), {.indent = 2}) + "\n\n");
  }
}

void set_last_applied(session& s) {
  printer out(s);
  if (!s.flags.given("filename")) fail("must specify one of -f and -k");
  for (auto& each : file_items(s)) {
    const auto text = applied_text(with_last_applied(each.object));
    each.object = s.server().get(each.path());
    if (applied_text(each.object).empty() && !s.flags.on("create-annotation"))
      fail("no last-applied-configuration annotation found on resource: {}, to create the annotation, run the command "
           "with --create-annotation",
           each.name);
    auto wanted = each.object;
    object_place(wanted, "metadata.annotations")[last_applied] = text;
    if (send_change(s, each, wanted, client_side_manager))
      out.print(each.object, "configured");
    else
      say("set-last-applied {}: no changes required.\n", each.name);
  }
}

/// What is the same in both is hidden, and what differs is only said to.
void mask_secret(json::value& before, json::value& after) {
  const auto old_data = view(before)["data"].value(), new_data = view(after)["data"].value();
  const auto mask = [](json::value& secret, view own, view other, const char* changed) {
    for (const auto& [key, value] : own.members())
      object_place(secret, "data")[key] =
          other.member(key) && other.member(key).value() != value.value() ? changed : "***";
    if (!applied_text(secret).empty()) object_place(secret, "metadata.annotations")[last_applied] = "***";
  };
  mask(before, old_data, new_data, "*** (before)");
  mask(after, new_data, old_data, "*** (after)");
}

int differences(session& s) {
  check_apply_flags(s);
  s.flags.set("dry-run", "server");
  const scratch_folder live_folder("LIVE-"), merged_folder("MERGED-");
  const auto write_versions = [&](item& each, json::value live) {
    if (each.type.kind == "Secret" && each.type.group.empty() && !s.flags.on("show-secrets"))
      mask_secret(live, each.object);
    const auto name =
        fmt::format("/{}.{}.{}.{}", replace_all(each.type.api_version(), "/", "."), each.type.kind, each.ns, each.name);
    for (const auto& [folder, object] : {std::pair(&live_folder, &live), std::pair(&merged_folder, &each.object)}) {
      if (!s.flags.on("show-managed-fields")) erase(*object, "metadata.managedFields");
      write_file(folder->path + name, object->is_null() ? "" : go_yaml(*object));
    }
  };
  auto items = file_items(s);
  for (auto& each : items) {
    auto live = s.server().find(each.path());
    apply_item(s, each);
    write_versions(each, std::move(live));
  }
  if (!s.failures.empty()) return 2;
  if (s.flags.on("prune"))
    for (auto& each : items_to_prune(s, items, !s.flags.given("namespace")))
      write_versions(each, std::exchange(each.object, nullptr));
  auto line = split(environment("KUBECTL_EXTERNAL_DIFF"), ' ');
  if (line.empty()) line = split("diff -u -N", ' ');
  line.insert(line.end(), {live_folder.path, merged_folder.path});
  return run_program(line);
}

void run_diff(session& s) {
  try {
    if (const int code = differences(s); code != 0) throw failure::verbatim("", code);
  } catch (failure& why) {
    if (!why.message.empty()) why.exit_status = 2; // 1 says that there are differences.
    throw;
  }
}

} // namespace

std::string apply_item(session& s, item& what) {
  if (what.name.empty() && what["metadata.generateName"])
    fail("from {}: cannot use generate name with apply", what["metadata.generateName"]);
  record_command(s, what.object);
  if (s.flags.on("server-side")) {
    apply_on_server(s, what);
    return "serverside-applied";
  }
  auto live = s.server().find(what.path());
  const bool comparing = s.command == "diff"; // The annotation stays out of the difference.
  auto modified = comparing ? what.object : with_last_applied(what.object);
  if (comparing && !applied_text(live).empty())
    object_place(modified, "metadata.annotations")[last_applied] = applied_text(live);
  if (live.is_null()) {
    create_applied(s, what, modified);
    return "created";
  }
  if (applied_text(live).empty() && !comparing)
    remark(
        "Warning: resource {}/{} is missing the {} annotation which is required by kubectl apply. kubectl apply should "
        "only be used on resources created declaratively by either kubectl create --save-config or kubectl apply. The "
        "missing annotation will be patched automatically.\n",
        what.type.plural, what.name, last_applied);
  what.object = std::move(live);
  const bool changed = patch_applied(s, what, modified);
  if (what["metadata.deletionTimestamp"])
    remark("Warning: Detected changes to resource {} which is currently being deleted.\n", what.name);
  return changed ? "configured" : "unchanged";
}

void add_apply(commands& to) {
  to.push_back({"apply", "",
                "Create or update objects from manifests. --force recreates objects that cannot be updated",
                "-f web.yaml\n-f manifests/ -R --prune -l app=shop\n--server-side -f web.yaml",
                "@write @files @removal all force force-conflicts overwrite#apply prune prune-allowlist record "
                "selector server-side subresource validate wait#prune",
                run_apply});
  to.push_back({"apply view-last-applied", "TYPE [NAME...] | TYPE/NAME...", "Show the last applied configuration",
                "deploy/web\ndeploy/web -o json", "@files all selector output#plain", view_last_applied});
  to.push_back({"apply set-last-applied", "", "Set the last applied configuration to the content of manifests",
                "-f web.yaml --create-annotation", "@print @files create-annotation dry-run", set_last_applied});
  to.push_back({"diff", "",
                "Show what apply would change. The exit status is 1 if there are differences and 2 on errors",
                "-f web.yaml",
                "@files field-manager force-conflicts prune prune-allowlist selector server-side show-managed-fields "
                "show-secrets",
                run_diff});
}

} // namespace troupe::tools::kubectl
