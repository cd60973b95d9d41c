#include "policies/api/cli/rbac_merge.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "tools/kubectl/verbs.hpp"

// `auth reconcile` adds the rules and subjects of manifests to roles and bindings.
namespace troupe::tools::kubectl {

namespace {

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

void add_reconcile(commands& to) {
  to.push_back({"auth reconcile", "", "Create roles and bindings, or add the missing rules and subjects to them",
                "-f rbac.yaml\n-f rbac.yaml --remove-extra-permissions --dry-run=client",
                "@print @files dry-run remove-extra-permissions remove-extra-subjects", run_reconcile});
}

} // namespace troupe::tools::kubectl
