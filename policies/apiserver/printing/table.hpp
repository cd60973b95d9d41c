#pragma once
#include "policies/api/json.hpp"
#include "policies/api/object.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/status.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/registry/core/pod/status_summary.hpp"
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::printing {

namespace json = boost::json;

/// One object on its way into a table. `now` makes the ages.
struct row {
  const json::object& body;
  api::time_point now;
  /// Computed by the first cell that asks: three cells of a pod share it.
  mutable std::optional<pod_status> pod{};
};

/// One column: what the client shows as its head, and how the cell comes about.
struct column {
  std::string_view name;
  std::string_view type;   ///< "string", "integer", "boolean" or "date", as in OpenAPI
  std::string_view format; ///< "name" for the object's name, which clients treat apart
  int priority;            ///< above 0: only with wide output
  std::string_view description;
  json::value (*cell)(const row&);
};

/// Columns of one kind, in order.
using columns = std::span<const column>;

/// Name and time of creation, for kinds that have no columns of their own.
[[nodiscard]] columns default_columns() noexcept;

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

/// Age of an RFC 3339 time, or "<unknown>" where there is none.
[[nodiscard]] std::string age(std::string_view time, api::time_point now);
/// "k=v" pairs in order of key; "<none>" if there are none. Null pointer means none.
[[nodiscard]] std::string label_pairs(const json::object* labels);
/// A meta/v1 LabelSelector as text; "<none>" if it is empty or missing, "<error>" if it is malformed.
[[nodiscard]] std::string selector_text(const json::object* selector);
/// One member (`name`, `image`) of all containers of a pod spec, joined by commas.
[[nodiscard]] std::string container_list(const json::object* pod_spec, std::string_view member);
/// At most `most` items joined by `separator`, then how many more there are: "a,b,c + 2 more...".
[[nodiscard]] std::string clipped(const std::vector<std::string>& items, std::size_t most, std::string_view separator);
/// A number, string or boolean as text; `otherwise` for anything else.
[[nodiscard]] std::string scalar_text(const json::value* value, std::string_view otherwise);
/// The condition of a type in `status.conditions`, or null pointer.
[[nodiscard]] const json::object* condition(const json::object& body, std::string_view type) noexcept;
/// Number of items or members of the array or object at `where`.
[[nodiscard]] std::int64_t count_at(const json::object& body, api::path where) noexcept;
/// "RWO,ROX" from a list of access modes, each once, in the order of the API.
[[nodiscard]] std::string access_modes(const json::array* modes);
/// Text or `otherwise` where it is missing or empty.
[[nodiscard]] json::value text_or(const json::object& body, api::path where, std::string_view otherwise);

inline json::value name_cell(const row& r) { return json::value(api::string_at(r.body, {"metadata", "name"})); }
inline json::value age_cell(const row& r) {
  return json::value(age(api::string_at(r.body, {"metadata", "creationTimestamp"}), r.now));
}

inline constexpr column name_column{"Name",   "string", "name", 0, "Name of the object.",
                                    name_cell};
inline constexpr column age_column{"Age", "string", "", 0, "Time since the object was created.", age_cell};

} // namespace troupe::policies::printing
