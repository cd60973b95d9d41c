#include "policies/dns/dns_answer.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::services {

namespace {

/// `ports` are those of a Service or an EndpointSlice.
std::vector<dns_port> ports_of(auto ports) {
  std::vector<dns_port> out;
  for (const auto p : ports) {
    const auto name = std::optional<std::string_view>(p.name()).value_or("");
    const auto number = std::optional<std::int64_t>(p.port()).value_or(0);
    if (number < 1 || number > 65535) continue;
    // Ports without a name have no SRV record of their own, but count where all ports are asked for.
    auto key = name.empty() ? std::string() : "_" + text::lower(name) + "._" + text::lower(port_protocol(p));
    out.push_back({std::move(key), static_cast<std::uint16_t>(number)});
  }
  return out;
}

std::string dashed(const ip_address& address) {
  auto out = to_text(address);
  std::ranges::replace(out, address.v6 ? ':' : '.', '-');
  // As in CoreDNS, a label must not end with a dash.
  if (out.ends_with('-')) out += '0';
  return out;
}

void add_endpoints(std::vector<dns_endpoint>& out, discoveryv1::endpoint_slice slice) {
  if (slice.address_type() == "FQDN") return;
  auto ports = std::make_shared<std::vector<dns_port>>(ports_of(slice.ports()));
  std::ranges::stable_sort(*ports, {}, &dns_port::key);
  for (const auto e : slice.endpoints()) {
    if (!e.conditions().ready().value_or(true)) continue;
    for (const auto text : e.addresses()) {
      const auto address = parse_address(text);
      if (!address) continue;
      auto host = text::lower(e.hostname().value_or(""));
      out.push_back({host.empty() ? dashed(*address) : host, *address, ports});
    }
  }
}

void add_dns_settings(dns_index& index, const api::object_ptr& source, const dns_index* previous) {
  const auto& service = *source;
  const auto data_of = [&](std::string_view annotation) {
    boost::system::error_code error;
    auto data = api::json::parse(api::string_at(service.annotations(), {annotation}), error);
    return data.is_object() ? std::move(data.get_object()) : api::json::object();
  };
  const auto address = corev1::service(service).spec().cluster_ip();
  // The controller publishes these settings only if they are valid.
  index.custom = parse_custom_dns(data_of(custom_dns_annotation), index.domain, address).value_or(custom_dns{});
  // A Service with a selector belongs to another DNS server, and its annotation is no longer updated.
  if (!corev1::service(service).spec().selector().empty()) return;
  index.settings_source = source;
  if (previous != nullptr && previous->settings_source == source)
    index.coredns = previous->coredns;
  else
    index.coredns = parse_corefile(data_of(corefile_annotation), index.domain, address);
}

} // namespace

std::shared_ptr<const dns_service> dns_service_of(const api::object& service,
                                                  const std::vector<api::object_ptr>& slices) {
  auto out = std::make_shared<dns_service>();
  const corev1::service_spec spec = service.spec();
  if (spec.type() == "ExternalName") {
    auto name = spec.external_name();
    while (!name.empty() && name.back() == '.')
      name.remove_suffix(1);
    out->external_name = name;
    return out;
  }
  out->ports = ports_of(spec.ports());
  out->cluster_ips = cluster_ips_of(service);
  if (!out->cluster_ips.empty()) return out;
  for (auto& s : slices)
    add_endpoints(out->endpoints, *s);
  std::stable_sort(out->endpoints.begin(), out->endpoints.end(), [](auto& a, auto& b) { return a.host < b.host; });
  return out;
}

node_hosts node_hosts_of(const api::object_table& nodes) {
  node_hosts out;
  for (const auto& node : nodes)
    for (const auto entry : corev1::node(*node).status().addresses())
      if (const auto address = parse_any_ip(entry.address()); address && entry.type() == "InternalIP")
        out[std::string(node->name())].push_back(*address);
  return out;
}

std::shared_ptr<const dns_index> make_dns_index(std::string_view domain, const api::object_table& services,
                                                const api::object_table& slices, const api::object_table& namespaces,
                                                const node_hosts& nodes, const dns_index* previous) {
  auto out = std::make_shared<dns_index>();
  out->domain = text::lower(domain);
  std::map<api::object_key, std::vector<api::object_ptr>> by_service;
  for (auto& slice : slices)
    by_service[service_of_slice(*slice)].push_back(slice);
  const std::vector<api::object_ptr> none;
  for (auto& service : services) {
    auto key = service->key();
    auto found = by_service.find(key);
    auto made = dns_service_of(*service, found == by_service.end() ? none : found->second);
    auto name = text::lower(key.name) + "." + text::lower(key.ns) + ".svc." + out->domain;
    for (const auto& address : made->cluster_ips)
      out->names.emplace(address, name);
    for (auto& e : made->endpoints)
      out->names.emplace(e.address, e.host + "." + name);
    out->services[text::lower(key.ns)].emplace(text::lower(key.name), std::move(made));
  }
  for (auto& ns : namespaces)
    out->namespaces.insert(text::lower(ns->name()));
  if (const auto own = services.find({"kube-system", "kube-dns"})) add_dns_settings(*out, own, previous);
  for (const auto& [name, addresses] : nodes)
    if (out->custom.hosts.try_emplace(name, addresses).second)
      for (const auto& address : addresses)
        out->custom.host_names.try_emplace(narrowed(address), name);
  return out;
}

namespace {

bool asks(std::uint16_t type, dns_type t) {
  return type == static_cast<std::uint16_t>(t) || type == static_cast<std::uint16_t>(dns_type::any);
}

dns_type type_of(const ip_address& address) { return address.v6 ? dns_type::aaaa : dns_type::a; }

std::vector<std::string> labels_of(std::string_view name) {
  std::vector<std::string> out;
  while (!name.empty()) {
    auto dot = std::min(name.find('.'), name.size());
    out.emplace_back(name.substr(0, dot));
    name.remove_prefix(std::min(dot + 1, name.size()));
  }
  return out;
}

struct asking {
  const dns_index& index;
  std::string name; ///< as it was asked
  std::uint16_t type;
  dns_answer out{dns_outcome::no_name, {}, {}, {}};
  std::set<std::pair<std::string, ip_address>> targets{}; ///< those in `out.additionals`
  std::set<std::pair<std::string, std::uint16_t>> servers{};

  /// A message of 64 KiB holds fewer SRV records than this, so the response is truncated anyway.
  [[nodiscard]] bool takes_servers() const { return asks(type, dns_type::srv) && out.answers.size() < 4096; }
  void address(const ip_address& a) {
    out.outcome = dns_outcome::found;
    if (asks(type, type_of(a))) out.answers.push_back({name, type_of(a), a, 0, 0, {}});
  }
  void server(const std::string& target, const ip_address& a, std::uint16_t port, std::uint16_t weight) {
    out.outcome = dns_outcome::found;
    if (!takes_servers()) return;
    // A dual-stack target has one SRV record and two addresses.
    if (servers.emplace(target, port).second) out.answers.push_back({name, dns_type::srv, 0, port, weight, target});
    if (targets.emplace(target, a).second) out.additionals.push_back({target, type_of(a), a, 0, 0, {}});
  }
};

/// "svc.ns.svc.<domain>" itself.
void answer_service(asking& q, const dns_service& s, const std::string& full) {
  q.out.outcome = dns_outcome::found;
  if (!s.external_name.empty()) {
    q.out.answers.push_back({q.name, dns_type::cname, 0, 0, 0, s.external_name});
    if (q.type != static_cast<std::uint16_t>(dns_type::cname)) q.out.follow = s.external_name;
    return;
  }
  for (const auto& address : s.cluster_ips) {
    q.address(address);
    for (auto& p : s.ports)
      q.server(full, address, p.number, 100);
  }
  if (!s.cluster_ips.empty()) return;
  // A headless service without ready endpoints has no name (section 2.4.1).
  if (s.endpoints.empty()) q.out.outcome = dns_outcome::no_name;
  auto weight =
      static_cast<std::uint16_t>(std::max<std::size_t>(1, 100 / std::max<std::size_t>(1, s.endpoints.size())));
  for (auto& e : s.endpoints) {
    q.address(e.address);
    for (auto& p : *e.ports) {
      if (!q.takes_servers()) break;
      q.server(e.host + "." + full, e.address, p.number, weight);
    }
  }
}

/// "_port._proto.svc.ns.svc.<domain>".
void answer_port(asking& q, const dns_service& s, const std::string& full, const std::string& key) {
  for (const auto& address : s.cluster_ips)
    for (auto& p : s.ports)
      if (p.key == key) q.server(full, address, p.number, 100);
  auto weight =
      static_cast<std::uint16_t>(std::max<std::size_t>(1, 100 / std::max<std::size_t>(1, s.endpoints.size())));
  for (auto& e : s.endpoints)
    for (auto& p : std::ranges::equal_range(*e.ports, key, {}, &dns_port::key))
      q.server(e.host + "." + full, e.address, p.number, weight);
}

/// `labels` are those before ".svc.<domain>".
void answer_below_svc(asking& q, const std::vector<std::string>& labels) {
  if (labels.empty()) {
    q.out.outcome = dns_outcome::found;
    return;
  }
  if (labels.size() == 1) {
    if (q.index.namespaces.contains(labels[0])) q.out.outcome = dns_outcome::found;
    return;
  }
  auto ns = q.index.services.find(labels.back());
  if (ns == q.index.services.end()) return;
  auto& service_name = labels[labels.size() - 2];
  auto found = ns->second.find(service_name);
  if (found == ns->second.end()) return;
  auto& s = *found->second;
  auto full = service_name + "." + ns->first + ".svc." + q.index.domain;
  if (labels.size() == 2) return answer_service(q, s, full);
  if (labels.size() == 4) return answer_port(q, s, full, labels[0] + "." + labels[1]);
  if (labels.size() != 3) return;
  std::set<const std::vector<dns_port>*> seen;
  for (auto& e : s.endpoints) {
    if (e.host == labels[0]) q.address(e.address);
    if (!seen.insert(e.ports.get()).second) continue;
    // "_tcp.svc": nothing by itself, but names below it exist.
    for (auto& p : *e.ports)
      if (p.key.ends_with("." + labels[0])) q.out.outcome = dns_outcome::found;
  }
  for (auto& p : s.ports)
    if (p.key.ends_with("." + labels[0])) q.out.outcome = dns_outcome::found;
}

/// "10-244-0-5.ns.pod.<domain>": whatever pod it is, as CoreDNS answers with `pods insecure`.
void answer_below_pod(asking& q, const std::vector<std::string>& labels) {
  if (labels.empty() || (labels.size() == 1 && q.index.namespaces.contains(labels[0]))) {
    q.out.outcome = dns_outcome::found;
    return;
  }
  if (labels.size() != 2 || !q.index.namespaces.contains(labels[1])) return;
  for (const auto* separator : {".", ":"})
    if (const auto a = parse_address(text::replace_all(labels[0], "-", separator))) q.address(*a);
}

/// Returns the address that a name below in-addr.arpa or ip6.arpa stands for.
std::optional<ip_address> reverse_address(std::string_view name) {
  auto labels = labels_of(name);
  const bool v6 = name.ends_with(".ip6.arpa");
  if (!v6 && !name.ends_with(".in-addr.arpa")) return std::nullopt;
  labels.resize(labels.size() - 2);
  std::ranges::reverse(labels);
  if (!v6) return labels.size() == 4 ? parse_address(text::join(labels, ".")) : std::nullopt;
  text::uint128 number = 0;
  for (const auto& label : labels) {
    if (label.size() != 1 || !text::is_hex(label[0])) return std::nullopt;
    number = number << 4 | static_cast<unsigned>(text::hex_value(label[0]));
  }
  return labels.size() == 32 ? std::optional(ip_address::from_number(ip_family::ipv6, number)) : std::nullopt;
}

dns_answer answer_reverse(const std::map<ip_address, std::string>& names, std::string_view asked,
                          const ip_address& address, std::uint16_t type) {
  auto found = names.find(address);
  if (found == names.end()) return {};
  dns_answer out{dns_outcome::found, {}, {}, {}};
  if (asks(type, dns_type::ptr)) out.answers.push_back({std::string(asked), dns_type::ptr, 0, 0, 0, found->second});
  return out;
}

/// As with CoreDNS's hosts plugin, other record types of a custom name exist but are empty.
dns_answer answer_custom_host(asking& q, const std::vector<any_ip>* addresses) {
  if (addresses == nullptr) return {};
  for (const auto& address : *addresses)
    q.address(narrowed(address));
  return q.out;
}

dns_answer answer_builtin(const dns_index& index, std::string_view asked, std::uint16_t type) {
  auto name = text::lower(asked);
  if (const auto address = name.ends_with(".arpa") ? reverse_address(name) : std::nullopt)
    return answer_reverse(index.names.contains(*address) ? index.names : index.custom.host_names, asked, *address,
                          type);
  asking q{index, std::string(asked), type};
  if (name == index.domain) {
    q.out.outcome = dns_outcome::found;
    return q.out;
  }
  if (!name.ends_with("." + index.domain)) return answer_custom_host(q, index.custom.addresses_of(name));
  auto labels = labels_of(std::string_view(name).substr(0, name.size() - index.domain.size() - 1));
  auto last = labels.back();
  labels.pop_back();
  if (last == "svc") {
    answer_below_svc(q, labels);
  } else if (last == "pod") {
    answer_below_pod(q, labels);
  } else if (last == "dns-version" && labels.empty()) {
    q.out.outcome = dns_outcome::found;
    if (asks(type, dns_type::txt)) q.out.answers.push_back({q.name, dns_type::txt, 0, 0, 0, "1.1.0"});
  }
  return q.out;
}

std::string with_groups(std::string content, const std::optional<cel::pattern>& regex, std::string_view name) {
  if (!regex || content.find('{') == std::string::npos) return content;
  std::size_t number = 0;
  // A query may contain braces, which must not become references to later groups.
  for (const auto group : regex->groups(name))
    content = text::replace_all(content, fmt::format("{{{}}}", number++), text::replace_all(group, "{", "\\123"));
  return content;
}

/// `name` and the result have a final dot.
std::optional<std::string> apply_rewrite(const dns_rewrite& rule, const std::string& name) {
  using match = dns_rewrite::match;
  if (rule.regex && rule.regex->matches(name)) return with_groups(rule.to, rule.regex, name);
  if (rule.kind == match::exact && name == rule.from) return rule.to;
  if (rule.kind == match::prefix && name.starts_with(rule.from)) return rule.to + name.substr(rule.from.size());
  if (rule.kind == match::suffix && name.ends_with(rule.from))
    return name.substr(0, name.size() - rule.from.size()) + rule.to;
  if (rule.kind == match::substring && name.find(rule.from) != std::string::npos)
    return text::replace_all(name, rule.from, rule.to);
  return std::nullopt;
}

std::string rewritten_name(const dns_server_block& block, std::string name) {
  name += '.';
  for (const auto& rule : block.rewrites)
    if (auto next = apply_rewrite(rule, name)) {
      name = std::move(*next);
      if (rule.stop || name.size() > 254) break;
    }
  name.pop_back();
  return name;
}

dns_answer answer_without_records(dns_outcome outcome) { return {outcome, {}, {}, {}}; }

dns_answer with_ttl(dns_answer answer, std::uint32_t ttl) {
  for (auto& record : answer.answers)
    record.ttl = ttl;
  return answer;
}

dns_answer answer_values(const std::string& name, std::uint16_t type, const std::vector<dns_value>& values,
                         const std::optional<cel::pattern>& regex = {}) {
  auto out = answer_without_records(dns_outcome::found);
  for (const auto& value : values) {
    if (!asks(type, value.type) && value.type != dns_type::cname) continue;
    const auto content = with_groups(value.content, regex, name + ".");
    if (regex && !is_dns_value(value.type, content)) return answer_without_records(dns_outcome::failed);
    out.answers.push_back({name, value.type, parse_address(content).value_or(ip_address()), 0, 0, content, value.ttl});
    if (!asks(type, value.type)) out.follow = content;
  }
  return out;
}

/// A wildcard applies only directly below the closest name that exists (RFC 4592).
dns_answer answer_from_zone(const dns_zone& zone, const std::string& name, std::uint16_t type) {
  const auto* closest = closest_domain(zone, name);
  const auto owner = closest && closest->first != name ? fmt::format("*.{}", closest->first) : name;
  const auto found = zone.find(text::trim(owner, "."));
  return found == zone.end() ? answer_without_records(dns_outcome::no_name) : answer_values(name, type, found->second);
}

/// Follows the order of CoreDNS's plugins, except that a missing `fallthrough` never hides other local records.
dns_answer answer_from_block(const dns_index& index, const dns_server_block& block, const std::string& name,
                             std::uint16_t type) {
  const auto has_name = [&](const std::string& zone) { return is_in_domain(name, zone); };
  bool closed = std::ranges::any_of(block.hosts_zones, has_name) &&
                std::ranges::none_of(block.hosts_fallthrough_zones, has_name) && !asks(type, dns_type::ptr);
  for (const auto& rule : block.templates) {
    if ((rule.type != dns_type::any && !asks(type, rule.type)) || std::ranges::none_of(rule.zones, has_name)) continue;
    closed = closed || std::ranges::none_of(rule.fallthrough_zones, has_name);
    if (rule.regex && !rule.regex->matches(name + ".")) continue;
    return rule.outcome == dns_outcome::found ? answer_values(name, type, rule.answers, rule.regex)
                                              : answer_without_records(rule.outcome);
  }
  if (const auto* addresses = block.custom.addresses_of(name); addresses && !index.custom.hosts.contains(name)) {
    asking q{index, name, type};
    return with_ttl(answer_custom_host(q, addresses), block.hosts_ttl);
  }
  auto out = answer_builtin(index, name, type);
  if (out.outcome != dns_outcome::outside) return out;
  if (const auto address = name.ends_with(".arpa") ? reverse_address(name) : std::nullopt;
      address && block.custom.host_names.contains(*address))
    return with_ttl(answer_reverse(block.custom.host_names, name, *address, type), block.hosts_ttl);
  if (const auto* zone = closest_domain(block.zones, name)) return answer_from_zone(zone->second, name, type);
  if (closed) out.outcome = dns_outcome::failed;
  return out;
}

dns_answer answer_with_corefile(const dns_index& index, std::string_view asked, std::uint16_t type) {
  const auto original = text::lower(asked);
  const auto* entry = closest_domain(index.coredns.blocks, original);
  if (entry == nullptr) return answer_builtin(index, asked, type);
  const auto& [zone, block] = *entry;
  const auto name = rewritten_name(block, original);
  if (name != original && !is_dns_name(name)) return answer_without_records(dns_outcome::no_name);
  auto out = answer_from_block(index, block, name, type);
  if (out.outcome == dns_outcome::outside && !zone.empty() && !block.forwards) out.outcome = dns_outcome::failed;
  if (out.outcome == dns_outcome::outside && name != original) out.rewritten = name;
  for (auto& record : out.answers) {
    record.name = asked;
    record.ttl = std::min(record.ttl, block.ttl_max);
  }
  return out;
}

} // namespace

dns_answer answer_dns(const dns_index& index, std::string_view name, std::uint16_t type) {
  if (index.coredns.blocks.empty()) return answer_builtin(index, name, type);
  constexpr int aliases_max = 8;
  auto out = answer_with_corefile(index, name, type);
  for (int i = 0; i < aliases_max && !out.follow.empty(); ++i) {
    const auto next = answer_with_corefile(index, out.follow, type);
    if (next.outcome == dns_outcome::outside) break;
    out.answers.insert(out.answers.end(), next.answers.begin(), next.answers.end());
    out.follow = next.follow;
  }
  return out;
}

std::optional<dns_upstream> upstream_for(const dns_index& index, std::string_view asked, std::string_view name) {
  const auto* own = index.custom.servers_for(name);
  const bool is_stub_domain = own && !own->first.empty();
  if (!is_stub_domain && !index.coredns.blocks.empty())
    for (const auto selector : {asked, name, std::string_view()}) {
      const auto* block = closest_domain(index.coredns.blocks, text::lower(selector));
      const auto* rule = block ? block->second.custom.servers_for(name) : nullptr;
      if (rule == nullptr) continue;
      if (rule->second.addresses.empty()) break;
      return dns_upstream{block->first + " " + rule->first, &rule->second};
    }
  if (own == nullptr) return std::nullopt;
  return dns_upstream{own->first, &own->second};
}

} // namespace troupe::policies::services
