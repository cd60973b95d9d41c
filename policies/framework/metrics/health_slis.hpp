#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::metrics {

struct health_sample {
  std::string_view check, endpoint;
  bool passed = true;
  double count = 0; ///< How often the check had this result.
};

/// Returns the text of `/metrics/slis`: the current result of each check, and the totals by result.
[[nodiscard]] std::string health_slis(const std::vector<health_sample>& current,
                                      const std::vector<health_sample>& totals);

} // namespace troupe::policies::metrics
