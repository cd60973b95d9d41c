#include "policies/proxy/gateway/resources.hpp"

namespace troupe::policies::gateway {

std::vector<api::group_resource> followed_types(const std::function<bool(const api::group_resource&)>& is_installed) {
  if (!is_installed(classes_type) || !is_installed(gateways_type)) return {};
  std::vector<api::group_resource> out{classes_type,  gateways_type, grants_type,    backend_tls_type,
                                       services_type, secrets_type,  namespaces_type};
  for (auto& each : route_kinds)
    out.push_back(each.type());
  std::erase_if(out, [&](auto& type) { return !is_installed(type); });
  return out;
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (char c : text.substr(0, 253))
    out += c >= ' ' && c <= '~' ? c : '?';
  return out + '"';
}

std::optional<std::string_view> common_hosts(std::string_view one, std::string_view other) noexcept {
  auto covers = [](std::string_view wide, std::string_view narrow) {
    return wide.empty() || wide == narrow || (wide.starts_with("*.") && narrow.ends_with(wide.substr(1)));
  };
  if (covers(one, other)) return other;
  if (covers(other, one)) return one;
  return std::nullopt;
}

} // namespace troupe::policies::gateway
