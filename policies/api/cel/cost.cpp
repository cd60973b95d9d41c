#include "policies/api/cel/cost.hpp"
#include <algorithm>

namespace troupe::policies::cel {

std::uint64_t call_cost(pricing price, std::uint64_t first, std::uint64_t second, std::uint64_t made) noexcept {
  constexpr std::uint64_t name_pattern_cost = 32;
  switch (price) {
  case pricing::scan:
  case pricing::encode:
  case pricing::quote:
  case pricing::format:
  case pricing::traversal:
    return scan_cost(first);
  case pricing::scan_twice:
  case pricing::replace:
  case pricing::split:
    return scan_cost(times(first, 2));
  case pricing::affix:
    return scan_cost(second);
  case pricing::comparison:
    return scan_cost(std::min(first, second));
  case pricing::join_texts:
    return scan_cost(plus(first, second));
  case pricing::membership:
    return second;
  case pricing::substring_search:
    return times(scan_cost(first), scan_cost(second));
  case pricing::regex:
    return times(scan_cost(plus(first, 1)), second / 4 + (second % 4 != 0));
  case pricing::join:
    return scan_cost(made);
  case pricing::pairs:
    return plus(times(first, second), 1);
  case pricing::pairs_twice:
    return plus(times(times(first, second), 2), 1);
  case pricing::new_list:
  case pricing::range:
    return plus(made, list_cost + 1);
  case pricing::flatten:
    return plus(first, list_cost + 1);
  case pricing::sort:
    return plus(times(times(first, first), 2), list_cost + 1);
  case pricing::validate:
    return times(scan_cost(second), name_pattern_cost);
  default:
    return 1;
  }
}

} // namespace troupe::policies::cel
