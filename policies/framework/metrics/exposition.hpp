#pragma once
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::policies::metrics {

/// Names and values; the values are escaped when they are written.
using labels = std::vector<std::pair<std::string_view, std::string_view>>;

inline constexpr std::string_view exposition_type = "text/plain; version=0.0.4; charset=utf-8";

/// A page in Prometheus' text format. Families come one after another, each with its samples; one without samples is
/// left out.
class exposition {
public:
  void family(std::string_view name, std::string_view type, std::string_view help);
  /// `at_us`: when the value was true, microseconds since 1970; 0: now.
  void add(const labels& by, double value, std::int64_t at_us = 0) { line({}, by, value, at_us); }
  /// Writes a family that has one sample without labels.
  void scalar(std::string_view name, std::string_view type, std::string_view help, double value,
              std::int64_t at_us = 0) {
    family(name, type, help);
    add({}, value, at_us);
  }
  /// A histogram of the family: how many were at most each bound (the last bound is infinity), and their sum.
  void histogram(const labels& by, const std::vector<double>& bounds, const std::vector<std::uint64_t>& counts,
                 double sum);
  [[nodiscard]] std::string text() && { return std::move(text_); }

private:
  void line(std::string_view suffix, const labels& by, double value, std::int64_t at_us = 0);
  std::string text_, head_, name_;
};

struct health_sample {
  std::string_view check, endpoint;
  bool passed = true;
  double count = 0; ///< How often the check had this result.
};

/// Returns the text of `/metrics/slis`: the current result of each check, and the totals by result.
[[nodiscard]] std::string health_slis(const std::vector<health_sample>& current,
                                      const std::vector<health_sample>& totals);

} // namespace troupe::policies::metrics
