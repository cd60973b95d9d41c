#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

constexpr std::string_view rbac_group = "rbac.authorization.k8s.io";

void set_role_binding(json::object& body) {
  if (auto* role = object_in(body, "roleRef")) fill_blank(*role, "apiGroup", rbac_group);
  each(body, "subjects", [](json::object& subject) {
    auto kind = api::string_at(subject, {"kind"});
    if (kind == "User" || kind == "Group") fill_blank(subject, "apiGroup", rbac_group);
  });
}

void check_subject(report& out, const field_path& at, const json::object& subject, scope where) {
  auto name = api::string_at(subject, {"name"}), kind = api::string_at(subject, {"kind"}),
       subject_group = api::string_at(subject, {"apiGroup"});
  if (name.empty()) out.required(at / "name");
  if (kind == "ServiceAccount") {
    if (!name.empty()) out.invalid(at / "name", name, is_dns_subdomain(name));
    if (!subject_group.empty()) out.not_supported(at / "apiGroup", subject_group, {""});
    if (where == scope::cluster && api::string_at(subject, {"namespace"}).empty()) out.required(at / "namespace");
  } else if (kind == "User" || kind == "Group") {
    check_supported(out, at / "apiGroup", subject_group, {rbac_group});
  } else {
    out.not_supported(at / "kind", kind, {"ServiceAccount", "User", "Group"});
  }
}

void check_binding(report& out, const json::object& body, scope where) {
  constexpr field_path role("roleRef"), subjects("subjects");
  auto kind = api::string_at(body, {"roleRef", "kind"});
  check_supported(out, role / "apiGroup", api::string_at(body, {"roleRef", "apiGroup"}), {rbac_group});
  if (where == scope::cluster)
    check_supported(out, role / "kind", kind, {"ClusterRole"});
  else
    check_supported(out, role / "kind", kind, {"Role", "ClusterRole"});
  check_required_name(out, role / "name", api::string_at(body, {"roleRef", "name"}), is_path_segment);
  for (const auto& [at, subject] : objects_in(subjects, api::array_at(body, {"subjects"})))
    check_subject(out, at, subject, where);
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
  for (auto& s : objects_in(array_at(body, {"subjects"}))) {
    if (string_at(s, {"kind"}) != kind) continue;
    auto name = string_at(s, {"name"});
    out.push_back(kind == "ServiceAccount" ? fmt::format("{}/{}", string_at(s, {"namespace"}), name)
                                           : std::string(name));
  }
  return fmt::format("{}", fmt::join(out, ", "));
}

constexpr column binding_columns[] = {
    name_column,
    {"Role", "string", "", 0, "Role that is granted.",
     [](const row& r) {
       return json::value(
           fmt::format("{}/{}", string_at(r.body, {"roleRef", "kind"}), string_at(r.body, {"roleRef", "name"})));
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
