#pragma once
#include <span>
#include <string_view>

namespace troupe::policies::schema {

/// One of the files in `tables/`, as it was when the program was built.
struct embedded_table {
  std::string_view name;
  std::string_view text;
};

/// The files that describe types, one per API group.
[[nodiscard]] std::span<const embedded_table> type_tables() noexcept;
/// `off.json`: by type, the fields whose feature is off in the release that is served.
[[nodiscard]] std::string_view disabled_table() noexcept;
/// `resources.json`.
[[nodiscard]] std::string_view resource_table() noexcept;
/// The files in `descriptions/`, named like the type tables. The last one, `common.txt`, has an empty name.
[[nodiscard]] std::span<const embedded_table> description_tables() noexcept;
/// A checksum of all these files. The build computes it, so that the process does not have to read them.
[[nodiscard]] std::string_view tables_checksum() noexcept;

} // namespace troupe::policies::schema
