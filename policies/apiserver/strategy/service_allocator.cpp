#include "policies/apiserver/strategy/service_allocator.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/view.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

struct needs {
  bool address = false; ///< a cluster IP of its own
  bool node_ports = false;
  bool health_port = false;
  bool external_name = false;
};

needs needs_of(const json::object& service) {
  auto type = api::string_at(service, {"spec", "type"});
  needs out;
  out.external_name = type == "ExternalName";
  out.address = !out.external_name && api::string_at(service, {"spec", "clusterIP"}) != "None";
  out.node_ports = type == "NodePort" ||
                   (type == "LoadBalancer" && api::bool_at(service, {"spec", "allocateLoadBalancerNodePorts"}, true));
  out.health_port = type == "LoadBalancer" && api::string_at(service, {"spec", "externalTrafficPolicy"}) == "Local";
  return out;
}

/// A free number in [first, last], from the band that starts at `upper` if it has one.
template <class Taken>
std::optional<std::int64_t> pick(std::int64_t first, std::int64_t upper, std::int64_t last, const random_source& random,
                                 Taken taken) {
  for (auto [from, to] : {std::pair{upper, last}, {first, upper - 1}}) {
    if (from > to) continue;
    auto size = to - from + 1;
    auto start = static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(size));
    for (std::int64_t i = 0; i < size; ++i)
      if (auto candidate = from + (start + i) % size; !taken(candidate)) return candidate;
  }
  return {};
}

class allocation {
public:
  allocation(json::object& body, const json::object* old, const service_allocations& held,
             const service_network& network, const random_source& random)
      : body_(body), spec_(api::ensure_object(body, {"spec"})), old_(old), held_(held), network_(network),
        random_(random) {}

  api::result<void> run(const address_rules& rules) {
    if (old_) keep_held();
    normalize_address();
    if (rules) errors_ = rules(body_);
    if (errors_.empty() && !needs_of(body_).external_name)
      errors_ = set_ip_families(spec_, old_ ? &validation::spec_of(*old_) : nullptr, network_);
    if (errors_.empty() && needs_of(body_).address) set_addresses();
    if (errors_.empty() && !full_) set_ports();
    if (full_) return api::failure(api::internal_error(*full_));
    if (!errors_.empty())
      return api::failure(api::invalid("", "Service", api::string_at(body_, {"metadata", "name"}), errors_));
    return {};
  }

private:
  void fail(std::string field, std::string value, std::string detail) {
    errors_.push_back({api::field_error_type::invalid, std::move(field), std::move(value), std::move(detail)});
  }

  /// What the old version holds stays where the new one leaves it out and still needs it, and goes where it does not.
  void keep_held() {
    auto before = needs_of(*old_), now = needs_of(body_);
    auto& was = validation::spec_of(*old_);
    auto same_type = api::string_at(was, {"type"}) == api::string_at(spec_, {"type"});
    if (!before.external_name && !now.external_name) {
      if (blank("clusterIP")) copy(was, {"clusterIP"});
      if (api::string_list(spec_.if_contains("clusterIPs")).empty() && before.address == needs_of(body_).address)
        copy(was, {"clusterIPs"});
      for (auto name : {"ipFamilies", "ipFamilyPolicy"})
        if (!spec_.contains(name)) copy(was, {name});
    }
    if (now.external_name && !before.external_name)
      for (auto name : {"clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"})
        drop_if_same(was, name);
    if (before.node_ports && now.node_ports) copy_node_ports(was);
    if (before.node_ports && !now.node_ports && !same_type) drop_node_ports(was);
    if (before.health_port && now.health_port && api::int_at(spec_, {"healthCheckNodePort"}) == 0)
      copy(was, {"healthCheckNodePort"});
    if (before.health_port && !now.health_port) drop_if_same(was, "healthCheckNodePort");
    const std::string type(api::string_at(spec_, {"type"})); // Erasing a member moves another one.
    if (type != "LoadBalancer")
      for (auto name : {"allocateLoadBalancerNodePorts", "loadBalancerClass"})
        drop_if_same(was, name);
    auto* external = api::array_at(spec_, {"externalIPs"});
    bool reachable =
        type == "LoadBalancer" || type == "NodePort" || (type == "ClusterIP" && external && !external->empty());
    if (!reachable) drop_if_same(was, "externalTrafficPolicy");
  }

  bool blank(std::string_view name) const { return api::string_at(spec_, {name}).empty(); }
  void copy(const json::object& from, std::initializer_list<std::string_view> names) {
    for (auto name : names)
      if (auto* value = from.if_contains(name)) spec_[name] = *value;
  }
  void drop_if_same(const json::object& was, std::string_view name) {
    const json::value *now = spec_.if_contains(name), *before = was.if_contains(name);
    if (now && before && api::semantically_equal(*now, *before)) spec_.erase(name);
  }

  void copy_node_ports(const json::object& was) {
    auto *ports = api::array_at(spec_, {"ports"}), *before = api::array_at(was, {"ports"});
    if (!ports || !before) return;
    std::set<std::pair<std::string, std::int64_t>> used;
    for (auto& port : *ports)
      used.emplace(api::string_at(port, {"protocol"}), api::int_at(port, {"nodePort"}));
    for (auto& port : spec_["ports"].get_array()) {
      if (!port.is_object() || api::int_at(port, {"nodePort"}) != 0) continue;
      for (auto& candidate : *before) {
        auto number = api::int_at(candidate, {"nodePort"});
        bool same = api::int_at(candidate, {"port"}) == api::int_at(port, {"port"}) &&
                    api::string_at(candidate, {"protocol"}) == api::string_at(port, {"protocol"});
        if (same && number != 0 && used.emplace(api::string_at(port, {"protocol"}), number).second)
          port.get_object()["nodePort"] = number;
      }
    }
  }

  void drop_node_ports(const json::object& was) {
    auto* before = api::array_at(was, {"ports"});
    if (!before || !spec_.contains("ports") || !spec_["ports"].is_array()) return;
    std::set<std::int64_t> held;
    for (auto& port : *before)
      held.insert(api::int_at(port, {"nodePort"}));
    for (auto& port : spec_["ports"].get_array())
      if (port.is_object() && held.contains(api::int_at(port, {"nodePort"}))) port.get_object().erase("nodePort");
  }

  /// The single form and the list form of the address agree.
  void normalize_address() {
    const std::string first(api::string_list(spec_.if_contains("clusterIPs"))[0]);
    auto single = std::string(api::string_at(spec_, {"clusterIP"}));
    auto before = old_ ? std::string(api::string_at(*old_, {"spec", "clusterIP"})) : std::string();
    if (!single.empty() && first.empty()) spec_["clusterIPs"] = json::array{json::value(single)};
    // Clients that know the single form only change or clear that one.
    else if (old_ && single != before && first == before && single != first) {
      if (single.empty())
        spec_.erase("clusterIPs");
      else
        spec_["clusterIPs"] = json::array{json::value(single)};
    }
  }

  /// Gives the Service one address for each of its families.
  void set_addresses() {
    const api::string_list families(spec_.if_contains("ipFamilies")), wanted(spec_.if_contains("clusterIPs"));
    const api::string_list kept(old_ ? api::find(*old_, {"spec", "clusterIPs"}) : nullptr);
    json::array addresses;
    for (std::size_t i = 0; i < families.size() && errors_.empty() && !full_; ++i) {
      const auto family = families[i] == "IPv6" ? text::ip_family::ipv6 : text::ip_family::ipv4;
      addresses.emplace_back(wanted[i].empty() ? new_address(family) : std::string(wanted[i]));
      // An address that replaces another one is not allocated, so that validation reports the forbidden change.
      if (i >= kept.size() && !wanted[i].empty() && !kept.contains(wanted[i])) take_address(wanted[i]);
    }
    if (addresses.empty()) return;
    spec_["clusterIP"] = addresses.front();
    spec_["clusterIPs"] = std::move(addresses);
  }

  [[nodiscard]] std::vector<network::subnet> cidrs_of(text::ip_family family) const {
    auto out = network_.cidrs;
    out.insert(out.end(), network_.additional.begin(), network_.additional.end());
    std::erase_if(out, [family](const auto& cidr) { return cidr.family() != family; });
    return out;
  }

  void take_address(std::string_view wanted) {
    const auto address = services::parse_address(wanted);
    if (!address) return; // Validation reports the error.
    const auto cidrs = cidrs_of(address->family());
    const auto has_address = [&](const network::subnet& cidr) {
      return cidr.contains(*address) && *address != cidr.base && (address->v6 || *address != cidr.last());
    };
    // In Boost 1.81, `operator[]` can reallocate even if the key exists, and the caller holds views into the spec.
    const auto shown = json::serialize(api::list_at(spec_, {"clusterIPs"}));
    if (std::ranges::none_of(cidrs, has_address))
      fail("spec.clusterIPs", shown,
           fmt::format("failed to allocate IP {0}: the provided IP ({0}) is not in the valid range. The range of "
                       "valid IPs is {1}",
                       wanted, network::to_text(cidrs.empty() ? network_.cidrs.front() : cidrs.front())));
    else if (held_.holds_address(*address))
      fail("spec.clusterIPs", shown, fmt::format("failed to allocate IP {}: provided IP is already allocated", wanted));
  }

  std::string new_address(text::ip_family family) {
    for (const auto& cidr : cidrs_of(family)) {
      const auto size = std::int64_t{1} << std::min(cidr.base.bits() - cidr.bits, 62);
      const auto band = size <= 16 ? 0 : std::clamp<std::int64_t>(size / 16, 16, 256);
      const auto last = size - (cidr.base.v6 ? 1 : 2); // IPv6 has no broadcast address.
      if (last < 1) continue;
      const auto at = [&](std::int64_t offset) { return cidr.base.plus(static_cast<std::uint64_t>(offset)); };
      const auto chosen = pick(1, std::clamp<std::int64_t>(band, 1, last), last, random_,
                               [&](std::int64_t offset) { return held_.holds_address(at(offset)); });
      if (chosen) return at(*chosen).to_string();
    }
    full_ = "failed to allocate a serviceIP: range is full";
    return {};
  }

  std::set<int> held_before() const {
    std::set<int> out;
    if (!old_) return out;
    for (auto& port : api::list_at(*old_, {"spec", "ports"}))
      out.insert(static_cast<int>(api::int_at(port, {"nodePort"})));
    out.insert(static_cast<int>(api::int_at(*old_, {"spec", "healthCheckNodePort"})));
    return out;
  }

  /// Takes a port that was asked for; complaints name `field`.
  void take_port(const std::string& field, int wanted, const std::set<int>& own) {
    if (own.contains(wanted)) return;
    if (wanted < network_.node_ports.first || wanted > network_.node_ports.last)
      fail(field, std::to_string(wanted),
           fmt::format("provided port is not in the valid range. The range of valid ports is {}-{}",
                       network_.node_ports.first, network_.node_ports.last));
    else if (held_.holds_port(wanted))
      fail(field, std::to_string(wanted), "provided port is already allocated");
  }

  std::optional<int> new_port(const std::set<int>& used) {
    const auto pick_from = [&](int first, int last) {
      const int size = last - first + 1, band = size <= 16 ? 0 : std::clamp(size / 32, 16, 128);
      return pick(first, first + band, last, random_, [&](std::int64_t port) {
        return held_.holds_port(static_cast<int>(port)) || used.contains(static_cast<int>(port));
      });
    };
    // Outside the default range, a random port could capture the traffic of a daemon on the hosts.
    const node_port_range usual, all = network_.node_ports;
    auto chosen = pick_from(std::max(all.first, usual.first), std::min(all.last, usual.last));
    if (!chosen) chosen = pick_from(all.first, all.last);
    if (!chosen) full_ = "failed to allocate a nodePort: range is full";
    return chosen ? std::optional(static_cast<int>(*chosen)) : std::nullopt;
  }

  void set_ports() {
    auto wanted = needs_of(body_);
    auto own = held_before();
    std::set<int> used;
    if (auto* ports = spec_.if_contains("ports"); ports && ports->is_array() && wanted.node_ports) {
      auto& list = ports->get_array();
      for (std::size_t i = 0; i < list.size(); ++i)
        if (auto number = static_cast<int>(api::int_at(list[i], {"nodePort"})); number != 0) {
          if (used.insert(number).second) take_port(fmt::format("spec.ports[{}].nodePort", i), number, own);
        }
      // The same port of another protocol shares the node port; validation complains of one of the same protocol.
      std::map<std::int64_t, int> by_port;
      for (auto& port : list)
        if (auto number = static_cast<int>(api::int_at(port, {"nodePort"})); number != 0)
          by_port.emplace(api::int_at(port, {"port"}), number);
      for (auto& port : list) {
        if (!port.is_object() || api::int_at(port, {"nodePort"}) != 0) continue;
        auto& shared = by_port[api::int_at(port, {"port"})];
        if (shared == 0) {
          auto number = new_port(used);
          if (!number) return;
          used.insert(shared = *number);
        }
        port.get_object()["nodePort"] = shared;
      }
    }
    if (!wanted.health_port) return;
    if (auto health = static_cast<int>(api::int_at(spec_, {"healthCheckNodePort"})); health != 0)
      take_port("spec.healthCheckNodePort", health, own);
    else if (auto number = new_port(used))
      spec_["healthCheckNodePort"] = *number;
  }

  json::object& body_;
  json::object& spec_;
  const json::object* old_;
  const service_allocations& held_;
  const service_network& network_;
  const random_source& random_;
  api::field_errors errors_;
  std::optional<std::string> full_;
};

} // namespace

api::result<void> allocate_service(json::object& body, const json::object* old, const service_allocations& held,
                                   const service_network& network, const random_source& random,
                                   const address_rules& rules) {
  // This comes first, because a new member of `body` would invalidate the allocation's reference to the spec.
  if (old && api::string_at(body, {"spec", "type"}) != "LoadBalancer")
    api::set_at(body, {"status", "loadBalancer"}, json::object{});
  return allocation(body, old, held, network, random).run(rules);
}

namespace {

json::array list_in(const json::object& spec, std::string_view name) { return api::list_at(spec, {name}); }

class family_choice {
public:
  family_choice(json::object& spec, const service_network& network) : spec_(spec), network_(network) {}

  api::field_errors run(const json::object* old) {
    const auto* selector = api::object_at(spec_, {"selector"});
    // Troupe neither allocates addresses for such a Service nor selects its endpoints, so any family is valid.
    const bool unmanaged = api::string_at(spec_, {"clusterIP"}) == "None" && (selector == nullptr || selector->empty());
    if (policy().empty()) spec_["ipFamilyPolicy"] = unmanaged ? "RequireDualStack" : "SingleStack";
    if (old != nullptr && keeps_preference(*old)) return {};
    check_list("clusterIPs", "cluster IP", old);
    check_list("ipFamilies", "IP family", old);
    infer_from_addresses();
    if (errors_.empty() && !unmanaged) check_configured();
    if (!errors_.empty()) return errors_;
    auto& families = defaulting::ensure_array(spec_, "ipFamilies");
    if (families.empty()) families.emplace_back(text::name_of(network_.cidrs.front().family()));
    if (families.size() == 1 && policy() != "SingleStack" && (unmanaged || network_.cidrs.size() > 1))
      families.emplace_back(families[0] == "IPv4" ? "IPv6" : "IPv4");
    return {};
  }

private:
  [[nodiscard]] std::string_view policy() const { return api::string_at(spec_, {"ipFamilyPolicy"}); }
  [[nodiscard]] bool is_configured(std::string_view family) const {
    return network_.has(family == "IPv6" ? text::ip_family::ipv6 : text::ip_family::ipv4);
  }
  void fail(std::string field, const json::value& value, std::string detail) {
    errors_.push_back({api::field_error_type::invalid, std::move(field), json::serialize(value), std::move(detail)});
  }

  void reject_policy(std::string detail) { fail("spec.ipFamilyPolicy", json::value(policy()), std::move(detail)); }

  /// An unrelated update must not add an address to a PreferDualStack Service that is older than the second family.
  [[nodiscard]] bool keeps_preference(const json::object& old) const {
    const auto same = [&](std::string_view name) { return list_in(spec_, name) == list_in(old, name); };
    return policy() == "PreferDualStack" && api::string_at(old, {"ipFamilyPolicy"}) == policy() &&
           api::string_at(old, {"type"}) == api::string_at(spec_, {"type"}) && same("clusterIPs") && same("ipFamilies");
  }

  void check_list(std::string_view name, std::string_view item, const json::object* old) {
    const auto now = list_in(spec_, name), before = old != nullptr ? list_in(*old, name) : json::array();
    if (policy() != "SingleStack") {
      if (!now.empty() && now.size() < before.size())
        reject_policy(fmt::format("must be 'SingleStack' to release the secondary {}", item));
    } else if (now.size() == 2 && now == before) {
      spec_[name].get_array().pop_back();
    } else if (now.size() == 2) {
      reject_policy(fmt::format("must be 'RequireDualStack' or 'PreferDualStack' when multiple {} are specified",
                                name == "clusterIPs" ? "cluster IPs" : "IP families"));
    }
  }

  void infer_from_addresses() {
    const auto addresses = list_in(spec_, "clusterIPs");
    for (auto i = list_in(spec_, "ipFamilies").size(); i < addresses.size() && addresses[0] != "None"; ++i) {
      const auto family = text::name_of(text::family_of(api::string_list(addresses)[i]));
      if (is_configured(family))
        defaulting::ensure_array(spec_, "ipFamilies").emplace_back(family);
      else
        fail(fmt::format("spec.clusterIPs[{}]", i), addresses,
             fmt::format("{} is not configured on this cluster", family));
    }
  }

  void check_configured() {
    if (policy() == "RequireDualStack" && network_.cidrs.size() < 2)
      reject_policy("this cluster is not configured for dual-stack services");
    const auto families = list_in(spec_, "ipFamilies");
    for (std::size_t i = 0; i < families.size(); ++i)
      if (!is_configured(api::string_list(families)[i]))
        fail(fmt::format("spec.ipFamilies[{}]", i), families[i], "not configured on this cluster");
  }

  json::object& spec_;
  const service_network& network_;
  api::field_errors errors_;
};

} // namespace

api::field_errors set_ip_families(json::object& spec, const json::object* old, const service_network& network) {
  return family_choice(spec, network).run(old);
}

namespace {

template <class Key> void count_one(std::map<Key, int>& holders, Key key, int by) {
  const int count = holders[key] += by;
  if (count <= 0) holders.erase(key);
}

} // namespace

std::optional<node_port_range> node_port_range::parse(std::string_view input) {
  const auto at = input.find_first_of("-+");
  const auto from = text::parse_integer<std::uint16_t>(input.substr(0, at));
  const auto to = at == input.npos ? from : text::parse_integer<std::uint16_t>(input.substr(at + 1));
  if (!from || !to) return std::nullopt;
  // Users write 0-65535 to allow all ports, but a nodePort of 0 means that it is unset.
  const node_port_range out{std::max<int>(*from, 1), *to + (at != input.npos && input[at] == '+' ? *from : 0)};
  return out.first <= out.last && out.last <= 65535 ? std::optional(out) : std::nullopt;
}

std::optional<service_network> service_network::parse(std::string_view list) {
  service_network out{.cidrs = {}};
  for (const auto item : text::split(list, ',')) {
    const auto cidr = text::parse_cidr(item);
    if (!cidr || cidr->prefix < (cidr->base.v6 ? 64 : 8) || cidr->prefix > cidr->base.bits() - 2) return std::nullopt;
    out.cidrs.push_back({cidr->network(), cidr->prefix});
  }
  return out;
}

bool service_network::has(text::ip_family family) const {
  return std::ranges::count(cidrs, family, &network::subnet::family) > 0;
}

void service_allocations::count(const json::object& service, int by) {
  if (api::string_at(service, {"spec", "type"}) == "ExternalName") return;
  for (const auto& address : services::cluster_ips_of(corev1::service(service)))
    count_one(addresses_, address, by);
  std::map<int, int> own;
  for (auto& port : api::list_at(service, {"spec", "ports"}))
    if (auto number = static_cast<int>(api::int_at(port, {"nodePort"})); number != 0) own[number] = 1;
  if (auto health = static_cast<int>(api::int_at(service, {"spec", "healthCheckNodePort"})); health != 0)
    own[health] = 1;
  for (auto& [number, one] : own)
    count_one(ports_, number, by);
}

void service_allocations::add(const json::object& service) { count(service, 1); }
void service_allocations::remove(const json::object& service) { count(service, -1); }

} // namespace troupe::policies::strategy
