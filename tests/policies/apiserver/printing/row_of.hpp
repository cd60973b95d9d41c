#pragma once
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include <boost/json.hpp>
#include <string>
#include <string_view>

namespace troupe::policies::printing {

inline json::object table_row(const api::group_version_kind& kind, const json::object& body,
                              const table_request& request) {
  return json::parse(table_of_event(kind, body, request, head::without_columns)).at("rows").at(0).as_object();
}

/// All tables of these tests are made at this instant.
inline api::time_point noon() { return *api::parse_time("2026-11-22T12:00:00Z"); }

/// The cells of one object as JSON text.
inline std::string row_of(std::string_view group, std::string_view kind, std::string_view document) {
  auto body = json::parse(document).as_object();
  const api::group_version_kind type{std::string(group), "v1", std::string(kind)};
  auto row = table_row(type, body, {.now = noon(), .shown = kinds::of(type).columns});
  return json::serialize(row.at("cells"));
}

/// A document with metadata (name "x", made an hour before noon) and the given members.
inline std::string made(std::string_view members) {
  return R"({"metadata":{"name":"x","creationTimestamp":"2026-11-22T11:00:00Z"},)" + std::string(members) + "}";
}

} // namespace troupe::policies::printing
