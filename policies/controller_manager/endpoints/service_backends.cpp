#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "policies/api/list_at.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::bool_at, api::find, api::int_at, api::object_at, api::string_at;

/// Computes the ports of a Service once for all pods that give the same numbers to its named target ports.
class shared_ports {
public:
  using list = std::shared_ptr<const std::vector<backend_port>>;

  explicit shared_ports(const api::object& service) : service_ports_(api::list_at(service.spec(), {"ports"})) {
    for (auto& port : service_ports_)
      if (auto target = target_of(port); !target.first.empty()) targets_.insert(target);
  }

  /// Null if another list would exceed `service_port_lists_max`.
  list of(const api::object& pod) {
    auto declared = declared_by(pod);
    if (auto known = lists_.find(declared); known != lists_.end()) return known->second;
    if (!lists_.empty() && (lists_.size() + 1) * service_ports_.size() > service_port_lists_max) return nullptr;
    auto ports = std::make_shared<const std::vector<backend_port>>(resolve(declared));
    return lists_[std::move(declared)] = std::move(ports);
  }

private:
  using name_and_protocol = std::pair<std::string_view, std::string_view>;
  using numbers = std::map<name_and_protocol, std::int64_t>;

  static name_and_protocol target_of(const json::value& service_port) {
    return {string_at(service_port, {"targetPort"}), string_at(service_port, {"protocol"}, "TCP")};
  }

  numbers declared_by(const api::object& pod) const {
    numbers out;
    if (targets_.empty()) return out;
    for (auto member : {"containers", "initContainers"})
      for (auto& container : api::list_at(pod.spec(), {member}))
        for (auto& port : api::list_at(container, {"ports"})) {
          const name_and_protocol key{string_at(port, {"name"}), string_at(port, {"protocol"}, "TCP")};
          if (targets_.contains(key)) out.emplace(key, int_at(port, {"containerPort"}));
        }
    return out;
  }

  std::vector<backend_port> resolve(const numbers& declared) const {
    std::vector<backend_port> out;
    for (auto& port : service_ports_) {
      const auto target = target_of(port);
      auto number = int_at(port, {"targetPort"});
      if (auto found = declared.find(target); found != declared.end()) number = found->second;
      if (number == 0 && target.first.empty()) number = int_at(port, {"port"});
      if (number == 0) continue;
      out.push_back({std::string(string_at(port, {"name"})), number, std::string(target.second),
                     std::string(string_at(port, {"appProtocol"}))});
    }
    std::ranges::sort(out);
    return out;
  }

  const json::array& service_ports_;
  std::set<name_and_protocol> targets_;
  std::map<numbers, list> lists_;
};

} // namespace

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
                                      terminating pods_that_leave, std::size_t* omitted) {
  std::vector<backend> out;
  if (!has_backends(service)) return out;
  auto selector = api::label_selector::from_map(*object_at(service.spec(), {"selector"}));
  bool publish_all = bool_at(service.spec(), {"publishNotReadyAddresses"});
  bool with_leaving = publish_all || pods_that_leave == terminating::included;
  shared_ports ports(service);
  for_each_in(pods, std::string(service.ns()), [&](const api::object_ptr& pod) {
    if (pod_ip(*pod).empty() || is_finished(*pod) || (pod->deleting() && !with_leaving)) return;
    if (!selector.matches(pod->labels())) return;
    backend b;
    b.pod = pod;
    b.ports = ports.of(*pod);
    if (!b.ports) {
      if (omitted) ++*omitted;
      return;
    }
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
