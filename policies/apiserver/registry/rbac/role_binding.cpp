#include "policies/api/views/rbac_v1.hpp"
#include "policies/apiserver/fields/rbac_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

constexpr std::string_view rbac_group = "rbac.authorization.k8s.io";

void set_role_binding(json::object& body) {
  if (auto* role = object_in(body, "roleRef")) fill_blank(*role, "apiGroup", rbac_group);
  each(body, "subjects", [](json::object& subject) {
    auto kind = rbacv1::subject(subject).kind();
    if (kind == "User" || kind == "Group") fill_blank(subject, "apiGroup", rbac_group);
  });
}

void check_subject(report& out, const rbacv1::subject_field& subject, scope where) {
  check_required(out, subject.name());
  if (const auto kind = subject.kind(); kind == "ServiceAccount") {
    check_name_unless_empty(out, subject.name(), is_dns_subdomain);
    check_supported(out, subject.api_group(), {""});
    if (where == scope::cluster) check_required(out, subject.ns());
  } else if (kind == "User" || kind == "Group") {
    check_supported(out, subject.api_group(), {rbac_group});
  } else {
    out.not_supported(kind, *kind, {"ServiceAccount", "User", "Group"});
  }
}

void check_binding(report& out, const json::object& body, scope where) {
  const auto binding = rbacv1::role_binding_field(body);
  const auto role = binding.role_ref();
  check_supported(out, role.api_group(), {rbac_group});
  if (where == scope::cluster)
    check_supported(out, role.kind(), {"ClusterRole"});
  else
    check_supported(out, role.kind(), {"Role", "ClusterRole"});
  check_required_name(out, role.name(), is_path_segment);
  for (const auto& subject : binding.subjects())
    check_subject(out, subject, where);
}

void check_role_binding(report& out, const json::object& body) { check_binding(out, body, scope::namespaced); }

void check_cluster_role_binding(report& out, const json::object& body) { check_binding(out, body, scope::cluster); }

void check_role_binding_update(report& out, const json::object& body, const json::object& old) {
  auto *now = body.if_contains("roleRef"), *before = old.if_contains("roleRef");
  if (!same_value(now, before))
    out.invalid_shown(field_path("roleRef"), now ? json::serialize(*now) : "null", "cannot change roleRef");
}

std::string subjects(const json::object& body, std::string_view kind) {
  std::vector<std::string> out;
  for (const auto s : rbacv1::role_binding(body).subjects())
    if (s.kind() == kind)
      out.push_back(kind == "ServiceAccount" ? fmt::format("{}/{}", s.ns(), s.name()) : std::string(s.name()));
  return fmt::format("{}", fmt::join(out, ", "));
}

constexpr column binding_columns[] = {
    name_column,
    {"Role", "string", "", 0, "Role that is granted.",
     [](const row& r) {
       const auto role = rbacv1::role_binding(r.body).role_ref();
       return json::value(fmt::format("{}/{}", role.kind(), role.name()));
     }},
    age_column,
    {"Users", "string", "", 1, "Users who have the role.",
     [](const row& r) { return json::value(subjects(r.body, "User")); }},
    {"Groups", "string", "", 1, "Groups that have the role.",
     [](const row& r) { return json::value(subjects(r.body, "Group")); }},
    {"ServiceAccounts", "string", "", 1, "Service accounts that have the role.",
     [](const row& r) { return json::value(subjects(r.body, "ServiceAccount")); }},
};

} // namespace

kind cluster_role_binding_kind() {
  return {.defaults = set_role_binding,
          .valid = {.always = check_cluster_role_binding, .update = check_role_binding_update, .name = is_path_segment},
          .columns = table_columns<binding_columns>};
}

kind role_binding_kind() {
  return {.defaults = set_role_binding,
          .valid = {.always = check_role_binding, .update = check_role_binding_update, .name = is_path_segment},
          .columns = table_columns<binding_columns>};
}

} // namespace troupe::policies::kinds
