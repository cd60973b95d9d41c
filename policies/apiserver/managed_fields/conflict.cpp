#include "policies/apiserver/managed_fields/conflict.hpp"
#include "policies/api/label_syntax.hpp"
#include <fmt/format.h>

namespace troupe::policies::managed_fields {

namespace {

std::string shown_manager(const std::string& identifier) {
  auto who = json::parse(identifier);
  auto out = api::quote_string(api::string_at(who, {"manager"}));
  if (auto subresource = api::string_at(who, {"subresource"}); !subresource.empty())
    out += " with subresource " + api::quote_string(subresource);
  if (api::string_at(who, {"operation"}) == "Update")
    out += fmt::format(" using {}", api::string_at(who, {"apiVersion"}));
  return out;
}

} // namespace

api::status conflict_status(const conflicts& found) {
  api::status out;
  out.code = 409;
  out.reason = "Conflict";
  std::string list;
  for (auto& [identifier, fields] : found) {
    auto who = shown_manager(identifier);
    list += fmt::format("{}conflicts with {}:", list.empty() ? "" : "\n", who);
    for (auto& path : shown_paths(fields)) {
      list += "\n- " + path;
      out.details.causes.push_back({"FieldManagerConflict", "conflict with " + who, path});
    }
  }
  auto& causes = out.details.causes;
  out.message = causes.size() == 1
                    ? fmt::format("Apply failed with 1 conflict: {}: {}", causes[0].message, causes[0].field)
                    : fmt::format("Apply failed with {} conflicts: {}", causes.size(), list);
  return out;
}

} // namespace troupe::policies::managed_fields
