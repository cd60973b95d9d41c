#include "tools/kubectl/verbs.hpp"
#include <unistd.h>

// `create` of service accounts, their tokens, roles and bindings.
namespace troupe::tools::kubectl {

namespace {

constexpr std::string_view rbac_group = "rbac.authorization.k8s.io", rbac_version = "rbac.authorization.k8s.io/v1";

void create_role(session& s, std::string_view kind) {
  auto made = new_object(s, rbac_version, kind);
  auto verbs = s.flags.all("verb");
  if (verbs.empty()) fail("at least one verb must be specified");
  if (contains(verbs, "*")) verbs.assign(1, "*");
  if (!s.flags.given("resource") && !s.flags.given("non-resource-url")) fail("at least one resource must be specified");
  std::map<std::string, words> by_group;
  for (const auto& word : s.flags.all("resource")) {
    const auto [resource, subresource] = cut(word, "/");
    auto [name, group] = cut(resource, ".");
    if (!contains({"*", "users", "groups", "userextras", "signers"}, name)) { // These are only in rules.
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
  const auto users = s.flags.all("user");
  s.flags.set("user", ""); // Here it names subjects, not an entry of the kubeconfig.
  auto made = new_object(s, rbac_version, kind);
  if (s.flags.given("role") == s.flags.given("clusterrole"))
    fail("exactly one of clusterrole or role must be specified");
  const auto add = [&](json::object subject) { array_place(made, "subjects").push_back(std::move(subject)); };
  for (const auto& name : users)
    add({{"kind", "User"}, {"apiGroup", rbac_group}, {"name", name}});
  for (const auto& name : s.flags.all("group"))
    add({{"kind", "Group"}, {"apiGroup", rbac_group}, {"name", name}});
  for (const auto& account : s.flags.all("serviceaccount")) {
    const auto parts = split(account, ':');
    if (parts.size() != 2 || contains(parts, "")) fail("serviceaccount must be <namespace>:<name>");
    add({{"kind", "ServiceAccount"}, {"name", parts[1]}, {"namespace", parts[0]}});
  }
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

} // namespace

void add_access_generators(commands& to) {
  to.push_back({"create serviceaccount|sa", "NAME", "Create a ServiceAccount", "robot", "@create",
                [](session& s) { create_generated(s, new_object(s, "v1", "ServiceAccount")); }});
  to.push_back({"create token", "SERVICE_ACCOUNT", "Request a token for a ServiceAccount", "robot --duration=1h",
                "@print audience duration", create_token});
  to.push_back({"create role", "NAME", "Create a Role", "reader --verb=get,list --resource=pods,deployments.apps",
                "@create verb resource resource-name", [](session& s) { create_role(s, "Role"); }});
  to.push_back({"create clusterrole", "NAME", "Create a ClusterRole", "reader --verb=get --non-resource-url=/metrics",
                "@create verb resource resource-name non-resource-url",
                [](session& s) { create_role(s, "ClusterRole"); }});
  to.push_back({"create rolebinding", "NAME", "Create a RoleBinding",
                "readers --role=reader --serviceaccount=shop:robot",
                "@create role clusterrole user#subject group serviceaccount",
                [](session& s) { create_binding(s, "RoleBinding"); }});
  to.push_back({"create clusterrolebinding", "NAME", "Create a ClusterRoleBinding",
                "viewers --clusterrole=view --group=staff", "@create clusterrole user#subject group serviceaccount",
                [](session& s) { create_binding(s, "ClusterRoleBinding"); }});
}

} // namespace troupe::tools::kubectl
