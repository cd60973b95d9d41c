#pragma once
#include "tools/kubectl/client/selection.hpp"

namespace troupe::tools::kubectl {

/// Prints objects as --output says. Without it, a line tells what was done to each.
class printer {
public:
  /// Throws for a format that is unknown. `tables`: the command has "wide" and custom columns, too.
  explicit printer(session& s, bool tables = false);

  void print(view object, std::string_view done = {});
  /// "" if none was asked for; "jsonpath" for "jsonpath-file", and so on.
  [[nodiscard]] const std::string& format() const { return format_; }
  /// What follows the "=", or the content of the file that is named there.
  [[nodiscard]] const std::string& argument() const { return argument_; }
  /// Whole objects are printed, not lines about them.
  [[nodiscard]] bool shows_objects() const { return !format_.empty() && format_ != "name"; }

  /// JSON has the members in the order of their struct, as of what kubectl makes itself.
  bool struct_order = false;

private:
  session& session_;
  std::string format_, argument_;
  bool first_ = true;
};

/// A v1 List of them.
[[nodiscard]] json::value list_of(json::array objects, bool with_revision = true);
/// "deployment.apps/web"
[[nodiscard]] std::string title_of(view object);
/// " (dry run)", " (server dry run)" or nothing.
[[nodiscard]] std::string dry_run_note(const session& s);
/// "No resources found in shop namespace." on standard error.
void tell_nothing_found(const std::string& ns);
/// Lines with tabs as a table of `get`.
void print_table(const std::string& lines);

/// Sends the difference between the item and `wanted` as a patch, unless the command is offline, and leaves the result
/// in the item. False if there was no difference.
bool send_change(session& s, item& what, const json::value& wanted, std::string_view manager);

} // namespace troupe::tools::kubectl
