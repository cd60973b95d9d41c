#pragma once
#include "policies/diagnostics/why/why.hpp"
#include <span>

namespace troupe::policies::inspection {

/// Collects the reasons of one object, without duplicates.
class findings {
public:
  findings(const evidence& of, api::time_point at, std::vector<reason>& all) : subject(of), now(at), all_(all) {}

  void add(observation seen, std::string_view code, std::string text, std::optional<log_source> log = {});
  void add_detailed(observation seen, std::string_view code, std::string_view detail, std::string text,
                    std::optional<log_source> log = {});
  /// A literal could be misspelled. Use a name from codes.hpp.
  template <std::size_t N>
  void add(observation seen, const char (&code)[N], std::string text, std::optional<log_source> log = {}) = delete;
  template <std::size_t N>
  void add_detailed(observation seen, const char (&code)[N], std::string_view detail, std::string text,
                    std::optional<log_source> log = {}) = delete;
  void add(corev1::event event);
  /// Adds the reason of another object, such as its node.
  void append(reason found);
  void add(metav1::condition condition, std::string_view prefix = {});
  /// Adds the condition if it has this status.
  bool add_condition(std::string_view type, std::string_view status);
  /// Adds the newest warning event whose reason is not in `ignored`. A retry gives way to the failure before it.
  void add_warning(std::span<const std::string_view> ignored = {});

  /// Observations of the current state. `part` completes "the ... of pod/web-1".
  [[nodiscard]] observation current(std::string_view part) const {
    return current_observation(part, subject.object, now);
  }
  [[nodiscard]] observation status() const { return current("status"); }
  /// `others` are the objects that the rule compares the spec with, such as "the pods of its namespace".
  [[nodiscard]] observation spec(std::string_view others = {}) const;
  [[nodiscard]] observation sockets(const evidence& pod) const {
    return current_observation("open sockets", pod.object, now);
  }
  /// Of the Ready condition of `subject.node`, or of its absence.
  [[nodiscard]] observation node_state() const;

  /// The number of calls to `add`.
  [[nodiscard]] std::size_t count() const noexcept { return count_; }
  /// Whether one of those calls added more than a notice.
  [[nodiscard]] bool has_problem() const noexcept { return has_problem_; }

  const evidence& subject;
  const api::time_point now;

private:
  std::vector<reason>& all_;
  std::size_t count_ = 0;
  bool has_problem_ = false;
};

/// Returns the ID of the entry in causes.hpp that a component built the message from, or an empty string.
[[nodiscard]] std::string_view cause_of(std::string_view code, std::string_view message);
[[nodiscard]] api::time_point last_write(const api::json::object& object);
[[nodiscard]] bool has_condition(const api::json::object& object, std::string_view type, std::string_view status);
[[nodiscard]] inline std::string_view or_default(std::string_view value, std::string_view fallback) noexcept {
  return value.empty() ? fallback : value;
}

} // namespace troupe::policies::inspection
