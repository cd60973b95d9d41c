#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::metrics {

/// How much CPU time things use now, from counters that somebody reads now and then.
class cpu_rates {
public:
  struct rate {
    std::uint64_t nano_cores = 0;
    std::int64_t window_us = 0; ///< the time that it is the average of
  };
  /// A reading; `started_us`: when the counter was zero, if anybody knows. A smaller counter than the last begins
  /// anew.
  void add(std::string_view id, std::int64_t at_us, std::uint64_t cpu_ns, std::optional<std::int64_t> started_us = {});
  /// Over the last readings that are far enough apart; none with one reading of something that has just started.
  [[nodiscard]] std::optional<rate> of(std::string_view id) const;
  /// Forgets all whose last reading is older.
  void forget_before(std::int64_t at_us);
  [[nodiscard]] std::size_t size() const noexcept { return known_.size(); }

private:
  struct point {
    std::int64_t at_us = 0;
    std::uint64_t cpu_ns = 0;
  };
  std::map<std::string, std::deque<point>, std::less<>> known_; ///< oldest first
};

} // namespace troupe::policies::metrics
