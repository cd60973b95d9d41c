#include "policies/kubelet/pod/downward.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/quantity.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

namespace troupe::policies::node {

namespace {

/// Lines of key="value" in order of the keys.
std::string format_map(api::string_map members) {
  const std::map<std::string_view, std::string_view> sorted(members.begin(), members.end());
  std::string out;
  for (auto& [key, value] : sorted)
    out += fmt::format("{}{}={}", out.empty() ? "" : "\n", key, api::quote_string(value));
  return out;
}

/// The x of `prefix['x']`.
std::optional<std::string_view> subscript(std::string_view path, std::string_view prefix) {
  if (!path.starts_with(prefix)) return std::nullopt;
  path.remove_prefix(prefix.size());
  if (path.size() < 4 || !path.starts_with("['") || !path.ends_with("']")) return std::nullopt;
  return path.substr(2, path.size() - 4);
}

} // namespace

error_or<std::string> field_value(corev1::pod pod, std::string_view path, const pod_facts& facts) {
  auto first = [](const std::vector<std::string>& ips) { return ips.empty() ? std::string() : ips.front(); };
  if (path == "metadata.name") return std::string(pod.name());
  if (path == "metadata.namespace") return std::string(pod.ns());
  if (path == "metadata.uid") return std::string(pod.uid());
  if (path == "metadata.labels") return format_map(pod.labels());
  if (path == "metadata.annotations") return format_map(pod.annotations());
  if (auto key = subscript(path, "metadata.labels")) return std::string(pod.labels()[*key]);
  if (auto key = subscript(path, "metadata.annotations")) return std::string(pod.annotations()[*key]);
  if (path == "spec.nodeName") return std::string(pod.spec().node_name());
  if (path == "spec.serviceAccountName") return std::string(pod.spec().service_account_name());
  if (path == "status.hostIP") return first(facts.host_ips);
  if (path == "status.hostIPs") return fmt::format("{}", fmt::join(facts.host_ips, ","));
  if (path == "status.podIP") return first(facts.pod_ips);
  if (path == "status.podIPs") return fmt::format("{}", fmt::join(facts.pod_ips, ","));
  return failure(fmt::format("unsupported fieldPath: {}", path));
}

error_or<std::string> resource_value(corev1::container container, std::string_view resource, api::quantity divisor,
                                     const pod_facts& facts, api::resource_list pod_limits) {
  auto dot = resource.find('.');
  auto list = resource.substr(0, dot);
  auto name = dot == std::string_view::npos ? std::string_view{} : resource.substr(dot + 1);
  bool known = name == "cpu" || name == "memory" || name == "ephemeral-storage" || name.starts_with("hugepages-");
  if ((list != "limits" && list != "requests") || !known)
    return failure(fmt::format("unsupported container resource : {}", resource));
  auto amount = (list == "limits" ? container.resources().limits() : container.resources().requests())[name];
  if (list == "limits" && amount.zero()) amount = pod_limits[name];
  if (list == "limits" && amount.zero()) amount = facts.allocatable[name];
  if (divisor.zero()) divisor = api::quantity::from_units(1);
  bool milli = name == "cpu";
  auto over = milli ? amount.milli() : amount.value(), under = milli ? divisor.milli() : divisor.value();
  return std::to_string(over / under + (over % under > 0 ? 1 : 0));
}

} // namespace troupe::policies::node
