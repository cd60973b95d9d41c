#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::admission {

namespace {

constexpr std::string_view admin_access_label = "resource.kubernetes.io/admin-access";

/// The path of the first entry of the list with `adminAccess`; empty if there is none.
std::string admin_access_in(const json::array* list, std::string_view path) {
  for (std::size_t i = 0; list && i < list->size(); ++i)
    if (api::bool_at((*list)[i], {"exactly", "adminAccess"}) || api::bool_at((*list)[i], {"adminAccess"}))
      return fmt::format("{}[{}].adminAccess", path, i);
  return {};
}

/// Requests cannot change, and an allocation only by being taken away first.
std::string new_admin_access(const request& req) {
  auto& body = *req.object;
  if (req.subresource == "status") {
    if (req.old && api::object_at(*req.old, {"status", "allocation"})) return {};
    return admin_access_in(api::array_at(body, {"status", "allocation", "devices", "results"}),
                           "status.allocation.devices.results");
  }
  if (req.old) return {};
  auto* of_template = api::array_at(body, {"spec", "spec", "devices", "requests"});
  return admin_access_in(of_template ? of_template : api::array_at(body, {"spec", "devices", "requests"}),
                         "spec.devices.requests");
}

outcome forbid_field(const request& req, const std::string& field, const std::string& detail) {
  return api::failure(api::invalid(req.resource.group, req.kind.kind, api::string_at(*req.object, {"metadata", "name"}),
                                   {{api::field_error_type::forbidden, field, {}, detail}}));
}

outcome forbid_change(const request& req, const std::string& field, std::string_view verb,
                      std::string_view subresource) {
  return forbid_field(req, "status." + field,
                      fmt::format(R"(this change is forbidden: User "{}" cannot {} resource "resourceclaims/{}" )"
                                  R"(in API group "resource.k8s.io")",
                                  req.by.name, verb, subresource));
}

/// Admission cannot tell an update from a patch, so a permission for either verb counts.
bool may_write(const request& req, const std::string& verb_prefix, const std::string& subresource, std::string_view ns,
               std::string_view name) {
  const api::group_resource type{req.resource.group, "resourceclaims/" + subresource};
  return req.may != nullptr &&
         ((*req.may)(verb_prefix + "update", type, ns, name) || (*req.may)(verb_prefix + "patch", type, ns, name));
}

/// Whether the user is a ServiceAccount of a pod on the one node that the claim is allocated for.
bool runs_on_allocated_node(const request& req) {
  const auto own = req.by.extra.find("authentication.kubernetes.io/node-name");
  const auto* terms = api::array_at(*req.object, {"status", "allocation", "nodeSelector", "nodeSelectorTerms"});
  if (!req.by.name.starts_with("system:serviceaccount:") || own == req.by.extra.end() || own->second.size() != 1 ||
      terms == nullptr || terms->size() != 1)
    return false;
  json::object field{{"key", "metadata.name"}, {"operator", "In"}};
  field["values"].emplace_array().emplace_back(own->second.front());
  json::object term;
  term["matchFields"].emplace_array().push_back(std::move(field));
  return api::semantically_equal(terms->front(), term);
}

std::map<std::string, json::array> device_statuses_by_driver(const json::object& claim) {
  std::map<std::string, json::array> out;
  for (const auto& device : api::list_at(claim, {"status", "devices"}))
    out[std::string(api::string_at(device, {"driver"}))].push_back(device);
  return out;
}

/// Allocating a claim and reporting the status of a driver's devices each need their own permission.
outcome check_status_permissions(const request& req) {
  const auto changes = [&](std::string_view field) {
    return !schema::equal_at(schema::builtin_type("resource.v1.ResourceClaim"), *req.old, *req.object,
                             {"status", field});
  };
  if ((changes("allocation") || changes("reservedFor")) && !may_write(req, "", "binding", "", ""))
    return forbid_change(req, "allocation", "update", "binding");
  if (!api::object_at(*req.object, {"status", "allocation"})) return {};
  auto before = device_statuses_by_driver(*req.old), after = device_statuses_by_driver(*req.object);
  for (const auto& [driver, devices] : before)
    after.try_emplace(driver);
  const bool local = runs_on_allocated_node(req);
  for (const auto& [driver, devices] : after) {
    if (std::ranges::is_permutation(devices, before[driver])) continue;
    if (may_write(req, "arbitrary-node:", "driver", req.ns, driver)) continue;
    if (local && may_write(req, "associated-node:", "driver", req.ns, driver)) continue;
    return forbid_change(req, "devices", local ? "associated-node:update" : "arbitrary-node:update", "driver");
  }
  return {};
}

} // namespace

outcome check_device_access(const request& req, const lookup& view) {
  if (req.resource.group != "resource.k8s.io" || req.ns.empty()) return {};
  if (req.subresource == "status" && req.old != nullptr)
    if (auto allowed = check_status_permissions(req); !allowed) return allowed;
  auto field = new_admin_access(req);
  if (field.empty()) return {};
  auto space = view.find(types::namespaces, {"", req.ns});
  if (space && api::string_at(space->labels(), {admin_access_label}) == "true") return {};
  auto detail = fmt::format("admin access to devices requires the `{}: true` label on the containing namespace",
                            admin_access_label);
  return forbid_field(req, field, detail);
}

} // namespace troupe::policies::admission
