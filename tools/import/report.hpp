#pragma once
#include "tools/kubectl/command.hpp"

namespace troupe::tools::kubectl::importing {

/// Prints progress or a note. With --output, it goes to standard error.
template <class... Args> void inform(const arguments& flags, fmt::format_string<Args...> format, Args&&... args) {
  const auto line = printable(fmt::vformat(format, fmt::make_format_args(args...)));
  flags.given("output") ? write_err(line) : write_out(line);
}

/// Prints the `columns` of the report's `items` as a table. With --output, it prints the whole report in that format.
void print_report(const arguments& flags, const json::value& report, const words& columns);

[[nodiscard]] item identity_of(view object, const std::string& file = {});
[[nodiscard]] json::object report_row(std::string_view verdict, const item& what, const std::string& reason);
/// Prints a report of such rows. The table only counts the objects that are skipped for a routine reason.
void print_object_report(const arguments& flags, json::value report);

} // namespace troupe::tools::kubectl::importing
