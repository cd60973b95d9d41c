#include "policies/kubelet/pod/probe.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/kubelet/pod/expansion.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cctype>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

std::uint16_t valid_port(std::int64_t n) { return n > 0 && n < 65536 ? static_cast<std::uint16_t>(n) : 0; }

std::uint16_t port_of(api::int_or_string port, corev1::container container) {
  if (!port.is_string()) return valid_port(port.number());
  for (auto each : container.ports())
    if (each.name() == port.string()) return valid_port(each.container_port_());
  return valid_port(text::parse_integer<std::int64_t>(port.string()).value_or(0));
}

bool is_allowed_in_url(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
         std::string_view("-._~!$&'()*+,;=:@/[]%").find(c) != std::string_view::npos;
}

/// Drops the fragment, and escapes what cannot appear in a request line.
std::string request_target(std::string_view url) {
  url = url.substr(0, url.find('#'));
  const auto path = url.substr(0, url.find('?'));
  return (path.starts_with('/') ? "" : "/") + text::percent_encode(path, is_allowed_in_url) +
         text::percent_encode(url.substr(path.size()), [](char c) { return static_cast<unsigned char>(c) > ' '; });
}

/// "x-api-KEY" becomes "X-Api-Key".
std::string canonical_header(std::string_view name) {
  auto out = text::lower(name);
  for (std::size_t i = 0; i < out.size(); ++i)
    if (i == 0 || out[i - 1] == '-') out[i] = static_cast<char>(std::toupper(static_cast<unsigned char>(out[i])));
  return out;
}

/// As in Kubernetes, only the literal values in `env` apply. A variable with `valueFrom` expands to nothing.
void expand_literal_variables(std::vector<std::string>& command, corev1::container container) {
  std::vector<std::pair<std::string, std::string>> variables;
  for (const auto variable : container.env())
    variables.emplace_back(variable.name(), variable.value());
  std::ranges::reverse(variables); // The last definition wins.
  const auto lookup = lookup_in(variables);
  std::size_t bytes_left = 128 << 10; // Arguments beyond this limit stay as they are written.
  for (auto& word : command) {
    auto expanded = expand(word, lookup, bytes_left);
    if (!expanded) return;
    bytes_left -= expanded->size();
    word = std::move(*expanded);
  }
}

http_check http_of(corev1::http_get_action get, corev1::container container) {
  http_check c;
  c.scheme = get.scheme() == "HTTPS" ? "https" : "http";
  c.is_h2c = get.protocol() == "HTTP2" && c.scheme == "http";
  c.host = get.host();
  c.path = request_target(get.path());
  c.port = port_of(get.port(), container);
  for (auto h : get.http_headers())
    c.headers.emplace_back(canonical_header(h.name()), h.value());
  return c;
}

check check_of(corev1::probe handler, corev1::container container) {
  if (const auto exec = handler.exec())
    return exec_check{std::vector<std::string>(exec.command().begin(), exec.command().end())};
  if (const auto get = handler.http_get()) return http_of(get, container);
  if (const auto tcp = handler.tcp_socket()) return tcp_check{std::string(tcp.host()), port_of(tcp.port(), container)};
  if (const auto grpc = handler.grpc())
    return grpc_check{valid_port(grpc.port()), std::string(grpc.service().value_or("")), grpc.mode() == "TLS"};
  return std::monostate{};
}

} // namespace

check hook_check(corev1::lifecycle_handler hook, corev1::container container) {
  auto action = check_of(hook.document(), container); // A hook has the same fields as a probe.
  if (auto* http = std::get_if<http_check>(&action)) http->is_hook = true;
  return action;
}

std::optional<http_check> local_redirect(http_check from, std::string_view location) {
  location = location.substr(0, location.find('#'));
  if (location.empty()) return std::nullopt;
  if (const auto colon = location.find(':'); colon < location.find_first_of("/?")) {
    from.scheme = text::lower(location.substr(0, colon));
    location.remove_prefix(colon + 1);
    if ((from.scheme != "http" && from.scheme != "https") || !location.starts_with("//")) return std::nullopt;
  }
  if (location.starts_with("//")) {
    const auto authority = location.substr(2, location.find_first_of("/?", 2) - 2);
    location.remove_prefix(2 + authority.size());
    const auto host = from.host.find(':') == std::string::npos ? from.host : "[" + from.host + "]";
    if (authority == host)
      from.port = from.scheme == "https" ? 443 : 80;
    else if (authority.starts_with(host + ":"))
      from.port = valid_port(text::parse_integer<std::int64_t>(authority.substr(host.size() + 1)).value_or(0));
    else
      return std::nullopt;
    if (from.port == 0) return std::nullopt;
    from.path = "/";
  }
  from.path = from.path.substr(0, from.path.find('?'));
  if (location.starts_with('/'))
    from.path.clear();
  else if (!location.starts_with('?'))
    from.path.erase(from.path.rfind('/') + 1);
  from.path += text::replace_all(location, " ", "%20");
  return from;
}

std::optional<probe_spec> probe_of(corev1::container container, probe_kind kind) {
  const auto probe = kind == probe_kind::startup     ? container.startup_probe()
                     : kind == probe_kind::readiness ? container.readiness_probe()
                                                     : container.liveness_probe();
  if (!probe) return std::nullopt;
  probe_spec p;
  p.what = check_of(probe, container);
  if (auto* exec = std::get_if<exec_check>(&p.what)) expand_literal_variables(exec->command, container);
  if (const auto n = probe.initial_delay_seconds(); n > 0) p.initial_delay = std::chrono::seconds(n);
  if (const auto n = probe.timeout_seconds(); n > 0) p.timeout = std::chrono::seconds(n);
  if (const auto n = probe.period_seconds(); n > 0) p.period = std::chrono::seconds(n);
  if (const auto n = probe.success_threshold(); n > 0) p.success_threshold = static_cast<std::int32_t>(n);
  if (const auto n = probe.failure_threshold(); n > 0) p.failure_threshold = static_cast<std::int32_t>(n);
  p.grace_seconds = probe.termination_grace_period_seconds();
  return p;
}

std::optional<bool> fold(probe_fold& state, const probe_spec& spec, bool success) {
  if (state.last == success) {
    ++state.run;
  } else {
    state.last = success;
    state.run = 1;
  }
  if (state.run < (success ? spec.success_threshold : spec.failure_threshold)) return std::nullopt;
  return success;
}

api::time_point next_probe(const probe_spec& spec, api::time_point started, std::optional<api::time_point> previous) {
  return previous ? *previous + spec.period : started + spec.initial_delay;
}

std::optional<api::time_point> next_while_starting(const probe_spec& spec, api::time_point started,
                                                   api::time_point previous) {
  constexpr auto soonest = std::chrono::milliseconds(50);
  constexpr auto starting = std::chrono::seconds(1);
  auto since = previous - next_probe(spec, started, {});
  if (since >= starting || std::holds_alternative<exec_check>(spec.what)) return std::nullopt;
  return previous + std::max<api::duration>(soonest, since);
}

std::string_view probe_name(probe_kind kind) noexcept {
  switch (kind) {
    case probe_kind::startup: return causes::startup_probe.text;
    case probe_kind::readiness: return "Readiness";
    case probe_kind::liveness: return causes::liveness_probe.text;
  }
  return "";
}

std::string unhealthy_text(probe_kind kind, bool errored, std::string_view output) {
  return fmt::format("{} probe {}: {}", probe_name(kind), errored ? "errored" : "failed", output);
}

std::string probe_kill_text(std::string_view container, probe_kind kind, bool will_restart) {
  auto text = fmt::format("Container {} {}", container,
                          kind == probe_kind::startup ? causes::startup_kill.text : causes::liveness_kill.text);
  return will_restart ? text + ", will be restarted" : text;
}

} // namespace troupe::policies::node
