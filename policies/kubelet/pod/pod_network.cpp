#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>

namespace troupe::policies::node {

namespace {

constexpr std::size_t servers_max = 3, searches_max = 32, searches_length_max = 2048, domain_length_max = 253;

void add_new(std::vector<std::string>& list, std::string_view item) {
  if (std::find(list.begin(), list.end(), item) == list.end()) list.emplace_back(item);
}

std::string_view option_name(std::string_view option) { return option.substr(0, option.find(':')); }

void merge_config(corev1::pod_dns_config config, oci::dns_config& out) {
  if (!config) return;
  for (auto* list : {&out.servers, &out.searches})
    for (const auto& item : std::exchange(*list, {}))
      add_new(*list, item);
  for (auto server : config.nameservers())
    add_new(out.servers, server);
  for (auto search : config.searches())
    add_new(out.searches, search);
  const auto options = config.options();
  std::map<std::string_view, std::size_t> last; // An option replaces earlier ones of the same name.
  for (std::size_t i = 0; i < options.size(); ++i)
    last[options[i].name()] = i;
  std::erase_if(out.options, [&](auto& old) { return last.contains(option_name(old)); });
  for (std::size_t i = 0; i < options.size(); ++i) {
    const auto name = options[i].name(), value = options[i].value().value_or("");
    if (last[name] == i) out.options.push_back(value.empty() ? std::string(name) : fmt::format("{}:{}", name, value));
  }
}

void limit(oci::dns_config& c) {
  if (c.servers.size() > servers_max) c.servers.resize(servers_max);
  if (c.searches.size() > searches_max) c.searches.resize(searches_max);
  // Old versions of glibc abort on a longer domain.
  std::erase_if(c.searches, [](const auto& domain) { return domain.size() > domain_length_max; });
  std::size_t length = 0, count = 0;
  for (auto& s : c.searches) {
    length += s.size() + (count > 0 ? 1 : 0);
    if (length > searches_length_max) break;
    ++count;
  }
  c.searches.resize(count);
}

std::string short_hostname(corev1::pod pod) {
  const auto name = pod.spec().hostname();
  std::string out(name.empty() ? pod.name() : name);
  if (out.size() > 63) {
    out.resize(63);
    out.erase(out.find_last_not_of("-.") + 1);
  }
  return out;
}

oci::dns_config unlimited_dns(corev1::pod pod, const cluster_dns& cluster) {
  auto policy = pod.spec().dns_policy();
  if (policy.empty()) policy = "ClusterFirst";
  bool host_network = pod.spec().host_network();
  bool from_cluster = policy == "ClusterFirstWithHostNet" || (policy == "ClusterFirst" && !host_network);
  oci::dns_config out;
  if (policy == "None") {
  } else if (from_cluster && !cluster.servers.empty()) {
    out.servers = cluster.servers;
    auto& d = cluster.domain;
    out.searches = {fmt::format("{}.svc.{}", pod.ns(), d), fmt::format("svc.{}", d), d};
    for (auto& s : cluster.host.searches) add_new(out.searches, s);
    out.options = {"ndots:5"};
  } else {
    out = cluster.host;
  }
  merge_config(pod.spec().dns_config(), out);
  return out;
}

} // namespace

oci::dns_config pod_dns(corev1::pod pod, const cluster_dns& cluster) {
  auto out = unlimited_dns(pod, cluster);
  limit(out);
  return out;
}

std::vector<std::string> dns_warnings(corev1::pod pod, const cluster_dns& cluster) {
  const auto wanted = unlimited_dns(pod, cluster), applied = pod_dns(pod, cluster);
  std::vector<std::string> out;
  if (wanted.servers != applied.servers)
    out.push_back(
        "Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: " +
        text::join(applied.servers, " "));
  if (wanted.searches != applied.searches)
    out.push_back(
        "Search Line limits were exceeded, some search paths have been omitted, the applied search line is: " +
        text::join(applied.searches, " "));
  return out;
}

oci::dns_config parse_resolv_conf(std::string_view text) {
  oci::dns_config out;
  for (auto line : text::split(text, '\n')) {
    std::vector<std::string> words;
    while (true) {
      auto begin = line.find_first_not_of(" \t\r");
      if (begin == std::string_view::npos || line[begin] == '#' || line[begin] == ';') break;
      auto stop = std::min(line.find_first_of(" \t\r", begin), line.size());
      words.emplace_back(line.substr(begin, stop - begin));
      line.remove_prefix(stop);
    }
    if (words.empty()) continue;
    if (words[0] == "nameserver" && words.size() > 1) out.servers.push_back(words[1]);
    // The last search line replaces earlier ones, but options accumulate.
    if (words[0] == "search") out.searches.assign(words.begin() + 1, words.end());
    for (std::size_t i = 1; words[0] == "options" && i < words.size(); ++i) {
      std::erase_if(out.options, [&](const auto& old) { return option_name(old) == option_name(words[i]); });
      out.options.push_back(words[i]);
    }
  }
  std::erase(out.searches, "."); // systemd-resolved writes this for an empty list, and it breaks lookups with musl.
  for (auto& s : out.searches)
    if (s.size() > 1 && s.ends_with('.')) s.pop_back();
  return out;
}

bool names_only_a_stub(const oci::dns_config& dns) {
  return !dns.servers.empty() && std::all_of(dns.servers.begin(), dns.servers.end(),
                                             [](auto& s) { return s == "127.0.0.53" || s == "127.0.0.54"; });
}

std::string pod_fqdn(corev1::pod pod, std::string_view domain) {
  auto subdomain = pod.spec().subdomain();
  if (subdomain.empty() || pod.spec().hostname_override()) return {};
  return fmt::format("{}.{}.{}.svc.{}", short_hostname(pod), subdomain, pod.ns(), domain);
}

std::string pod_hostname(corev1::pod pod, std::string_view domain) {
  if (auto name = pod.spec().hostname_override().value_or(""); !name.empty()) return std::string(name);
  if (pod.spec().set_hostname_as_fqdn().value_or(false))
    if (auto full = pod_fqdn(pod, domain); !full.empty()) return full;
  return short_hostname(pod);
}

std::string hosts_file(corev1::pod pod, const std::vector<std::string>& ips, std::string_view domain,
                       std::string_view node_hosts) {
  std::string out = "# Kubernetes-managed hosts file";
  if (pod.spec().host_network()) {
    out += " (host network).\n";
    out += node_hosts;
  } else {
    out += ".\n127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\nfe00::0\tip6-localnet\n"
           "fe00::0\tip6-mcastprefix\nfe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n";
    auto full = pod_fqdn(pod, domain);
    auto name = pod_hostname(pod, domain);
    if (name == full) name = name.substr(0, name.find('.'));
    for (auto& ip : ips)
      out += full.empty() ? fmt::format("{}\t{}\n", ip, name) : fmt::format("{}\t{}\t{}\n", ip, full, name);
  }
  if (pod.spec().host_aliases().empty()) return out;
  out += "\n# Entries added by HostAliases.\n";
  for (auto alias : pod.spec().host_aliases()) {
    out += alias.ip();
    for (auto name : alias.hostnames())
      out.append("\t").append(name);
    out += '\n';
  }
  return out;
}

std::vector<oci::port_mapping> host_ports(corev1::pod pod) {
  std::vector<oci::port_mapping> out;
  if (pod.spec().host_network()) return out;
  for (auto& c : containers_of(pod)) {
    if (c.kind == container_kind::ephemeral) continue;
    for (auto p : c.spec.ports()) {
      auto host = p.host_port();
      if (host <= 0 || host > 65535) continue;
      auto proto = p.protocol();
      out.push_back({proto == "UDP"    ? oci::protocol::udp
                     : proto == "SCTP" ? oci::protocol::sctp
                                       : oci::protocol::tcp,
                     static_cast<std::uint16_t>(p.container_port_()), static_cast<std::uint16_t>(host),
                     std::string(p.host_ip())});
    }
  }
  return out;
}

std::vector<std::string> pod_ips(bool host_network, const std::vector<std::string>& of_sandbox,
                                 const std::vector<std::string>& of_node) {
  if (host_network) return of_node;
  const auto primary = text::family_of(of_node.empty() ? "" : of_node.front());
  std::vector<std::string> out;
  for (const bool is_primary : {true, false}) {
    const auto found =
        std::ranges::find_if(of_sandbox, [&](auto& ip) { return (text::family_of(ip) == primary) == is_primary; });
    if (found != of_sandbox.end()) out.push_back(*found);
  }
  return out;
}

} // namespace troupe::policies::node
