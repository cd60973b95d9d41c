#pragma once
#include "tools/kubectl/client/selection.hpp"

namespace troupe::tools::kubectl {

/// A description while it is written: lines with tabs, two spaces of indentation a level.
class page {
public:
  template <class... Args> void line(int level, fmt::format_string<Args...> format, Args&&... args) {
    put(level, fmt::vformat(format, fmt::make_format_args(args...)));
  }
  /// "Title:", a tab and the value.
  void field(int level, std::string_view title, std::string_view value) { line(level, "{}:\t{}", title, value); }
  void field(int level, std::string_view title, view value) { field(level, title, value.text()); }
  /// The same if the value is there.
  void optional(int level, std::string_view title, view value);
  /// One value a line, or "<none>"; `continued` stands before the tab of each further line.
  void list(int level, std::string_view title, const words& values, std::string_view continued = {});
  /// Titles with tabs between them, and dashes below.
  void table_head(int level, std::string_view titles);

  /// Name, and namespace if it has one.
  void names(view object);
  /// Labels and annotations.
  void marks(int level, view metadata);
  void annotations(int level, view metadata);
  void controller(view object);
  /// Ends all columns.
  void flush();
  [[nodiscard]] std::string finished();
  /// What was written since `flush`, with its tabs.
  [[nodiscard]] const std::string& unaligned() const { return open_; }

private:
  void put(int level, const std::string& text);
  std::string done_, open_;
};

/// "Mon, 02 Jan 2006 15:04:05 -0700", in local time.
[[nodiscard]] std::string long_time(view time);
/// "[a b]", as Go prints a list.
[[nodiscard]] std::string bracketed(view list);
[[nodiscard]] words pair_lines(view map);
[[nodiscard]] std::string selector_or(view selector, std::string_view missing, std::string_view empty = "<none>");
/// As `select_items`, but what the user may not see is as if it were not there.
[[nodiscard]] std::vector<item> related(session& s, const resource_type& type, const std::string& ns,
                                        const std::string& labels = {}, const std::string& fields = {});

void write_template(page& to, view pod);
void write_volumes(page& to, view volumes, std::string_view indent);
/// Type and settings of the one source that a volume or a PersistentVolume's spec has.
void write_volume_source(page& to, view volume);

// One for each kind, or for some alike.
using describer = void (*)(page&, session&, const item&);
void describe_pod(page& to, session& s, const item& what);
void describe_deployment(page& to, session& s, const item& what);
void describe_replica_set(page& to, session& s, const item& what);
void describe_stateful_set(page& to, session& s, const item& what);
void describe_daemon_set(page& to, session& s, const item& what);
void describe_job(page& to, session& s, const item& what);
void describe_cron_job(page& to, session& s, const item& what);
void describe_autoscaler(page& to, session& s, const item& what);
void describe_budget(page& to, session& s, const item& what);
void describe_service(page& to, session& s, const item& what);
void describe_endpoints(page& to, session& s, const item& what);
void describe_endpoint_slice(page& to, session& s, const item& what);
void describe_ingress(page& to, session& s, const item& what);
void describe_network_policy(page& to, session& s, const item& what);
void describe_node(page& to, session& s, const item& what);
void describe_namespace(page& to, session& s, const item& what);
void describe_quota(page& to, session& s, const item& what);
void describe_limit_range(page& to, session& s, const item& what);
void describe_priority_class(page& to, session& s, const item& what);
void describe_config_map(page& to, session& s, const item& what);
void describe_secret(page& to, session& s, const item& what);
void describe_claim(page& to, session& s, const item& what);
void describe_volume(page& to, session& s, const item& what);
void describe_storage_class(page& to, session& s, const item& what);
void describe_service_account(page& to, session& s, const item& what);
void describe_role(page& to, session& s, const item& what);
void describe_binding(page& to, session& s, const item& what);

/// An object in detail, with what the server has about it. Kinds without a form of their own show all their fields.
[[nodiscard]] std::string describe(session& s, const item& what);
/// A pod template, as `rollout history` shows it.
[[nodiscard]] std::string describe_template(view pod);
/// Rules of roles as sorted lines with tabs, one for each resource or path.
[[nodiscard]] words rule_lines(const std::vector<view>& rules);

} // namespace troupe::tools::kubectl
