#include "policies/kubelet/images/image_gc.hpp"
#include <algorithm>
#include <tuple>

namespace troupe::policies::node {

namespace {
constexpr std::chrono::minutes least_age{2};
}

void image_gc::see(const std::vector<image>& all, const std::set<std::string>& used, api::time_point now) {
  std::map<std::string, entry> next;
  for (auto& i : all) {
    auto before = images_.find(i.id);
    auto e = before == images_.end() ? entry{.first_seen = now, .was_in_first_list = !has_listed_} : before->second;
    e.size_bytes = i.size_bytes;
    e.in_use = used.contains(i.id);
    if (e.in_use) e.last_used = now;
    next.emplace(i.id, e);
  }
  images_ = std::move(next);
  has_listed_ = true;
}

std::vector<image_gc::image> image_gc::choose(std::uint64_t bytes, api::time_point now, bool urgent) const {
  std::vector<const std::pair<const std::string, entry>*> unused;
  for (auto& each : images_)
    if (const auto& e = each.second; !e.in_use && (now - e.first_seen >= least_age || (urgent && e.was_in_first_list)))
      unused.push_back(&each);
  std::ranges::stable_sort(unused, {}, [](auto* e) { return std::tuple(e->second.last_used, e->second.first_seen); });
  std::vector<image> out;
  std::uint64_t freed = 0;
  for (auto* each : unused) {
    if (freed >= bytes) break;
    freed += each->second.size_bytes;
    out.push_back({each->first, each->second.size_bytes});
  }
  return out;
}

} // namespace troupe::policies::node
