#include "policies/kubelet/node/node_memory.hpp"
#include "policies/kubelet/node/pressure.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

constexpr std::string_view page_resource = "hugepages-", page_medium = "HugePages";

std::string scaled(std::int64_t bytes, std::string_view suffix) {
  constexpr std::string_view units = "KMGTP";
  std::size_t unit = 0;
  for (bytes /= 1024; bytes >= 1024 && bytes % 1024 == 0 && unit + 1 < units.size(); bytes /= 1024)
    ++unit;
  return fmt::format("{}{}{}", bytes, units[unit], suffix);
}

} // namespace

std::string page_size_text(std::int64_t bytes) { return scaled(bytes, "i"); }

std::int64_t swap_limit(corev1::pod pod, corev1::container container, const node_memory& node) {
  if (node.swap_bytes <= 0) return -1;
  auto request = container.resources().requests()["memory"], limit = container.resources().limits()["memory"];
  if (!node.limited_swap || node.bytes <= 0 || qos_of(pod) != qos_class::burstable || is_critical(pod) ||
      request.zero() || request == limit)
    return 0;
  return static_cast<std::int64_t>(static_cast<double>(request.value()) / static_cast<double>(node.bytes) *
                                   static_cast<double>(node.swap_bytes));
}

std::map<std::string, std::int64_t> huge_page_limits(corev1::container container, const node_memory& node) {
  std::map<std::string, std::int64_t> out;
  for (auto size : node.page_sizes)
    out[scaled(size, "B")] = container.resources().limits()[std::string(page_resource) + page_size_text(size)].value();
  return out;
}

tl::expected<std::string, std::string> page_size_of_medium(corev1::pod pod, std::string_view medium) {
  if (!medium.starts_with(page_medium)) return std::string();
  if (medium.size() > page_medium.size() + 1) return std::string(medium.substr(page_medium.size() + 1));
  std::set<std::string> sizes;
  for (auto& c : containers_of(pod))
    for (auto [name, limit] : c.spec.resources().limits())
      if (name.starts_with(page_resource)) sizes.emplace(name.substr(page_resource.size()));
  if (sizes.empty())
    return tl::unexpected(std::string("hugePages storage requested, but there is no resource request for huge pages"));
  if (sizes.size() > 1)
    return tl::unexpected(std::string("medium HugePages can't be used if container requests multiple huge page sizes"));
  return *sizes.begin();
}

} // namespace troupe::policies::node
