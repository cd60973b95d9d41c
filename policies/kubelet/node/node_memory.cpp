#include "policies/kubelet/node/node_memory.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

constexpr std::string_view page_resource = "hugepages-";

/// Returns 0 unless `name` is `prefix` followed by a possible page size.
std::int64_t page_bytes_after(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return 0;
  const auto size = api::quantity::parse(name.substr(prefix.size()));
  return size && size->value() > 0 && size->value() % 1024 == 0 ? size->value() : 0;
}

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

error_or<std::string> page_size_of_medium(corev1::pod pod, std::string_view medium) {
  if (medium.empty() || medium == "Memory") return std::string();
  const auto wanted = page_bytes_after(medium, "HugePages-");
  if (medium != "HugePages" && wanted == 0)
    return failure(fmt::format(R"(unknown storage medium "{}"; use "", "Memory" or "HugePages-SIZE")", medium));
  std::vector all{pod.spec().resources()};
  for (auto& c : containers_of(pod))
    all.push_back(c.spec.resources());
  std::set<std::int64_t> sizes;
  for (const auto& resources : all)
    for (auto [name, limit] : resources.limits())
      if (const auto bytes = page_bytes_after(name, page_resource); bytes > 0 && (wanted == 0 || bytes == wanted))
        sizes.insert(bytes);
  if (sizes.empty()) return failure("hugePages storage requested, but there is no resource request for huge pages");
  if (sizes.size() > 1) return failure("medium HugePages can't be used if container requests multiple huge page sizes");
  // The size becomes a mount option, so it must not be the pod's own text.
  return page_size_text(*sizes.begin());
}

} // namespace troupe::policies::node
