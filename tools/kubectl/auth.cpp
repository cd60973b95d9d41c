#include "policies/api/cli/rbac_merge.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "tools/kubectl/describe/page.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

// `auth`, and `create` for service accounts, tokens, roles and bindings.

namespace {

json::value review(session& s, const std::string& group, const std::string& kind, json::value request) {
  const auto type = builtin(group + ".k8s.io/v1", kind, false);
  place(request, "apiVersion") = type.api_version();
  place(request, "kind") = kind;
  return s.server().send("POST", type.path(""), request);
}

void list_rights(session& s) {
  if (!s.flags.operands.empty() || s.flags.on("quiet") || s.flags.on("all-namespaces") || s.flags.given("subresource"))
    fail("list option can't be specified with neither quiet, all-namespaces nor subresource options, or arguments");
  json::value request;
  place(request, "spec.namespace") = s.ns();
  const auto answer = review(s, "authorization", "SelfSubjectRulesReview", request);
  const auto status = view(answer)["status"];
  if (status["incomplete"].truth()) remark("Warning: the list may be incomplete: {}\n", status["evaluationError"]);
  auto rules = status["resourceRules"].items();
  for (const auto each : status["nonResourceRules"].items())
    rules.push_back(each);
  print_table((s.flags.on("no-headers") ? "" : "Resources\tNon-Resource URLs\tResource Names\tVerbs\n") +
              join(rule_lines(rules), ""));
}

json::object resource_attributes(session& s, const std::string& verb, const std::string& word) {
  const auto [resource, name] = cut(word, "/");
  json::object out{{"namespace", s.scope()},
                   {"verb", verb},
                   {"resource", resource},
                   {"name", name},
                   {"subresource", s.flags.text("subresource")}};
  if (contains({"*", "users", "groups"}, resource)) return out;
  const auto* type = find_resource(s.types(), resource);
  if (type == nullptr) type = find_resource(s.types(true), resource);
  if (type == nullptr) {
    const auto [plural, group] = cut(resource, ".");
    remark("Warning: the server doesn't have a resource type '{}'{}\n\n", plural,
           group.empty() ? "" : " in group '" + group + "'");
    return out;
  }
  if (!type->namespaced && !s.scope().empty())
    remark("Warning: resource '{}' is not namespace scoped{}\n\n", type->plural,
           type->group.empty() ? "" : " in group '" + type->group + "'");
  out["resource"] = type->plural;
  out["group"] = type->group;
  return out;
}

void can_i(session& s) {
  if (s.flags.on("list")) return list_rights(s);
  const auto& operands = s.flags.operands;
  if (operands.size() != 2) s.misuse("you must specify two arguments: verb resource or verb resource/resourceName.");
  if (operands[1].starts_with('/') && s.flags.given("subresource"))
    fail("--subresource can not be used with NonResourceURL");
  json::value request;
  if (operands[1].starts_with('/'))
    place(request, "spec.nonResourceAttributes") = json::object{{"verb", operands[0]}, {"path", operands[1]}};
  else
    place(request, "spec.resourceAttributes") = resource_attributes(s, operands[0], operands[1]);
  const auto answer = review(s, "authorization", "SelfSubjectAccessReview", request);
  const auto status = view(answer)["status"];
  std::string line = status["allowed"].truth() ? "yes" : "no";
  for (const auto* why : {"reason", "evaluationError"})
    if (!status["allowed"].truth() && status[why] != "") line += " - " + status[why].text();
  if (!s.flags.on("quiet")) say("{}\n", line);
  if (!status["allowed"].truth()) throw failure::verbatim("");
}

void who_am_i(session& s) {
  printer out(s);
  out.struct_order = true;
  const auto answer = review(s, "authentication", "SelfSubjectReview", nullptr);
  if (!out.format().empty()) return out.print(answer);
  const auto user = view(answer)["status.userInfo"];
  auto lines = fmt::format("ATTRIBUTE\tVALUE\nUsername\t{}\n", user["username"]);
  if (user["uid"] != "") lines += fmt::format("UID\t{}\n", user["uid"]);
  if (user["groups"].size() != 0) lines += fmt::format("Groups\t[{}]\n", join(user["groups"].texts(), " "));
  for (const auto& [key, values] : user["extra"].members())
    lines += fmt::format("Extra: {}\t[{}]\n", key, join(values.texts(), " "));
  print_table(printable(lines));
}

constexpr std::string_view rbac_group = "rbac.authorization.k8s.io", rbac_version = "rbac.authorization.k8s.io/v1";

void create_role(session& s, std::string_view kind) {
  auto made = new_object(s, rbac_version, kind);
  if (s.flags.given("aggregation-rule")) {
    for (const auto* other : {"verb", "resource", "resource-name", "non-resource-url"})
      if (s.flags.given(other)) fail("--aggregation-rule cannot be used with --{}", other);
    place(made, "rules") = nullptr;
    array_place(made, "aggregationRule.clusterRoleSelectors")
        .push_back(json::object{{"matchLabels", map_of(s.flags.all("aggregation-rule"), "label")}});
    create_generated(s, made);
    return;
  }
  auto verbs = s.flags.all("verb");
  if (verbs.empty()) fail("at least one verb must be specified");
  if (contains(verbs, "*")) verbs.assign(1, "*");
  if (!s.flags.given("resource") && !s.flags.given("non-resource-url")) fail("at least one resource must be specified");
  std::map<std::string, words> by_group;
  for (const auto& word : s.flags.all("resource")) {
    const auto [resource, subresource] = cut(word, "/");
    auto [name, group] = cut(resource, ".");
    if (!contains({"*", "users", "groups", "userextras", "signers"}, name)) { // These are only in rules.
      if (!group.empty() && find_resource(s.types(), resource) == nullptr &&
          find_resource(s.types(true), resource) == nullptr)
        fail("the server doesn't have a resource type {} in group {}", quote(name), quote(group));
      const auto type = s.type_named(resource);
      name = type.plural;
      group = type.group;
    }
    if (!subresource.empty()) name += "/" + subresource;
    if (!contains(by_group[group], name)) by_group[group].push_back(name);
  }
  for (const auto& [group, resources] : by_group) {
    json::object rule{{"verbs", array_of(verbs)}, {"apiGroups", array_of({group})}, {"resources", array_of(resources)}};
    if (s.flags.given("resource-name")) rule["resourceNames"] = array_of(s.flags.all("resource-name"));
    array_place(made, "rules").push_back(std::move(rule));
  }
  if (s.flags.given("non-resource-url"))
    array_place(made, "rules")
        .push_back(
            json::object{{"verbs", array_of(verbs)}, {"nonResourceURLs", array_of(s.flags.all("non-resource-url"))}});
  create_generated(s, made);
}

void create_binding(session& s, std::string_view kind) {
  const auto subjects = subjects_of_flags(s);
  auto made = new_object(s, rbac_version, kind);
  if (s.flags.given("role") == s.flags.given("clusterrole"))
    fail("exactly one of clusterrole or role must be specified");
  if (!subjects.empty()) place(made, "subjects") = subjects;
  place(made, "roleRef") = json::object{{"apiGroup", rbac_group},
                                        {"kind", s.flags.given("role") ? "Role" : "ClusterRole"},
                                        {"name", s.flags.text("role", s.flags.text("clusterrole"))}};
  create_generated(s, made);
}

void create_token(session& s) {
  printer out(s);
  out.struct_order = true;
  auto request = new_object(s, "authentication.k8s.io/v1", "TokenRequest");
  place(request, "spec.audiences") = array_of(s.flags.all("audience"));
  if (const auto time = s.flags.duration("duration"); time != 0ms) place(request, "spec.expirationSeconds") = time / 1s;
  if (s.flags.given("bound-object-kind") || s.flags.given("bound-object-name") || s.flags.given("bound-object-uid")) {
    if (!contains({"Node", "Pod", "Secret"}, s.flags.text("bound-object-kind")))
      fail("supported --bound-object-kind values are Node, Pod, Secret");
    if (!s.flags.given("bound-object-name")) fail("--bound-object-name is required if --bound-object-kind is provided");
    place(request, "spec.boundObjectRef") = json::object{{"kind", s.flags.text("bound-object-kind")},
                                                         {"apiVersion", "v1"},
                                                         {"name", s.flags.text("bound-object-name")},
                                                         {"uid", s.flags.text("bound-object-uid")}};
  }
  try {
    request = s.server().send("POST", item{builtin("v1", "ServiceAccount"), s.ns(), s.flags.operands[0]}.path("token"),
                              request);
  } catch (const failure& why) {
    fail("failed to create token: {}", why.message);
  }
  if (out.format().empty())
    say("{}{}", view(request)["status.token"], isatty(STDOUT_FILENO) != 0 ? "\n" : "");
  else
    out.print(request);
}

json::array uncovered_rules(view held, view wanted) {
  namespace rbac = policies::authorization;
  json::array out;
  for (const auto& rule :
       rbac::missing_rules(rbac::read_rules(held.value().as_object()), rbac::read_rules(wanted.value().as_object()))) {
    json::object fields{{"verbs", array_of(rule.verbs)}};
    if (!rule.api_groups.empty()) fields["apiGroups"] = array_of(rule.api_groups);
    if (!rule.resources.empty()) fields["resources"] = array_of(rule.resources);
    if (!rule.resource_names.empty()) fields["resourceNames"] = array_of(rule.resource_names);
    if (!rule.non_resource_urls.empty()) fields["nonResourceURLs"] = array_of(rule.non_resource_urls);
    out.push_back(std::move(fields));
  }
  return out;
}

void create_missing_namespace(session& s, const std::string& name) {
  json::value object = json::object{{"apiVersion", "v1"}, {"kind", "Namespace"}};
  place(object, "metadata.name") = name;
  try {
    s.server().send("POST", "/api/v1/namespaces", object);
  } catch (const failure& why) {
    if (why.code != 409 && why.code != 403) throw;
  }
}

void store_merge(session& s, const item& what, view existing, rbac_merge& merge) {
  if (merge.operation == "update") {
    merge.result = s.server().send("PUT", what.path(), merge.result);
    return;
  }
  if (merge.operation == "recreate") {
    json::value options;
    place(options, "preconditions.uid") = existing["metadata.uid"].value();
    s.server().send("DELETE", what.path(), options);
  } else if (what.type.namespaced) {
    create_missing_namespace(s, what.ns);
  }
  merge.result = s.server().send("POST", what.type.path(what.ns), merge.result);
}

void reconcile_item(session& s, printer& out, const item& what) {
  const bool binding = what.type.kind.ends_with("Binding");
  const auto existing = s.server().find(what.path());
  auto merge = merge_rbac(existing, what.object,
                          s.flags.on(binding ? "remove-extra-subjects" : "remove-extra-permissions"), uncovered_rules);
  const bool opted_out =
      view(existing)["metadata.annotations"].member("rbac.authorization.kubernetes.io/autoupdate") == "false";
  if (!merge.operation.empty() && !opted_out && !s.offline()) store_merge(s, what, existing, merge);
  out.print(merge.result, "reconciled");
  if (merge.operation.empty()) return;
  remark("\treconciliation required {}{}\n", merge.operation,
         opted_out ? ", but object opted out (rbac.authorization.kubernetes.io/autoupdate: false)" : "");
  const auto* noun = binding ? "subjects" : "rules";
  if (!merge.added.empty()) remark("\tmissing {} added:\n", noun);
  for (const view each : merge.added)
    remark("\t\t{}\n", each);
  if (!merge.removed.empty()) remark("\textra {} removed:\n", noun);
  for (const view each : merge.removed)
    remark("\t\t{}\n", each);
}

void run_reconcile(session& s) {
  constexpr int conflicts_max = 3;
  const std::string version = "rbac.authorization.k8s.io/v1";
  printer out(s);
  if (!s.flags.given("filename")) fail("must specify one of -f and -k");
  if (s.dry() == dry_run::server) fail("--dry-run=server for command reconcile is not supported yet");
  for (auto& each : read_named_files(s))
    s.attempt([&] {
      const view object = each.object;
      if (!object["apiVersion"].text().starts_with("rbac.authorization.k8s.io/")) return;
      if (object["apiVersion"] != version) fail("only {} is supported: not {}", version, object["apiVersion"]);
      const auto type = builtin(version, object["kind"].text(), !object["kind"].text().starts_with("Cluster"));
      const auto ns = type.namespaced ? object["metadata.namespace"].text(s.ns()) : "";
      if (type.namespaced && s.flags.given("namespace") && ns != s.ns())
        fail("the namespace from the provided object {} does not match the namespace {}", quote(ns), quote(s.ns()));
      const item what{type, ns, object["metadata.name"].text(), each.source, each.object};
      for (int conflicts = 0;; ++conflicts) {
        try {
          return reconcile_item(s, out, what);
        } catch (const failure& why) {
          if (why.code != 409 || conflicts == conflicts_max) throw;
        }
      }
    });
}

} // namespace

void add_auth(commands& to) {
  to.push_back({"auth", "COMMAND", "Check your identity and permissions", "can-i delete pods", ""});
  to.push_back({"auth can-i", "VERB TYPE[/NAME] | VERB /PATH",
                "Check whether an action is allowed. The exit status is 1 if it is not",
                "create deployments\nget pods --subresource=log --as=jo\n--list",
                "all-namespaces list#permissions no-headers quiet subresource", can_i});
  to.push_back({"auth whoami", "", "Show your username and groups", "-o yaml", "@print", who_am_i});
}

json::array subjects_of_flags(session& s) {
  json::array out;
  for (const auto& name : s.flags.all("user"))
    out.push_back(json::object{{"kind", "User"}, {"apiGroup", rbac_group}, {"name", name}});
  s.flags.set("user", ""); // Here it names subjects, not an entry of the kubeconfig.
  for (const auto& name : s.flags.all("group"))
    out.push_back(json::object{{"kind", "Group"}, {"apiGroup", rbac_group}, {"name", name}});
  for (const auto& account : s.flags.all("serviceaccount")) {
    const auto parts = split(account, ':');
    if (parts.size() != 2 || contains(parts, "")) fail("serviceaccount must be <namespace>:<name>");
    out.push_back(json::object{{"kind", "ServiceAccount"}, {"name", parts[1]}, {"namespace", parts[0]}});
  }
  return out;
}

void add_access_generators(commands& to) {
  to.push_back({"create serviceaccount|sa", "NAME", "Create a ServiceAccount", "robot", "@create",
                [](session& s) { create_generated(s, new_object(s, "v1", "ServiceAccount")); }});
  to.push_back({"create token", "SERVICE_ACCOUNT", "Request a token for a ServiceAccount", "robot --duration=1h",
                "@print audience bound-object-kind bound-object-name bound-object-uid duration", create_token});
  to.push_back({"create role", "NAME", "Create a Role", "reader --verb=get,list --resource=pods,deployments.apps",
                "@create verb resource resource-name", [](session& s) { create_role(s, "Role"); }});
  to.push_back({"create clusterrole", "NAME", "Create a ClusterRole", "reader --verb=get --non-resource-url=/metrics",
                "@create aggregation-rule verb resource resource-name non-resource-url",
                [](session& s) { create_role(s, "ClusterRole"); }});
  to.push_back({"create rolebinding", "NAME", "Create a RoleBinding",
                "readers --role=reader --serviceaccount=shop:robot",
                "@create role clusterrole user#subject group serviceaccount",
                [](session& s) { create_binding(s, "RoleBinding"); }});
  to.push_back({"create clusterrolebinding", "NAME", "Create a ClusterRoleBinding",
                "viewers --clusterrole=view --group=staff", "@create clusterrole user#subject group serviceaccount",
                [](session& s) { create_binding(s, "ClusterRoleBinding"); }});
}

// `auth reconcile` adds the rules and subjects of manifests to roles and bindings.
void add_reconcile(commands& to) {
  to.push_back({"auth reconcile", "", "Create roles and bindings, or add the missing rules and subjects to them",
                "-f rbac.yaml\n-f rbac.yaml --remove-extra-permissions --dry-run=client",
                "@print @files dry-run remove-extra-permissions remove-extra-subjects", run_reconcile});
}

} // namespace troupe::tools::kubectl
