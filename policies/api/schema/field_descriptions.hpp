#pragma once
#include "policies/api/schema/type.hpp"
#include <compare>
#include <map>
#include <string_view>
#include <vector>

namespace troupe::policies::schema {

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
