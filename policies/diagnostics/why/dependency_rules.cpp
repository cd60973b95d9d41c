#include "policies/api/pod.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/diagnostics/why/connection.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/proxy/interface/verdict.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::inspection {

namespace {

constexpr std::size_t dependencies_max = 20; ///< Of one pod
constexpr std::size_t address_bytes_max = 260;

/// The URL schemes whose authority is a host, and their default ports.
constexpr std::pair<std::string_view, int> network_schemes[] = {
    {"http", 80},   {"https", 443},     {"ws", 80},        {"wss", 443},    {"grpc", 0},
    {"tcp", 0},     {"postgres", 0},    {"postgresql", 0}, {"mysql", 3306}, {"redis", 6379},
    {"amqp", 5672}, {"mongodb", 27017}, {"nats", 4222}};

bool has_word(std::string_view variable, std::initializer_list<std::string_view> words) {
  const auto parts = text::split(variable, '_');
  return std::ranges::find_first_of(parts, words, text::iequals) != parts.end();
}

struct address_finder {
  corev1::pod pod;
  std::vector<dependency> found = {};

  bool resolves_locally(std::string_view host) const {
    return host == "localhost" || host == pod.name() || host == pod.spec().hostname() ||
           std::ranges::any_of(pod.spec().host_aliases(), [&](auto alias) { return alias.hostnames().contains(host); });
  }

  /// Adds HOST[:PORT] if it has the form of a Service's address.
  void add_address(std::string_view address, dependency entry) {
    const auto host = text::take_until(address, ':');
    const auto port = text::parse_integer<std::uint16_t>(address);
    if (host.empty() || !text::is_lower(host.front()) || resolves_locally(host) || (!address.empty() && !port)) return;
    auto labels = text::split(host, '.');
    if (labels.size() > 3 && labels[3] == "svc") labels.erase(labels.begin()); // A pod behind a headless Service
    if (labels.size() > 2 && (labels[2] != "svc" || (labels.size() > 3 && labels[3] != "cluster"))) return;
    if (labels.size() <= 2 && !pod.spec().dns_config().searches().empty()) return;
    entry.name = labels[0];
    entry.ns = labels.size() == 1 ? pod.ns() : labels[1];
    entry.is_ambiguous = labels.size() == 2;
    if (port) entry.port = *port;
    const auto is_same = [&](const dependency& other) {
      return other.ns == entry.ns && other.name == entry.name && other.port == entry.port;
    };
    if (validation::is_dns_label(entry.name).empty() && validation::is_dns_label(entry.ns).empty() &&
        found.size() < dependencies_max && std::ranges::none_of(found, is_same))
      found.push_back(std::move(entry));
  }

  void add_urls(std::string_view input, dependency entry) {
    for (auto at = input.find("://"); at != std::string_view::npos; at = input.find("://")) {
      const auto before = input.substr(0, at);
      const auto scheme = before.substr(before.find_last_not_of("abcdefghijklmnopqrstuvwxyz") + 1);
      input.remove_prefix(at + 3);
      const auto word = input.substr(0, input.find_first_of(" \t\n"));
      const auto authority = word.substr(0, word.find_first_of("/?#\"';,|&)"));
      // A later @ means that this may be a part of a password, which must not appear in a message.
      if (word.find('@', authority.size()) != std::string_view::npos) continue;
      for (const auto& [known, port] : network_schemes) {
        entry.port = port;
        if (known == scheme) add_address(authority.substr(authority.rfind('@') + 1), entry);
      }
    }
  }

  /// Finds addresses without a scheme, as in `curl db:80/path` and `nc -z db 5432`.
  void add_client_arguments(std::string_view script, const dependency& entry) {
    while (!script.empty()) {
      const auto command = script.substr(0, script.find_first_of(";|&\n"));
      script.remove_prefix(std::min(command.size() + 1, script.size()));
      std::string_view client, previous;
      for (const auto word : text::split(command, ' ')) {
        const auto authority = word.substr(0, word.find('/'));
        const bool has_port = authority.find(':') != std::string_view::npos && text::is_digit(authority.back());
        const bool is_option_value = previous == "-H" || previous.starts_with("--") ||
                                     (previous.starts_with('-') && text::to_lower(previous.back()) == 'u');
        if (client == "nc" && previous != client && text::all_digits(word))
          add_address(fmt::format("{}:{}", previous, word), entry);
        else if (!client.empty() && has_port && !is_option_value)
          add_address(authority, entry);
        if (word == "curl" || word == "wget" || word == "nc") client = word;
        previous = word;
      }
    }
  }

  void add_variable(std::string_view name, std::string_view value, const variable_map& all) {
    // These describe the pod itself, or its clients.
    if (has_word(name, {"LISTEN", "BIND", "ADVERTISE", "ADVERTISED", "ALLOWED", "VIRTUAL", "CORS", "PUBLIC"})) return;
    dependency entry{fmt::format("the environment variable {}", name), {}, {}};
    if (value.find("://") != std::string_view::npos) return add_urls(value, entry);
    const auto last_word = name.substr(name.rfind('_') + 1);
    const bool is_host = name == "PGHOST" || (last_word != name && has_word(last_word, {"HOST", "HOSTNAME"}));
    const bool is_address = value.find(':') != std::string_view::npos &&
                            has_word(last_word, {"ADDR", "ADDRESS", "ENDPOINT", "SERVER", "SERVERS", "BROKERS", "URL",
                                                 "BACKEND", "UPSTREAM", "SERVICE"});
    if (!is_host && !is_address && value.find(".svc.cluster.") == std::string_view::npos) return;
    if (has_word(value, {"true", "false", "yes", "no", "on", "off", "none", "auto"})) return;
    if (const auto port = all.find(fmt::format("{}PORT", name.substr(0, name.rfind("HOST")))); port != all.end())
      entry.port = text::parse_integer<std::uint16_t>(port->second).value_or(0);
    for (const auto address : text::split(value, ','))
      add_address(address, entry);
  }
};

/// Reports the NetworkPolicies if they block all connections that the address can stand for.
void check_policies(findings& out, const dependency& needed, const evidence& service, std::string_view detail,
                    std::string_view prefix) {
  if (!needed.client_labels || !needed.server_labels) return;
  std::string code, message;
  for (const auto port : corev1::service(service.object).spec().ports())
    for (const corev1::pod server : service.children) {
      const auto number = target_port_of(port, server);
      if (!number || !api::is_pod_ready(server) || (needed.port != 0 && needed.port != port.port())) continue;
      const network_policy::connection attempt{
          {out.subject.object, needed.client_labels.value()},
          {server, network_policy::protocol_of(services::port_protocol(port)), *number},
          needed.server_labels.value()};
      auto denying = policies_denying(attempt, network_policy::outbound, out.subject.policies);
      code = denying.empty() ? codes::ingress_denied : codes::egress_denied;
      const auto mismatch = denying.empty() ? policy_mismatch(attempt, network_policy::inbound, service.policies)
                                            : policy_mismatch(attempt, network_policy::outbound, out.subject.policies);
      if (denying.empty()) denying = policies_denying(attempt, network_policy::inbound, service.policies);
      if (denying.empty()) return;
      message = fmt::format("{}the NetworkPolicy {} blocks connections to port {} of pod/{}; {}", prefix,
                            text::join(denying, ", "), *number, server.name(), mismatch);
    }
  if (!message.empty()) out.add_detailed(out.spec("the NetworkPolicies"), code, detail, message);
}

} // namespace

variable_map variables_of(const evidence& pod, corev1::container container) {
  const auto data_of = [&](std::string_view kind, std::string_view name) {
    variable_map data;
    if (const auto* source = find_referenced(pod, kind, name))
      for (const auto& [key, value] : api::string_map(api::find(*source, {"data"})))
        data.emplace(key, kind == "Secret" ? text::decode_base64(value).value_or("") : std::string(value));
    return data;
  };
  variable_map out;
  for (const auto source : container.env_from())
    for (const auto& [key, value] : source.secret_ref() ? data_of("Secret", source.secret_ref().name())
                                                        : data_of("ConfigMap", source.config_map_ref().name()))
      out[fmt::format("{}{}", source.prefix(), key)] = value;
  for (const auto variable : container.env()) {
    auto& value = out[std::string(variable.name())] = variable.value();
    if (const auto entry = variable.value_from().config_map_key_ref())
      value = data_of("ConfigMap", entry.name())[std::string(entry.key())];
    if (const auto entry = variable.value_from().secret_key_ref())
      value = data_of("Secret", entry.name())[std::string(entry.key())];
  }
  return out;
}

bool uses_cluster_dns(corev1::pod pod) {
  const auto policy = pod.spec().dns_policy();
  return policy != "Default" && !(policy == "ClusterFirst" && pod.spec().host_network());
}

std::vector<dependency> dependencies_of(const evidence& pod) {
  address_finder finder{pod.object};
  for (const auto container : api::init_and_regular_containers(finder.pod.spec())) {
    const auto variables = variables_of(pod, container);
    for (const auto& [name, value] : variables)
      finder.add_variable(name, value, variables);
    auto script = fmt::format("{} {}", text::join(container.command(), " "), text::join(container.args(), " "));
    // In reverse order, $DB_HOST is replaced before $DB.
    for (auto each = variables.rbegin(); each != variables.rend(); ++each)
      if (const auto& [name, value] = *each; value.size() <= address_bytes_max && value.find('$') == std::string::npos)
        for (const auto& use :
             {fmt::format("://${}", name), fmt::format("://$({})", name), fmt::format("://${{{}}}", name)})
          script = text::replace_all(script, use, fmt::format("://{}", value));
    const dependency in_command{fmt::format("the command of container {}", container.name()), {}, {}, 0, false};
    finder.add_urls(script, in_command);
    finder.add_client_arguments(script, in_command);
  }
  return std::move(finder.found);
}

void check_dependencies(findings& out) {
  const corev1::pod pod = out.subject.object;
  constexpr std::string_view detail = details::connection;
  for (const auto& needed : out.subject.dependencies) {
    const auto* service = find_service(out.subject, needed.ns, needed.name);
    if (!service) continue;
    const auto prefix = fmt::format("{} names service/{}, but ", needed.source, needed.name);
    if (!uses_cluster_dns(pod))
      out.add_detailed(out.spec(), codes::no_cluster_dns, detail,
                       prefix + "the pod's dnsPolicy uses the node's resolver");
    const auto spec = corev1::service(service->object).spec();
    if (needed.port != 0 && spec.cluster_ip() != "None")
      check_service_port(out, *service, {}, needed.port, detail, prefix);
    // A headless Service does not translate ports.
    for (const auto& server : service->below)
      if (const auto refusal = listener_problem(server, needed.port);
          refusal && needed.port != 0 && spec.cluster_ip() == "None" && api::is_pod_ready(server.object) &&
          std::ranges::all_of(spec.ports(), [](auto port) { return services::port_protocol(port) == "TCP"; }))
        out.add_detailed(out.sockets(server), codes::headless_port, detail, prefix + refusal->text);
    const auto is_local = [&](corev1::pod server) { return server.spec().node_name() == pod.spec().node_name(); };
    if (spec.internal_traffic_policy() == "Local" && !spec.selector().empty() && !service->children.empty() &&
        std::ranges::none_of(service->children, is_local))
      out.add_detailed(out.spec("the pods of the Service"), codes::no_local_endpoint, detail,
                       prefix + "its internalTrafficPolicy needs a pod on this pod's node");
    check_policies(out, needed, *service, detail, prefix);
  }
}

} // namespace troupe::policies::inspection
