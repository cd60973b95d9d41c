#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include <compare>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::schema {

namespace json = boost::json;

enum class openapi_version : bool { v2, v3 };

/// "#/definitions/…" or "#/components/schemas/…".
[[nodiscard]] std::string openapi_reference(openapi_version version, std::string_view name);

/// The schema of one type as upstream publishes it, with list types, merge keys, defaults and kinds. `versions` are the
/// group versions served, for options that are a kind in each of them: pairs of group and version.
using group_versions = std::set<std::pair<std::string_view, std::string_view>>;
[[nodiscard]] json::object openapi_schema(const type_info& type, openapi_version version,
                                          const group_versions& versions);

/// Names of the types that a type's fields refer to, the scalar ones (Time, Quantity, …) among them.
void add_references(const type_info& type, std::set<std::string_view>& names);
/// The schema of a scalar type by its full name; empty if it is none.
[[nodiscard]] json::object openapi_scalar(std::string_view name, openapi_version version);

/// The descriptions of types and fields for OpenAPI documents. `tables/README.md` explains the file format.
class field_descriptions {
public:
  struct key {
    std::string_view group; ///< The name of the type table, such as "apps"; empty for all groups.
    std::string_view type;  ///< A short name, or "*" and a suffix.
    std::string_view field; ///< Empty for the type itself.
    auto operator<=>(const key&) const = default;
  };
  struct entry {
    key name;
    std::string_view text;
  };

  /// The embedded files. They are parsed at the first call, so a process that serves no OpenAPI never reads them.
  [[nodiscard]] static const field_descriptions& builtin();

  /// Adds the entries of one file, which must outlive this object. It invalidates earlier results of `find`.
  void add(std::string_view group, std::string_view file);
  /// Looks at the type, then at the types that it embeds, then at the patterns. Returns null if nothing matches.
  [[nodiscard]] const entry* find(const type_info& type, std::string_view field = {}) const;
  /// The text of the entry that `find` returns, or an empty string.
  [[nodiscard]] std::string_view text_of(const type_info& type, std::string_view field = {}) const;
  [[nodiscard]] const std::vector<entry>& entries() const noexcept { return entries_; }

private:
  [[nodiscard]] const entry* find_exact(const type_info& type, std::string_view field) const;

  std::vector<entry> entries_;
  std::map<key, std::size_t> exact_;
  std::vector<std::size_t> patterns_;
};

} // namespace troupe::policies::schema
