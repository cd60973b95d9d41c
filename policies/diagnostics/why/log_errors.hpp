#pragma once
#include "policies/diagnostics/why/why.hpp"

namespace troupe::policies::inspection {

enum class log_error_kind : std::uint8_t {
  no_space,
  read_only,
  port_in_use,
  limit,
  format,
  tls,
  lookup,
  connection,
  unauthorized,
  http,
  denied,
  missing,
  other, ///< The line only has a word such as "error".
};

struct logged_line {
  std::optional<api::time_point> time;
  std::string_view content;
};

struct logged_error {
  log_error_kind kind;
  std::string line;
  std::optional<api::time_point> time = {};
};

/// Splits a log that was read with timestamps, and omits empty lines.
[[nodiscard]] std::vector<logged_line> parse_logged_lines(std::string_view log);
/// Returns the latest line of each kind of error that has repeated and has not stopped, most specific first.
[[nodiscard]] std::vector<logged_error> ongoing_errors(const std::vector<logged_line>& lines, api::time_point now);
/// Returns the last line if the log ends with a loop that has said for some time that it is waiting.
[[nodiscard]] std::optional<logged_error> ongoing_wait(const std::vector<logged_line>& lines);
/// Returns the errors just before the exit of a container, last one first.
[[nodiscard]] std::vector<logged_error> final_errors(const std::vector<logged_line>& lines);
/// `phrases` are in lowercase and separated by '|'. The case of `input` is ignored.
[[nodiscard]] bool has_phrase(std::string_view input, std::string_view phrases);
/// Returns the names, addresses and paths in `input`: runs of letters, digits and `punctuation`.
[[nodiscard]] std::vector<std::string_view> terms_in(std::string_view input, std::string_view punctuation);

} // namespace troupe::policies::inspection
