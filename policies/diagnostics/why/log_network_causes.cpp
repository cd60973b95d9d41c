#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/log_causes.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

bool mentions_host(std::string_view input, std::string_view host) {
  return std::ranges::count(terms_in(input, ".-_"), host) > 0;
}

optional_log_cause redirected_traffic(const log_context& at, std::string_view configuration) {
  for (const auto alias : at.pod.spec().host_aliases())
    for (const auto host : alias.hostnames())
      if (mentions_host(at.error.line, alias.ip()) || mentions_host(at.error.line, host) ||
          (at.error.kind != log_error_kind::lookup && mentions_host(configuration, host)))
        return log_cause{codes::host_alias,
                         fmt::format("its hostAliases map {} to {}, which overrides DNS", host, alias.ip()),
                         "Correct or remove the entry in hostAliases."};
  auto variables = variables_of(at.subject, at.container);
  const bool exempts_cluster =
      has_phrase(variables["no_proxy"], ".svc|*") || has_phrase(variables["NO_PROXY"], ".svc|*");
  for (const auto* name : {"http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"})
    if (!variables[name].empty() && (!exempts_cluster || has_phrase(at.error.line, "proxy")))
      return log_cause{codes::proxy_variable, fmt::format("the variable {} sends its requests to a proxy", name),
                       "Correct or remove the variable, or list the destination in no_proxy."};
  return std::nullopt;
}

optional_log_cause resolver_setting(const log_context& at) {
  const auto spec = at.pod.spec();
  if (!uses_cluster_dns(at.pod))
    return log_cause{codes::no_cluster_dns,
                     fmt::format("dnsPolicy {}{} uses the node's resolver", spec.dns_policy(),
                                 spec.host_network() ? " with hostNetwork" : ""),
                     {}};
  if (spec.dns_config())
    return log_cause{
        codes::custom_resolver,
        fmt::format("it has dnsPolicy {} and the dnsConfig {}", spec.dns_policy(),
                    api::json::serialize(spec.dns_config().document())),
        "Correct or remove dnsConfig. Short Service names need the cluster's DNS server, search domains and ndots."};
  return std::nullopt;
}

/// Returns the port with which `input` addresses the Service, or 0 if it has the address without a port.
std::optional<std::int64_t> addressed_port(std::string_view input, corev1::service service) {
  for (auto term : terms_in(input, ".-_:")) {
    const auto before = input.substr(0, static_cast<std::size_t>(term.data() - input.data()));
    const auto host = text::take_until(term, ':');
    const auto port = text::leading_number<std::uint16_t>(
        term, before.ends_with("http://") && term.empty() && !has_phrase(input, ":$") ? 80 : 0);
    const bool is_name = host == service.name() ||
                         fmt::format("{}.", host).starts_with(fmt::format("{}.{}.", service.name(), service.ns()));
    if (is_name || (host == service.spec().cluster_ip() && host != "None" && !host.empty())) return port;
  }
  return std::nullopt;
}

/// Applies the rules for dependencies to the Services that the error or a configuration file names.
optional_log_cause failing_service(const log_context& at, std::string_view configuration) {
  for (const corev1::service service : at.read("services")) {
    const auto logged = addressed_port(at.error.line, service), configured = addressed_port(configuration, service);
    // The client's own failure leaves its Service without endpoints.
    const auto is_own = [&](corev1::pod each) { return each.uid() == at.pod.uid(); };
    if (!logged && configured.value_or(0) == 0) continue;
    evidence client{
        at.subject.object, {}, {}, {evidence_for(service.document(), at.notes, gather_scope::without_dependencies)}};
    if (std::ranges::any_of(client.below.front().children, is_own) && !api::is_pod_ready(at.pod)) continue;
    client.dependencies.push_back({"its address", std::string(service.ns()), std::string(service.name()),
                                   logged.value_or(0) != 0 ? logged.value_or(0) : configured.value_or(0)});
    auto reasons = why(client.below.front(), at.now);
    findings out(client, at.now, reasons);
    check_dependencies(out);
    const auto mixed = std::ranges::find(reasons, codes::several_workloads, &reason::code);
    const auto* cause = root_cause(reasons);
    if (!cause && mixed != reasons.end()) cause = &*mixed;
    if (cause) return log_cause{cause->code, fmt::format("{}: {}", cause->object, cause->text), advice_for(*cause).fix};
  }
  return std::nullopt;
}

/// Describes the ports that are open in a pod, if they are known.
std::string open_ports_text(const log_context& at, corev1::pod pod) {
  const auto* page = at.notes.query({node_query::topic::listeners, std::string(pod.spec().node_name())});
  const auto* found = page && *page ? (*page)->if_contains(pod.uid()) : nullptr;
  return found ? fmt::format(", which listens on {}",
                             or_default(text::join(api::string_list(found), ", "), "no TCP port"))
               : "";
}

optional_log_cause address_owner(const log_context& at, std::string_view configuration) {
  if (has_phrase(at.error.line, "127.0.0.1|localhost|[::1]"))
    return log_cause{codes::wrong_address, "localhost is the pod itself" + open_ports_text(at, at.pod),
                     "Correct the port. To reach another pod, use the name of its Service.",
                     !has_phrase(configuration, "127.0.0.1|localhost|[::1]")};
  for (const corev1::pod each : at.read("pods"))
    if (api::is_active(each) && !each.spec().host_network() && mentions_host(at.error.line, each.status().pod_ip()))
      return log_cause{codes::wrong_address,
                       fmt::format("the address belongs to pod/{}{}", each.name(), open_ports_text(at, each)),
                       "Connect to a port that the pod listens on. A headless Service does not translate ports."};
  for (const corev1::service each : at.read("services")) {
    if (!addressed_port(at.error.line, each)) continue;
    std::vector<std::string> ports;
    for (const auto port : each.spec().ports())
      ports.push_back(fmt::format("{}/{}", port.port(), port.protocol()));
    return log_cause{codes::repeated_errors,
                     fmt::format("the address belongs to service/{}, which has the ports [{}]", each.name(),
                                 text::join(ports, ", ")),
                     "Check the port that the client uses, and whether the Service's pods respond."};
  }
  for (const auto term : terms_in(configuration, "."))
    if (text::parse_strict_ip(term) && mentions_host(at.error.line, term))
      return log_cause{codes::wrong_address, fmt::format("its configuration has the fixed address {}", term),
                       "Correct the address. For a pod or Service, use a DNS name, because their addresses change."};
  return std::nullopt;
}

} // namespace

optional_log_cause explain_by_network(const log_context& at) {
  const auto kind = at.error.kind;
  if (kind == log_error_kind::tls)
    return log_cause{
        "TLSFailure", "its TLS handshake fails",
        "Check that the port serves TLS, that the certificate lists the host name, and that the client trusts its CA.",
        !has_phrase(at.configuration(), "https|tls|ssl")};
  if (kind != log_error_kind::lookup && kind != log_error_kind::connection && kind != log_error_kind::http &&
      kind != log_error_kind::other)
    return std::nullopt;
  const auto configuration = at.configuration();
  // A script that stops its client after a timeout logs only its own words.
  if (kind == log_error_kind::other && !has_phrase(configuration, "wget |curl |nc -|nslookup ")) return std::nullopt;
  if (auto found = redirected_traffic(at, configuration)) return found;
  if (kind == log_error_kind::lookup) return resolver_setting(at);
  if (auto found = failing_service(at, configuration)) return found;
  if (kind == log_error_kind::connection)
    if (auto found = address_owner(at, configuration)) return found;
  return kind != log_error_kind::http && at.pod.spec().dns_policy() == "None" ? resolver_setting(at) : std::nullopt;
}

} // namespace troupe::policies::inspection
