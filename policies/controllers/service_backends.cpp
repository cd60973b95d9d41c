#include "policies/controllers/service_backends.hpp"
#include "policies/api/selector.hpp"
#include "policies/controllers/pods.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::bool_at, api::find, api::int_at, api::object_at, api::string_at;

std::int64_t named_port(const json::array& containers, std::string_view name, std::string_view protocol) {
  for (auto& container : containers) {
    auto* ports = array_at(container, {"ports"});
    if (!ports) continue;
    for (auto& p : *ports)
      if (string_at(p, {"name"}) == name && string_at(p, {"protocol"}, "TCP") == protocol)
        return int_at(p, {"containerPort"});
  }
  return 0;
}

std::vector<backend_port> ports_at(const api::object& service, const api::object& pod) {
  std::vector<backend_port> out;
  if (auto* ports = array_at(service.spec(), {"ports"}))
    for (auto& p : *ports) {
      auto number = port_at_pod(p, pod);
      if (number == 0) continue;
      out.push_back({std::string(string_at(p, {"name"})), number, std::string(string_at(p, {"protocol"}, "TCP")),
                     std::string(string_at(p, {"appProtocol"}))});
    }
  std::ranges::sort(out);
  return out;
}

/// Computes the ports of a Service once for all pods that declare the same named ports.
class shared_ports {
public:
  using list = std::shared_ptr<const std::vector<backend_port>>;

  list of(const api::object& service, const api::object& pod) {
    std::vector<declared_port> declared;
    for (auto member : {"containers", "initContainers"})
      if (auto* containers = array_at(pod.spec(), {member}))
        for (auto& container : *containers)
          if (auto* ports = array_at(container, {"ports"}))
            for (auto& p : *ports)
              if (auto name = string_at(p, {"name"}); !name.empty())
                declared.emplace_back(name, string_at(p, {"protocol"}, "TCP"), int_at(p, {"containerPort"}));
    auto& known = by_declared_[std::move(declared)];
    if (known) return known;
    auto [distinct, fresh] = by_value_.try_emplace(ports_at(service, pod));
    if (fresh) distinct->second = std::make_shared<const std::vector<backend_port>>(distinct->first);
    return known = distinct->second;
  }

private:
  using declared_port = std::tuple<std::string_view, std::string_view, std::int64_t>;
  std::map<std::vector<declared_port>, list> by_declared_;
  std::map<std::vector<backend_port>, list> by_value_;
};

} // namespace

std::int64_t port_at_pod(const json::value& service_port, const api::object& pod) {
  auto* target = find(service_port, {"targetPort"});
  if (!target || target->is_null()) return int_at(service_port, {"port"});
  auto* name = target->if_string();
  if (!name) {
    auto number = int_at(service_port, {"targetPort"});
    return number == 0 ? int_at(service_port, {"port"}) : number;
  }
  auto protocol = string_at(service_port, {"protocol"}, "TCP");
  for (auto member : {"containers", "initContainers"}) {
    auto* containers = array_at(pod.spec(), {member});
    auto number = containers ? named_port(*containers, *name, protocol) : 0;
    if (number != 0) return number;
  }
  return 0;
}

bool has_backends(const api::object& service) noexcept {
  auto* selector = object_at(service.spec(), {"selector"});
  return selector && !selector->empty() && string_at(service.spec(), {"type"}) != "ExternalName";
}

json::object endpoint_labels(const api::object& service) {
  json::object out(service.labels(), json::storage_ptr());
  if (string_at(service.spec(), {"clusterIP"}) == "None") out[headless_label] = "";
  else out.erase(headless_label);
  return out;
}

std::vector<backend> service_backends(const api::object& service, const api::object_table& pods,
                                      terminating pods_that_leave) {
  std::vector<backend> out;
  if (!has_backends(service)) return out;
  auto selector = api::label_selector::from_map(*object_at(service.spec(), {"selector"}));
  bool publish_all = bool_at(service.spec(), {"publishNotReadyAddresses"});
  bool with_leaving = publish_all || pods_that_leave == terminating::included;
  shared_ports ports;
  for_each_in(pods, std::string(service.ns()), [&](const api::object_ptr& pod) {
    if (pod_ip(*pod).empty() || is_finished(*pod) || (pod->deleting() && !with_leaving)) return;
    if (!selector.matches(pod->labels())) return;
    backend b;
    b.pod = pod;
    b.ports = ports.of(service, *pod);
    b.terminating = pod->deleting();
    b.serving = is_ready(*pod);
    b.ready = publish_all || (b.serving && !b.terminating);
    out.push_back(std::move(b));
  });
  return out;
}

std::string_view pod_ip(const api::object& pod) noexcept { return string_at(pod.status(), {"podIP"}); }

std::vector<std::string_view> pod_ips(const api::object& pod) {
  std::vector<std::string_view> out;
  if (auto* ips = array_at(pod.status(), {"podIPs"}))
    for (auto& ip : *ips)
      if (auto text = string_at(ip, {"ip"}); !text.empty()) out.push_back(text);
  if (out.empty() && !pod_ip(pod).empty()) out.push_back(pod_ip(pod));
  return out;
}

json::object target_reference(const api::object& pod) {
  return {{"kind", "Pod"}, {"namespace", pod.ns()}, {"name", pod.name()}, {"uid", pod.uid()}};
}

} // namespace troupe::policies::controllers
