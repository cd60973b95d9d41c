#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

void check_http_get(report& out, const field_path& at, const json::object& http) {
  check_required(out, at, http, "path");
  check_port_reference(out, at / "port", http.if_contains("port"));
  check_supported(out, at / "scheme", api::string_at(http, {"scheme"}), {"HTTP", "HTTPS"});
  for (const auto& header : objects_in(api::array_at(http, {"httpHeaders"}))) {
    auto name = api::string_at(header, {"name"});
    out.invalid(at / "httpHeaders", name, is_http_header_name(name));
  }
  const auto protocol = api::string_at(http, {"protocol"}, "HTTP1");
  check_supported(out, at / "protocol", protocol, {"HTTP1", "HTTP2"});
  if (protocol != "HTTP2") return;
  if (api::string_at(http, {"scheme"}) == "HTTPS") out.invalid(at / "protocol", protocol, "requires the scheme HTTP");
  if (const auto host = api::string_at(http, {"host"}); !host.empty())
    out.invalid(at / "host", host, "must be empty when the protocol is HTTP2");
}

void check_stop_signal(report& out, const field_path& at, std::string_view name, const pod_view& pod) {
  if (absent(pod.spec, "os")) return out.forbidden(at, "may not be set for containers with empty `spec.os.name`");
  if (api::string_at(pod.spec, {"os", "name"}) == "windows")
    return check_supported(out, at, name, {"SIGKILL", "SIGTERM"});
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

void check_one_handler(report& out, const field_path& at, std::string_view type, const json::object& handler,
                       const pod_view& pod) {
  if (type == "exec") {
    if (!has_items(handler, {"command"})) out.required(at / "command");
  } else if (type == "httpGet") {
    check_http_get(out, at, handler);
  } else if (type == "sleep") {
    auto seconds = api::int_at(handler, {"seconds"});
    if (seconds < 0 || seconds > pod.grace_seconds)
      out.invalid(at, seconds,
                  fmt::format("must be non-negative and less than terminationGracePeriodSeconds ({})",
                              pod.grace_seconds));
  } else {
    check_port_reference(out, at / "port", handler.if_contains("port"));
    if (type == "grpc")
      check_supported(out, at / "mode", api::string_at(handler, {"mode"}, "Plaintext"), {"Plaintext", "TLS"});
  }
}

/// Exactly one kind of handler.
void check_handler(report& out, const field_path& at, const json::object& in, const pod_view& pod) {
  bool found = false;
  for (std::string_view type : {"exec", "httpGet", "tcpSocket", "grpc", "sleep"}) {
    auto* handler = api::object_at(in, {type});
    if (!handler) continue;
    auto entry = at / type;
    if (found)
      out.forbidden(entry, "may not specify more than 1 handler type");
    else
      check_one_handler(out, entry, type, *handler, pod);
    found = true;
  }
  if (!found) out.required(at, "must specify a handler type");
}

void check_probe(report& out, const field_path& at, const json::object& probe, const pod_view& pod) {
  check_handler(out, at, probe, pod);
  for (auto name : {"initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold", "failureThreshold"})
    check_not_negative(out, at, probe, name);
  if (auto grace = api::int_at(probe, {"terminationGracePeriodSeconds"}, 1); grace <= 0)
    out.invalid(at / "terminationGracePeriodSeconds", grace, "must be greater than 0");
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

void check_probes_and_hooks(report& out, const field_path& container, const json::object& spec, const pod_view& pod) {
  auto lifecycle = container / "lifecycle";
  for (auto name : {"postStart", "preStop"})
    if (auto* handler = api::object_at(spec, {"lifecycle", name})) check_handler(out, lifecycle / name, *handler, pod);
  if (const auto* stop = api::find(spec, {"lifecycle", "stopSignal"}); stop && stop->is_string())
    check_stop_signal(out, lifecycle / "stopSignal", stop->get_string(), pod);
  for (std::string_view name : {"livenessProbe", "readinessProbe", "startupProbe"}) {
    auto* probe = api::object_at(spec, {name});
    if (!probe) continue;
    auto at = container / name;
    check_probe(out, at, *probe, pod);
    if (name != "readinessProbe") {
      if (auto threshold = api::int_at(*probe, {"successThreshold"}); threshold != 1)
        out.invalid(at / "successThreshold", threshold, "must be 1");
    } else if (!absent(*probe, "terminationGracePeriodSeconds")) {
      out.invalid(at / "terminationGracePeriodSeconds", probe->if_contains("terminationGracePeriodSeconds"),
                  "must not be set for readinessProbes");
    }
  }
}

} // namespace troupe::policies::validation
