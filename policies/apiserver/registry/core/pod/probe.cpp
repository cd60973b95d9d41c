#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

void check_http_get(report& out, const corev1::http_get_action_field& http) {
  check_required(out, http.path());
  check_port_reference(out, http.port(), http.port().raw());
  check_supported(out, http.scheme(), {"HTTP", "HTTPS"});
  for (const auto& header : http.http_headers()) {
    auto name = *header.name();
    out.invalid(http.http_headers(), name, is_http_header_name(name));
  }
  const auto protocol = http.protocol().value_or("HTTP1");
  check_supported(out, http.protocol(), protocol, {"HTTP1", "HTTP2"});
  if (protocol != "HTTP2") return;
  if (http.scheme() == "HTTPS") out.invalid(http.protocol(), protocol, "requires the scheme HTTP");
  if (const auto host = http.host(); !host.empty()) out.invalid(host, "must be empty when the protocol is HTTP2");
}

void check_stop_signal(report& out, const field_path& at, std::string_view name, const pod_view& pod) {
  if (!pod.spec.os().is_set()) return out.forbidden(at, "may not be set for containers with empty `spec.os.name`");
  if (pod.spec.os().name() == "windows") return check_supported(out, at, name, {"SIGKILL", "SIGTERM"});
  check_supported(out, at, name,
                  {"SIGABRT",     "SIGALRM",     "SIGBUS",      "SIGCHLD",     "SIGCLD",      "SIGCONT",
                   "SIGFPE",      "SIGHUP",      "SIGILL",      "SIGINT",      "SIGIO",       "SIGIOT",
                   "SIGKILL",     "SIGPIPE",     "SIGPOLL",     "SIGPROF",     "SIGPWR",      "SIGQUIT",
                   "SIGRTMAX",    "SIGRTMAX-1",  "SIGRTMAX-10", "SIGRTMAX-11", "SIGRTMAX-12", "SIGRTMAX-13",
                   "SIGRTMAX-14", "SIGRTMAX-2",  "SIGRTMAX-3",  "SIGRTMAX-4",  "SIGRTMAX-5",  "SIGRTMAX-6",
                   "SIGRTMAX-7",  "SIGRTMAX-8",  "SIGRTMAX-9",  "SIGRTMIN",    "SIGRTMIN+1",  "SIGRTMIN+10",
                   "SIGRTMIN+11", "SIGRTMIN+12", "SIGRTMIN+13", "SIGRTMIN+14", "SIGRTMIN+15", "SIGRTMIN+2",
                   "SIGRTMIN+3",  "SIGRTMIN+4",  "SIGRTMIN+5",  "SIGRTMIN+6",  "SIGRTMIN+7",  "SIGRTMIN+8",
                   "SIGRTMIN+9",  "SIGSEGV",     "SIGSTKFLT",   "SIGSTOP",     "SIGSYS",      "SIGTERM",
                   "SIGTRAP",     "SIGTSTP",     "SIGTTIN",     "SIGTTOU",     "SIGURG",      "SIGUSR1",
                   "SIGUSR2",     "SIGVTALRM",   "SIGWINCH",    "SIGXCPU",     "SIGXFSZ"});
}

/// Exactly one kind of handler. Probes and lifecycle hooks have the same kinds, except for `grpc` and `sleep`.
void check_handler(report& out, const object_field& at, const pod_view& pod) {
  bool found = false;
  const auto is_first = [&](const object_field& handler) {
    if (handler && found) out.forbidden(handler, "may not specify more than 1 handler type");
    return handler && !std::exchange(found, true);
  };
  const auto hook = field_cast<corev1::lifecycle_handler_field>(at);
  if (const auto exec = hook.exec(); is_first(exec) && exec.command().empty()) out.required(exec.command());
  if (const auto http = hook.http_get(); is_first(http)) check_http_get(out, http);
  if (const auto tcp = hook.tcp_socket(); is_first(tcp)) check_port_reference(out, tcp.port(), tcp.port().raw());
  if (const auto grpc = field_cast<corev1::probe_field>(at).grpc(); is_first(grpc)) {
    check_port_reference(out, grpc.port(), grpc.port().raw());
    check_optional_one_of(out, grpc.mode(), {"Plaintext", "TLS"});
  }
  if (const auto seconds = *hook.sleep().seconds();
      is_first(hook.sleep()) && (seconds < 0 || seconds > pod.grace_seconds))
    out.invalid(
        hook.sleep(), seconds,
        fmt::format("must be non-negative and less than terminationGracePeriodSeconds ({})", pod.grace_seconds));
  if (!found) out.required(at, "must specify a handler type");
}

void check_probe(report& out, const corev1::probe_field& probe, const pod_view& pod) {
  check_handler(out, probe, pod);
  for (const auto& field : {probe.initial_delay_seconds(), probe.timeout_seconds(), probe.period_seconds(),
                            probe.success_threshold(), probe.failure_threshold()})
    check_not_negative(out, field);
  if (auto grace = probe.termination_grace_period_seconds().value_or(1); grace <= 0)
    out.invalid(probe.termination_grace_period_seconds(), grace, "must be greater than 0");
}

} // namespace

void check_port_reference(report& out, const field_path& at, const json::value* port) {
  if (port && port->is_string()) {
    auto name = std::string_view(port->get_string());
    return out.invalid(at, name, is_port_name(name));
  }
  auto number = port && port->is_number() ? port->to_number<std::int64_t>() : 0;
  out.invalid(at, number, is_port_number(number));
}

void check_probes_and_hooks(report& out, const corev1::container_field& container, const pod_view& pod) {
  if (const auto lifecycle = container.lifecycle()) {
    for (const auto& handler : {lifecycle.post_start(), lifecycle.pre_stop()})
      if (handler) check_handler(out, handler, pod);
    if (const auto stop = lifecycle.stop_signal(); stop.is_set()) check_stop_signal(out, stop, *stop, pod);
  }
  const auto check_single_success = [&](const corev1::probe_field& probe) {
    check_probe(out, probe, pod);
    if (*probe.success_threshold() != 1) out.invalid(probe.success_threshold(), "must be 1");
  };
  if (const auto probe = container.liveness_probe()) check_single_success(probe);
  if (const auto probe = container.readiness_probe()) {
    check_probe(out, probe, pod);
    if (const auto grace = probe.termination_grace_period_seconds(); grace.is_set())
      out.invalid(grace, "must not be set for readinessProbes");
  }
  if (const auto probe = container.startup_probe()) check_single_success(probe);
}

} // namespace troupe::policies::validation
