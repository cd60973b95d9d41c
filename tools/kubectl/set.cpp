#include "policies/api/quantity.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <fnmatch.h>
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

/// Takes the words with "=" or with "-" at their end out of the operands.
words take_assignments(session& s) {
  auto& operands = s.flags.operands;
  const auto first =
      std::find_if(operands.begin(), operands.end(), [](auto& word) { return has(word, "=") || word.ends_with('-'); });
  words out(first, operands.end());
  operands.erase(first, operands.end());
  return out;
}

void change_each(session& s, std::string_view done,
                 const std::function<void(const item&, json::value& wanted)>& change) {
  printer out(s);
  out.struct_order = true;
  for (auto& each : live_items(s, s.flags.operands))
    s.attempt([&] {
      auto wanted = each.object;
      change(each, wanted);
      record_command(s, wanted);
      if (s.flags.given("resource-version")) { // The patch must name the version even if it is the current one.
        place(wanted, "metadata.resourceVersion") = s.flags.text("resource-version");
        erase(each.object, "metadata.resourceVersion");
      }
      if (send_change(s, each, wanted, "kubectl-set") || (s.offline() && out.shows_objects()))
        out.print(each.object, done);
    });
}

/// Those whose name fits the pattern, the init containers first.
std::vector<json::value*> containers_named(const item& what, json::value& object, const std::string& pattern) {
  std::vector<json::value*> out;
  for (const auto* kind : {".initContainers", ".containers"}) {
    const auto path = pod_spec_path(what) + kind;
    if (what[path].size() == 0) continue;
    for (auto& each : array_place(object, path))
      if (fnmatch(pattern.c_str(), view(each)["name"].text().c_str(), 0) == 0) out.push_back(&each);
  }
  if (out.empty()) fail("unable to find container named {}", quote(pattern));
  return out;
}

void set_image(session& s) {
  const json::value images = map_of(take_assignments(s), "image");
  if (view(images).size() == 0) fail("at least one image update is required");
  change_each(s, "image updated", [&](const item& what, json::value& wanted) {
    for (const auto& [name, image] : view(images).members())
      for (auto* container : containers_named(what, wanted, name))
        place(*container, "image") = image.value();
  });
}

void set_resources(session& s) {
  if (!s.flags.given("limits") && !s.flags.given("requests"))
    fail("you must specify an update to requests or limits (in the form of --requests/--limits)");
  change_each(s, "resource requirements updated", [&](const item& what, json::value& wanted) {
    for (auto* container : containers_named(what, wanted, s.flags.text("containers", "*")))
      for (const std::string side : {"limits", "requests"})
        for (const auto& each : map_of(s.flags.all(side), "resource")) {
          const auto amount = api::quantity::parse(view(each.value()).text());
          if (!amount) fail("{} is not a quantity", quote(view(each.value()).text()));
          object_place(*container, "resources." + side)[each.key()] = amount->text();
        }
  });
}

/// A variable without value and source is one to remove.
json::array variables_of_flags(session& s) {
  json::array out;
  auto assignments = s.flags.all("env");
  for (const auto& word : take_assignments(s))
    assignments.push_back(word);
  if (std::erase(assignments, "-") != 0) {
    if (contains(s.flags.all("filename"), "-")) fail("standard input cannot be used for multiple arguments");
    s.flags.set("env", "-"); // The session then keeps a credential plugin away from standard input.
    for (const auto& line : split(read_all(STDIN_FILENO), '\n'))
      if (auto entry = trim(line); has(entry, "=") && entry[0] != '#') assignments.push_back(std::move(entry));
  }
  const auto prefix = s.flags.text("prefix");
  for (const auto& word : assignments) {
    if (has(word, "="))
      out.push_back(json::object{{"name", prefix + cut(word, "=").first}, {"value", cut(word, "=").second}});
    else if (word.ends_with('-'))
      out.push_back(json::object{{"name", word.substr(0, word.size() - 1)}});
    else
      fail("environment variables must be of the form key=value, not {}", quote(word));
  }
  if (!s.flags.given("from")) return out;
  const auto source = one_item(s, s.flags.text("from"));
  if (source.type.kind != "Secret" && source.type.kind != "ConfigMap") fail("unsupported resource specified in --from");
  for (const auto& entry : source["data"].members()) {
    if (s.flags.given("keys") && !contains(s.flags.all("keys"), entry.first)) continue;
    auto name = upper(entry.first);
    std::replace_if(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
    if (name != entry.first) remark("Warning: key {} transferred to {}\n", entry.first, name);
    auto& variable = out.emplace_back(json::object{{"name", prefix + name}});
    place(variable, source.type.kind == "Secret" ? "valueFrom.secretKeyRef" : "valueFrom.configMapKeyRef") =
        json::object{{"name", source.name}, {"key", entry.first}};
  }
  return out;
}

void list_variables(const item& what, view container) {
  say("# {} {}, container {}\n", what.type.kind, what.name, container["name"]);
  for (const auto each : container["env"].items()) {
    const auto from = each["valueFrom"];
    if (const auto key = from["secretKeyRef"])
      say("# {} from secret {}, key {}\n", each["name"], key["name"], key["key"]);
    else if (const auto entry = from["configMapKeyRef"])
      say("# {} from configmap {}, key {}\n", each["name"], entry["name"], entry["key"]);
    else if (from["fieldRef"])
      say("# {} from field path {}\n", each["name"], from["fieldRef.fieldPath"]);
    else if (from)
      say("# {} from resource field {}\n", each["name"], from["resourceFieldRef.resource"]);
    else
      say("{}={}\n", each["name"], each["value"]);
  }
}

void set_variable(json::value& container, view variable, bool overwrite) {
  const bool removes = variable.size() == 1;
  if (removes && !view(container)["env"]) return;
  auto& all = array_place(container, "env");
  const auto found =
      std::find_if(all.begin(), all.end(), [&](view each) { return each["name"] == variable["name"].text(); });
  if (found == all.end() && !removes)
    all.push_back(variable.value());
  else if (found == all.end())
    return;
  else if (removes)
    all.erase(found);
  else if (overwrite || *found == variable.value())
    *found = variable.value();
  else
    fail("'{}' already has a value ({}), and --overwrite is false", variable["name"], view(*found)["value"]);
}

void set_env(session& s) {
  const auto variables = variables_of_flags(s);
  if (variables.empty() && !s.flags.on("list")) fail("at least one environment variable must be provided");
  change_each(s, "env updated", [&](const item& what, json::value& wanted) {
    for (auto* container : containers_named(what, wanted, s.flags.text("containers", "*"))) {
      for (const auto& each : variables)
        set_variable(*container, each, s.flags.on("overwrite", true));
      if (s.flags.on("list")) list_variables(what, *container);
    }
    if (s.flags.on("list")) wanted = what.object;
  });
}

std::string take_last_operand(session& s, std::string_view what) {
  if (s.flags.operands.empty()) fail("{} is required", what);
  auto out = s.flags.operands.back();
  s.flags.operands.pop_back();
  return out;
}

void set_service_account(session& s) {
  const auto account = take_last_operand(s, "serviceaccount");
  change_each(s, "serviceaccount updated", [&](const item& what, json::value& wanted) {
    place(wanted, pod_spec_path(what) + ".serviceAccountName") = account;
  });
}

void set_selector(session& s) {
  const auto labels = map_of(split(take_last_operand(s, "selector"), ','), "selector");
  change_each(s, "selector updated", [&](const item& what, json::value& wanted) {
    if (what.type.kind != "Service") fail("setting a selector is only supported for Services");
    place(wanted, "spec.selector") = labels;
  });
}

void set_subject(session& s) {
  const auto subjects = subjects_of_flags(s);
  if (subjects.empty()) fail("you must specify at least one value of user, group or serviceaccount");
  change_each(s, "subjects updated", [&](const item& what, json::value& wanted) {
    if (!contains({"RoleBinding", "ClusterRoleBinding"}, what.type.kind))
      fail("setting subjects is only supported for RoleBinding/ClusterRoleBinding");
    auto& present = array_place(wanted, "subjects");
    for (const auto& each : subjects)
      if (std::find(present.begin(), present.end(), each) == present.end()) present.push_back(each);
  });
}

} // namespace

std::string pod_spec_path(const item& what) {
  for (const std::string path : {"spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"})
    if (what[path]["containers"]) return path;
  fail("the object is not a pod or does not have a pod template: {}", what.title());
}

void add_set(commands& to) {
  to.push_back({"set", "COMMAND", "Change specific fields of objects", "image deploy/web main=nginx:1.27", ""});
  to.push_back({"set image", "TYPE/NAME CONTAINER=IMAGE...", "Change the images of containers",
                "deploy/web main=nginx:1.27\nds --all '*=busybox'", "@change record", set_image});
  to.push_back({"set env", "TYPE/NAME NAME=VALUE... NAME-...", "Change or list the environment variables of containers",
                "deploy/web MODE=fast OLD-\ndeploy/web --from=secret/login\ndeploy/web --list",
                "@change containers env from keys list overwrite prefix#env", set_env});
  to.push_back({"set resources", "TYPE/NAME", "Change the resource requests and limits of containers",
                "deploy/web --requests=cpu=100m --limits=memory=256Mi", "@change containers limits record requests",
                set_resources});
  to.push_back({"set serviceaccount|sa", "TYPE/NAME ACCOUNT", "Change the service account of pods", "deploy/web robot",
                "@change record", set_service_account});
  to.push_back({"set selector", "TYPE/NAME LABELS", "Change the selector of a Service", "svc/web app=web,track=blue",
                "@change record resource-version", set_selector});
  to.push_back({"set subject", "TYPE/NAME", "Add users, groups or service accounts to a role binding",
                "rolebinding/readers --user=jo --serviceaccount=shop:robot",
                "@change group serviceaccount user#subject", set_subject});
}

} // namespace troupe::tools::kubectl
