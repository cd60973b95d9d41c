#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

/// Computes the ports of a Service once for all pods that give the same numbers to its named target ports.
class shared_ports {
public:
  using list = std::shared_ptr<const std::vector<backend_port>>;

  explicit shared_ports(corev1::service service) : service_ports_(service.spec().ports()) {
    for (const auto port : service_ports_)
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

  static std::string_view or_tcp(std::string_view protocol) { return protocol.empty() ? "TCP" : protocol; }
  static name_and_protocol target_of(corev1::service_port port) {
    return {port.target_port().string(), or_tcp(port.protocol())};
  }

  numbers declared_by(corev1::pod pod) const {
    numbers out;
    if (targets_.empty()) return out;
    for (const auto containers : {pod.spec().containers(), pod.spec().init_containers()})
      for (const auto container : containers)
        for (const auto port : container.ports()) {
          const name_and_protocol key{port.name(), or_tcp(port.protocol())};
          if (targets_.contains(key)) out.emplace(key, port.container_port_());
        }
    return out;
  }

  std::vector<backend_port> resolve(const numbers& declared) const {
    std::vector<backend_port> out;
    for (const auto port : service_ports_) {
      const auto target = target_of(port);
      auto number = port.target_port().number();
      if (auto found = declared.find(target); found != declared.end()) number = found->second;
      if (number == 0 && target.first.empty()) number = port.port();
      if (number == 0) continue;
      out.push_back({std::string(port.name()), number, std::string(target.second),
                     std::string(port.app_protocol().value_or(""))});
    }
    std::ranges::sort(out);
    return out;
  }

  api::list_view<corev1::service_port> service_ports_;
  std::set<name_and_protocol> targets_;
  std::map<numbers, list> lists_;
};

} // namespace

bool has_backends(corev1::service service) noexcept {
  return !service.spec().selector().empty() && service.spec().type() != "ExternalName";
}

json::object endpoint_labels(const api::object& service) {
  json::object out(service.labels(), json::storage_ptr());
  if (corev1::service(service).spec().cluster_ip() == "None")
    out[headless_label] = "";
  else
    out.erase(headless_label);
  return out;
}

std::vector<backend> service_backends(const api::object& service, const api::object_table& pods,
                                      terminating pods_that_leave, std::size_t* omitted) {
  std::vector<backend> out;
  if (!has_backends(service)) return out;
  const auto spec = corev1::service(service).spec();
  auto selector = api::label_selector::from_labels(spec.selector());
  bool publish_all = spec.publish_not_ready_addresses();
  bool with_leaving = publish_all || pods_that_leave == terminating::included;
  shared_ports ports(service);
  for_each_in(pods, std::string(service.ns()), [&](const api::object_ptr& pod) {
    if (pod_ip(*pod).empty() || api::is_terminal(*pod) || (pod->deleting() && !with_leaving)) return;
    if (!selector.matches(pod->labels())) return;
    backend b;
    b.pod = pod;
    b.ports = ports.of(*pod);
    if (!b.ports) {
      if (omitted) ++*omitted;
      return;
    }
    b.terminating = pod->deleting();
    b.serving = api::is_pod_ready(*pod);
    b.ready = publish_all || (b.serving && !b.terminating);
    out.push_back(std::move(b));
  });
  return out;
}

bool changes_backend(const api::object* before, const api::object* after) {
  const auto is_backend = [](const auto* pod) { return pod && !pod_ip(*pod).empty() && !api::is_terminal(*pod); };
  if (!is_backend(before) || !is_backend(after)) return is_backend(before) || is_backend(after);
  // The ports, hostname and subdomain of a pod are immutable.
  const auto state_of = [](const api::object& pod) {
    return std::tuple(pod.uid(), pod.deleting(), api::is_pod_ready(pod), pod_ips(pod),
                      corev1::pod(pod).spec().node_name());
  };
  return state_of(*before) != state_of(*after) || !text::equal_json(before->labels(), after->labels());
}

std::string_view pod_ip(corev1::pod pod) noexcept { return pod.status().pod_ip(); }

std::vector<std::string_view> pod_ips(corev1::pod pod) {
  std::vector<std::string_view> out;
  for (const auto each : pod.status().pod_ips())
    if (!each.ip().empty()) out.push_back(each.ip());
  if (out.empty() && !pod_ip(pod).empty()) out.push_back(pod_ip(pod));
  return out;
}

json::object target_reference(const api::object& pod) {
  return {{"kind", "Pod"}, {"namespace", pod.ns()}, {"name", pod.name()}, {"uid", pod.uid()}};
}

void service_index::put_service(const api::object& service) {
  const auto labels = corev1::service(service).spec().selector();
  auto selector = api::label_selector::from_labels(labels);
  const auto key = service.key();
  if (const auto known = services_.find(key);
      known != services_.end() && known->second.selector.text() == selector.text())
    return;
  erase_service(key);
  // The label with the fewest Services so far keeps common labels, such as a release's name, from collecting all.
  std::optional<label> rarest;
  std::size_t fewest = SIZE_MAX;
  for (const auto [name, value] : labels) {
    label candidate(service.ns(), name, value);
    const auto filed = by_label_.find(candidate);
    if (const auto count = filed == by_label_.end() ? 0 : filed->second.size(); count < fewest) {
      fewest = count;
      rarest = std::move(candidate);
    }
  }
  if (!rarest) return;
  by_label_[*rarest].insert(key);
  services_.emplace(key, entry{std::move(selector), std::move(*rarest)});
}

void service_index::erase_service(const api::object_key& service) {
  const auto known = services_.extract(service);
  if (!known) return;
  const auto filed = by_label_.find(known.mapped().filed_under);
  filed->second.erase(service);
  if (filed->second.empty()) by_label_.erase(filed);
}

bool service_index::selects(const entry& service, const api::object& pod) {
  ++comparisons_;
  return service.selector.matches(pod.labels());
}

std::vector<api::object_key> service_index::put_pod(const api::object& pod) {
  std::vector<api::object_key> out;
  for (const auto [name, value] : api::string_map(pod.labels())) {
    const auto filed = by_label_.find(std::tuple(pod.ns(), name, value));
    if (filed == by_label_.end()) continue;
    for (const auto& key : filed->second) {
      auto& service = services_.at(key);
      if (!selects(service, pod)) continue;
      if (service.pods) service.pods->emplace(pod.name());
      out.push_back(key);
    }
  }
  return out;
}

api::object_table service_index::pods_of(const api::object_key& service, const api::object_table& all) {
  api::object_table out;
  const auto known = services_.find(service);
  if (known == services_.end()) return out;
  auto& names = known->second.pods;
  if (!names) {
    names.emplace();
    for (auto at = all.from(service.ns); at != all.end() && (*at)->ns() == service.ns; ++at)
      if (selects(known->second, **at)) names->emplace((*at)->name());
  }
  std::erase_if(*names, [&](const std::string& name) {
    auto pod = all.find({service.ns, name});
    if (!pod || !selects(known->second, *pod)) return true;
    out.put(std::move(pod));
    return false;
  });
  return out;
}

} // namespace troupe::policies::controllers
