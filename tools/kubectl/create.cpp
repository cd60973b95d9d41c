#include "policies/api/cli/three_way.hpp"
#include "policies/api/image_reference.hpp"
#include "tools/kubectl/verbs.hpp"
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

/// With --raw: the one file goes to that path as it is.
bool sent_raw(session& s, const std::string& method) {
  if (!s.flags.given("raw")) return false;
  const auto files = s.flags.all("filename");
  if (s.flags.on("edit")) s.misuse("--raw and --edit are mutually exclusive");
  if (files.size() != 1 || s.flags.given("kustomize")) s.misuse("--raw can only use a single local file or stdin");
  if (s.dry() != dry_run::none || s.flags.given("output")) s.misuse("--raw cannot be used with --dry-run or --output");
  write_out(
      s.server().call({method, s.flags.text("raw"), files[0] == "-" ? read_all(STDIN_FILENO) : read_file(files[0])}));
  return true;
}

void write_each(session& s, std::string_view action, std::string_view done, const std::function<void(item&)>& write) {
  printer out(s);
  if (!s.flags.given("filename")) s.misuse("must specify one of -f and -k");
  auto items = file_items(s);
  if (items.empty() && s.failures.empty()) fail("no objects passed to {}", s.command);
  const auto store = [&](item& each) {
    record_command(s, each.object);
    if (s.flags.on("save-config") || each["metadata.annotations"].member(last_applied))
      each.object = with_last_applied(std::move(each.object));
    try {
      if (!s.offline()) write(each);
    } catch (const failure& why) {
      throw why.during(action, each.source);
    }
    out.print(each.object, done);
  };
  for (auto& each : items)
    s.attempt([&] {
      if (!s.flags.on("edit")) return store(each);
      edit_objects(s, json::array(1, each.object), [&](json::value& edited) {
        const auto type = s.type_of(view(edited)["apiVersion"].text(), view(edited)["kind"].text());
        if (!type) fail("the server has no kind {} in this apiVersion", quote(view(edited)["kind"].text()));
        item changed{*type, type->namespaced ? view(edited)["metadata.namespace"].text(s.ns()) : "",
                     view(edited)["metadata.name"].text(), each.source, edited};
        store(changed);
      });
    });
}

/// The server rejects a new object with a resourceVersion, which the output of `get` has.
void create_item(session& s, item& what) {
  erase(what.object, "metadata.resourceVersion");
  what.object = s.server().send("POST", s.write_path(what.type.path(what.ns), "kubectl-create", true), what.object);
}

void run_create(session& s) {
  if (!sent_raw(s, "POST")) write_each(s, "creating", "created", [&](item& each) { create_item(s, each); });
}

void run_replace(session& s) {
  if (sent_raw(s, "PUT")) return;
  const bool force = s.flags.on("force");
  if (force && s.dry() != dry_run::none) fail("--dry-run can not be used when --force is set");
  for (const auto* name : {"grace-period", "timeout"})
    if (!force && s.flags.given(name)) fail("--{} must have --force specified", name);
  write_each(s, "replacing", "replaced", [&](item& each) {
    const auto live = s.server().find(each.path());
    if (force && !live.is_null()) {
      const bool gone = delete_item(s, each);
      tell_deleted(s, each);
      if (!gone) await_deletion(s, each, in(s.flags.duration("timeout", 5min)));
    }
    if (force)
      erase(each.object, "metadata.resourceVersion");
    else if (each["metadata.resourceVersion"] == "" && !live.is_null())
      place(each.object, "metadata.resourceVersion") = view(live)["metadata.resourceVersion"].value();
    const auto path = force ? each.type.path(each.ns) : each.path(s.flags.text("subresource"));
    each.object = s.server().send(force ? "POST" : "PUT", s.write_path(path, "kubectl-replace", true), each.object);
  });
}

} // namespace

void resolve_shared_flags(session& s) {
  // A blank selector matches everything, so it must not pass the checks that require a selector.
  for (const auto* name : {"selector", "field-selector"})
    if (s.flags.given(name)) s.flags.set(name, trim(s.flags.text(name)));
  if (s.flags.given("kustomize")) {
    if (s.flags.text("kustomize").empty()) fail("the -k flag requires a directory");
    if (s.flags.given("filename")) fail("only one of -f or -k can be specified");
    if (s.flags.on("recursive")) fail("the -k flag can't be used with -f or -R");
    s.flags.set("filename", s.flags.text("kustomize"));
  }
  if (s.flags.given("record")) write_err("Flag --record has been deprecated, --record will be removed in the future\n");
  if (!s.flags.on("record")) return;
  auto cause = "kubectl " + s.command;
  for (const auto* list : {&s.flags.operands, &s.flags.after_dash})
    for (const auto& word : *list)
      cause += " " + word;
  for (const auto& [name, value] : s.flags.in_order)
    cause += fmt::format(" --{}={}", name, name == "token" || name == "password" ? "CLASSIFIED" : value);
  s.flags.set("change-cause", cause);
}

void record_command(const session& s, json::value& object) {
  if (s.flags.on("record"))
    object_place(object, "metadata.annotations")["kubernetes.io/change-cause"] = s.flags.text("change-cause");
}

void check_image(const std::string& image) {
  if (!policies::oci::parse_reference(image)) fail("Invalid image name {}: invalid reference format", quote(image));
}

json::value new_object(session& s, std::string_view api_version, std::string_view kind) {
  if (s.flags.operands.size() != 1)
    s.misuse(fmt::format("exactly one NAME is required, got {}", s.flags.operands.size()));
  json::value out = json::object{{"kind", kind}, {"apiVersion", api_version}};
  place(out, "metadata.name") = s.flags.operands[0];
  const bool namespaced = !contains({"Namespace", "ClusterRole", "ClusterRoleBinding", "PriorityClass"}, kind);
  if (namespaced && !s.flags.text("namespace").empty()) place(out, "metadata.namespace") = s.ns();
  return out;
}

item create_generated(session& s, json::value object, std::string_view manager, bool quiet) {
  printer out(s);
  out.struct_order = true;
  record_command(s, object);
  if (s.flags.on("save-config")) {
    const auto text = go_json(object, {.sorted = false}) + "\n";
    object_place(object, "metadata.annotations")[last_applied] = text;
  }
  const auto version = view(object)["apiVersion"].text(), kind = view(object)["kind"].text();
  item made{builtin(version, kind), view(object)["metadata.namespace"].text(s.ns()),
            view(object)["metadata.name"].text()};
  if (!s.offline()) {
    made.type = s.type_of(version, kind).value_or(made.type);
    try {
      object = s.server().send("POST", s.write_path(made.type.path(made.ns), manager, true), object);
    } catch (const failure& why) {
      // kubectl tells it so for these, and as any other refusal for the rest.
      static const std::map<std::string, std::string> told{{"configmap", "configmap:"},
                                                           {"secret", "secret"},
                                                           {"deployment", "deployment:"},
                                                           {"job", "job:"},
                                                           {"cronjob", "cronjob:"},
                                                           {"serviceaccount", "serviceaccount:"},
                                                           {"rolebinding", "rolebinding:"},
                                                           {"clusterrolebinding", "clusterrolebinding:"},
                                                           {"resourcequota", "quota:"},
                                                           {"ingress", "ingress:"},
                                                           {"poddisruptionbudget", "poddisruptionbudgets:"},
                                                           {"priorityclass", "priorityclass:"}};
      if (why.code != 0 && s.command.starts_with("create service "))
        fail("failed to create {} service: {}", view(object)["spec.type"], why.message);
      if (why.code == 0 || !told.contains(lower(kind))) throw;
      fail("failed to create {} {}", told.at(lower(kind)), why.message);
    }
  }
  made.object = std::move(object);
  const bool autoscaled = s.command == "autoscale" && !s.offline();
  if (!quiet) out.print(made.object, s.command == "expose" ? "exposed" : autoscaled ? "autoscaled" : "created");
  return made;
}

json::value number_or_name(const std::string& text) {
  const auto number = parse_integer(text);
  return number ? json::value(*number) : json::value(text);
}

json::object map_of(const words& pairs, std::string_view what) {
  json::object out;
  for (const auto& pair : pairs) {
    const auto [key, value] = cut(pair, "=");
    if (key.empty() || !has(pair, "=")) fail("invalid {} {}, expected key=value", what, pair);
    out[key] = value;
  }
  return out;
}

json::value overridden(session& s, json::value object) {
  if (s.flags.text("overrides").empty()) return object;
  const auto type = s.flags.text("override-type", "merge");
  if (!contains({"json", "merge", "strategic"}, type)) fail("invalid override type: {}", type);
  return patched(object, parse_json(s.flags.text("overrides")), type);
}

void add_create(commands& to) {
  to.push_back({"create", "", "Create objects from manifests or with a subcommand",
                "-f web.yaml\n-f - --dry-run=server\ndeployment web --image=nginx",
                "@create @files edit raw record selector windows-line-endings", run_create});
  to.push_back({"replace", "", "Replace objects from manifests. --force deletes and recreates them",
                "-f web.yaml\n--force -f pod.yaml", "@create @files @removal force raw record subresource",
                run_replace});
}

} // namespace troupe::tools::kubectl
