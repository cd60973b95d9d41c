#pragma once
#include "policies/api/cli/text.hpp"
#include "policies/api/time.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::kubectl {

struct table_options {
  bool headers = true, wide = false, with_namespace = false, show_labels = false;
  std::string kind{};  ///< stands before each name; may be empty
  std::string event{}; ///< of a watch, in a column of its own; may be empty
  words label_columns{};
};

/// A Table of the server as lines with tabs.
[[nodiscard]] std::string table_lines(view table, const table_options& options);
/// The Table of names and ages, for servers that make none.
[[nodiscard]] json::value plain_table(const std::vector<view>& objects, api::time_point now);
/// `columns` is "NAME:.metadata.name,NODE:.spec.nodeName".
[[nodiscard]] std::string custom_column_lines(const std::vector<view>& objects, std::string_view columns, bool headers);
/// The places of the objects in the order of a field: numbers and quantities by value, other text by bytes.
[[nodiscard]] std::vector<std::size_t> order_by(const std::vector<view>& objects, std::string_view path);
/// "3m20s" since an RFC 3339 time, or "<unknown>".
[[nodiscard]] std::string age_of(view time, api::time_point now);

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
