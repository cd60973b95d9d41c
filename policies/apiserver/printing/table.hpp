#pragma once
#include "policies/api/object.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/status.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/printing/printer.hpp"
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::policies::printing {

namespace json = boost::json;

/// What a row carries beside its cells (query parameter `includeObject`). The first value is the default.
enum class include_object : std::uint8_t { metadata, none, object };
/// Empty text means `metadata`; 400 for a word that is none of the three.
[[nodiscard]] api::result<include_object> parse_include_object(std::string_view query_value);

/// How a table was asked for.
struct table_request {
  std::string version = "v1";          ///< of meta.k8s.io: "v1" or "v1beta1"
  include_object include = include_object::metadata;
  api::time_point now;
  const columns* shown = nullptr; ///< of the kind; null: those of all kinds
  std::function<json::array(const row&)> cells{}; ///< where the columns have no functions for them
};

/// Kubernetes sends the columns only with the first event of a watch.
enum class head : std::uint8_t { with_columns, without_columns };

/// Returns the JSON of a Table up to its first row.
[[nodiscard]] std::string table_head(const json::object& metadata, const table_request& request, head columns_wanted);
void append_row(std::string& out, const api::group_version_kind& kind, const json::object& body,
                const table_request& request);
/// Returns the JSON of a Table with one row.
[[nodiscard]] std::string table_of_event(const api::group_version_kind& kind, const json::object& body,
                                          const table_request& request, head columns_wanted);

} // namespace troupe::policies::printing
