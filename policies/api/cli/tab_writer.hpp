#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::kubectl {

/// Elastic tab stops, as Go's text/tabwriter: a tab ends a cell, and cells of neighbouring lines form a column.
struct tab_writer {
  std::size_t width_min = 6, padding = 3;
  /// Columns never get narrower, from call to call: for the lines of a watch.
  bool remembers = true;
  std::vector<std::size_t> remembered{};

  [[nodiscard]] std::string aligned(std::string_view text);
};

/// With the measures of `describe`.
[[nodiscard]] std::string aligned_description(std::string_view text);

/// For terminals: the head of an aligned table in bold, and the states in its STATUS column in their colours.
[[nodiscard]] std::string coloured_table(std::string_view table);

} // namespace troupe::policies::kubectl
