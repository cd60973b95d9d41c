#include "policies/kubelet/volumes/atomic_layout.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

std::optional<atomic_write> plan_atomic_write(const volume_files& present, const volume_files& wanted, bool first,
                                              api::time_point now) {
  if (!first && present == wanted) return std::nullopt;
  atomic_write out;
  auto text = api::format_micro_time(now); // 2026-11-22T16:00:00.123456Z
  std::replace(text.begin(), text.end(), '-', '_');
  std::replace(text.begin(), text.end(), 'T', '_');
  std::replace(text.begin(), text.end(), ':', '_');
  text.pop_back();
  out.directory = fmt::format("..{}000", text);
  return out;
}

} // namespace troupe::policies::node
