#include "policies/apiserver/admission/plugins.hpp"
#include <fmt/format.h>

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

} // namespace

outcome check_device_access(const request& req, const lookup& view) {
  if (req.resource.group != "resource.k8s.io" || req.ns.empty()) return {};
  auto field = new_admin_access(req);
  if (field.empty()) return {};
  auto space = view.find(types::namespaces, {"", req.ns});
  if (space && api::string_at(space->labels(), {admin_access_label}) == "true") return {};
  auto detail = fmt::format("admin access to devices requires the `{}: true` label on the containing namespace",
                            admin_access_label);
  return api::failure(api::invalid(req.resource.group, req.kind.kind, api::string_at(*req.object, {"metadata", "name"}),
                                   {{api::field_error_type::forbidden, field, {}, detail}}));
}

} // namespace troupe::policies::admission
