#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::tools::bench {

/// Counts durations in buckets whose width grows with the value, so that every quantile is right within 1/256 of itself
/// at a fixed size (the idea of HdrHistogram). Values are nanoseconds; those above 73 minutes share the last bucket.
class histogram {
public:
  histogram();

  void record(std::uint64_t nanoseconds) noexcept;
  /// Adds what another thread counted.
  void merge(const histogram& other) noexcept;

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  /// Exact; 0 while nothing is recorded.
  [[nodiscard]] std::uint64_t min() const noexcept { return count_ == 0 ? 0 : min_; }
  [[nodiscard]] std::uint64_t max() const noexcept { return max_; }
  [[nodiscard]] double mean() const noexcept;
  /// The smallest recorded value that at least the `quantile` part (0 to 1) of all values does not exceed, rounded up
  /// to the end of its bucket but never above the maximum; 0 while nothing is recorded.
  [[nodiscard]] std::uint64_t at(double quantile) const noexcept;

private:
  [[nodiscard]] static std::size_t bucket_of(std::uint64_t value) noexcept;
  [[nodiscard]] static std::uint64_t last_value_of(std::size_t bucket) noexcept;

  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0, min_ = UINT64_MAX, max_ = 0;
  double sum_ = 0;
};

/// One measured number.
struct figure {
  std::string key;   ///< for scripts, with the unit last: "p99_ms"
  std::string label; ///< for people: "p99"
  double value = 0;
  std::string unit; ///< "ms", "/s"; may be empty
  int digits = 0;   ///< after the decimal point
};

/// What one measurement found.
struct section {
  std::string name;  ///< "create"
  std::string about; ///< the load in words: "64 clients, HTTP/1.1"
  std::vector<figure> figures;
  /// Errors by their kind ("429", "closed"): never hidden among the figures.
  std::vector<std::pair<std::string, std::uint64_t>> errors;
};

struct report {
  std::vector<std::pair<std::string, std::string>> facts; ///< machine, program, server: name and text
  std::vector<std::string> warnings;                      ///< why the figures may not count
  std::vector<section> sections;
};

enum class format { text, json, yaml };
[[nodiscard]] std::optional<format> parse_format(std::string_view name) noexcept;

/// The whole report, ending in a line break. JSON and YAML are the same document: {"machine": {…}, "warnings": […],
/// "results": [{"name": …, "about": …, "figures": {key: value}, "errors": {kind: count}}]}.
[[nodiscard]] std::string render(const report& what, format how);

/// p50, p90, p99, p99.9 and max in milliseconds, as every latency is reported; keys begin with `prefix`.
void add_latencies(section& to, const histogram& values, std::string_view prefix = {});
/// One duration, in milliseconds.
[[nodiscard]] figure milliseconds(std::string key, std::string label, std::uint64_t nanoseconds);
/// Three significant digits whatever the size: how many belong after the point.
[[nodiscard]] int digits_for(double value) noexcept;
/// "12,345.6"
[[nodiscard]] std::string with_separators(double value, int digits);

} // namespace troupe::tools::bench
