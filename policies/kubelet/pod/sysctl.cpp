#include "policies/kubelet/pod/admission.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::node {

namespace {

using kernel_version = std::pair<int, int>;

struct safe_sysctl {
  std::string_view name;
  kernel_version since{0, 0}; ///< from when on each network namespace has its own
};
constexpr safe_sysctl safe_sysctls[] = {
    {"kernel.shm_rmid_forced"},
    {"net.ipv4.ip_local_port_range"},
    {"net.ipv4.tcp_syncookies"},
    {"net.ipv4.ping_group_range"},
    {"net.ipv4.ip_unprivileged_port_start"},
    {"net.ipv4.ip_local_reserved_ports", {3, 16}},
    {"net.ipv4.tcp_keepalive_time", {4, 5}},
    {"net.ipv4.tcp_fin_timeout", {4, 6}},
    {"net.ipv4.tcp_keepalive_intvl", {4, 5}},
    {"net.ipv4.tcp_keepalive_probes", {4, 5}},
    {"net.ipv4.tcp_rmem", {4, 15}},
    {"net.ipv4.tcp_wmem", {4, 15}},
};

kernel_version version_of(std::string_view release) {
  kernel_version out{0, 0};
  const char *begin = release.data(), *end = begin + release.size();
  auto [dot, problem] = std::from_chars(begin, end, out.first);
  if (problem == std::errc{} && dot != end && *dot == '.') std::from_chars(dot + 1, end, out.second);
  return out;
}

/// "ipc" or "net"; empty where the whole node shares the setting.
std::string_view namespace_of(std::string_view name) {
  if (name.starts_with("kernel.shm") || name.starts_with("kernel.msg") || name == "kernel.sem" ||
      name.starts_with("fs.mqueue."))
    return "ipc";
  return name.starts_with("net.") ? "net" : "";
}

bool matches(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return pattern == name;
  pattern.remove_suffix(1);
  return name.starts_with(pattern);
}

bool is_safe(std::string_view name, std::string_view kernel) {
  return std::any_of(std::begin(safe_sysctls), std::end(safe_sysctls),
                     [&](auto& s) { return s.name == name && (kernel.empty() || version_of(kernel) >= s.since); });
}

/// Parts of lower case, digits, '-' and '_' between dots, and perhaps a star at the end.
bool is_pattern(std::string_view text) {
  constexpr std::size_t length_max = 253;
  if (text.ends_with('*')) text.remove_suffix(1);
  return !text.empty() && text.size() <= length_max && text.find("..") == std::string_view::npos && text[0] != '.' &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos;
}

} // namespace

std::string sysctl_name(std::string_view text) {
  std::string out(text);
  // The first separator says which one it is; the other stands for itself, as in the name of an interface.
  auto first = out.find_first_of("./");
  if (first == std::string::npos || out[first] == '.') return out;
  for (auto& c : out)
    c = c == '/' ? '.' : c == '.' ? '/' : c;
  return out;
}

error_or<std::vector<std::string>> sysctl_patterns(std::string_view list) {
  std::vector<std::string> out;
  for (const auto part : text::split(list, ',')) {
    auto pattern = sysctl_name(part);
    if (pattern.empty()) continue;
    if (!is_pattern(pattern))
      return failure(fmt::format("\"{}\" is neither the name of a sysctl nor a pattern like kernel.msg*", pattern));
    if (namespace_of(pattern.substr(0, pattern.find('*'))).empty())
      return failure(fmt::format("the sysctls \"{}\" are not known to be namespaced", pattern));
    out.push_back(std::move(pattern));
  }
  return out;
}

error_or<> check_allowed_sysctls(corev1::pod pod, std::string_view kernel, const std::vector<std::string>& allowed) {
  for (auto entry : pod.spec().security_context().sysctls()) {
    auto name = sysctl_name(entry.name());
    auto space = namespace_of(name);
    bool known = is_safe(name, kernel) ||
                 std::any_of(allowed.begin(), allowed.end(), [&](auto& pattern) { return matches(pattern, name); });
    if (space.empty() || !known) return failure(fmt::format("forbidden sysctl: \"{}\" not allowlisted", name));
    if (space == "ipc" ? pod.spec().host_ipc() : pod.spec().host_network())
      return failure(fmt::format("forbidden sysctl: \"{}\" not allowed with host {} enabled", name, space));
  }
  return {};
}

} // namespace troupe::policies::node
