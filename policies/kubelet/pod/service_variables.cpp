#include "policies/kubelet/pod/service_variables.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::node {

namespace {

std::string variable_name(std::string_view name) { return text::upper(text::replace_all(name, "-", "_")); }

void add_service(corev1::service service, std::vector<std::pair<std::string, std::string>>& out) {
  auto name = variable_name(service.name());
  std::string ip(service.spec().cluster_ip());
  const auto ports = service.spec().ports();
  if (ports.empty()) return;
  auto first = std::to_string(ports[0].port());
  out.emplace_back(name + "_SERVICE_HOST", ip);
  out.emplace_back(name + "_SERVICE_PORT", first);
  for (auto p : ports)
    if (auto port_name = p.name(); !port_name.empty())
      out.emplace_back(fmt::format("{}_SERVICE_PORT_{}", name, variable_name(port_name)), std::to_string(p.port()));
  bool is_first = true;
  for (auto p : ports) {
    auto number = p.port();
    auto upper = std::string(p.protocol().empty() ? "TCP" : p.protocol());
    const auto lower = text::lower(upper);
    auto url = fmt::format("{}://{}", lower, text::join_host_port(ip, number));
    if (is_first) out.emplace_back(name + "_PORT", url);
    is_first = false;
    auto prefix = fmt::format("{}_PORT_{}_{}", name, number, upper);
    out.emplace_back(prefix, url);
    out.emplace_back(prefix + "_PROTO", lower);
    out.emplace_back(prefix + "_PORT", std::to_string(number));
    out.emplace_back(prefix + "_ADDR", ip);
  }
}

} // namespace

std::vector<std::pair<std::string, std::string>> service_variables(const std::vector<api::object_ptr>& services,
                                                                   std::string_view ns, bool links) {
  // A service of the pod's namespace hides default/kubernetes where it has the same name.
  std::map<std::string_view, api::object_ptr> chosen;
  for (auto& s : services) {
    auto ip = corev1::service(*s).spec().cluster_ip();
    if (ip.empty() || ip == "None") continue;
    if (links && s->ns() == ns) chosen.insert_or_assign(s->name(), s);
    if (s->ns() == "default" && s->name() == "kubernetes") chosen.emplace(s->name(), s);
  }
  std::vector<std::pair<std::string, std::string>> out;
  for (auto& [name, service] : chosen) add_service(*service, out);
  return out;
}

} // namespace troupe::policies::node
