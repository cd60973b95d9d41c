#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::controllers {

/// Completion indexes of an indexed Job. There may be 10⁵ of them, so they are kept and written as ranges: "0,2-5,7".
class job_indexes {
public:
  struct range {
    std::int64_t first = 0;
    std::int64_t last = 0;
  };

  job_indexes() = default;
  explicit job_indexes(const std::set<std::int64_t>& indexes);
  /// What is no range is left out, and so is what is not below `completions`: a Job may have shrunk.
  [[nodiscard]] static job_indexes parse(std::string_view text, std::int64_t completions);

  void add(const job_indexes& others);
  [[nodiscard]] bool contains(std::int64_t index) const noexcept;
  [[nodiscard]] std::int64_t size() const noexcept;
  [[nodiscard]] bool empty() const noexcept { return ranges_.empty(); }
  /// How many indexes are in both.
  [[nodiscard]] std::int64_t common_with(const job_indexes& others) const noexcept;
  /// The first indexes below `completions` that are not in here, `count_max` at most.
  [[nodiscard]] std::vector<std::int64_t> missing(std::int64_t completions, std::size_t count_max) const;
  [[nodiscard]] std::string text() const;

private:
  void append(range next);
  std::vector<range> ranges_; ///< in order; between two of them at least one index is missing
};

} // namespace troupe::policies::controllers
