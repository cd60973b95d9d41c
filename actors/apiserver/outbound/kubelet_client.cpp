#include "actors/apiserver/outbound/kubelet_client.hpp"
#include "actors/framework/base/error.hpp"
#include "net/http/target.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::outbound {

namespace {

/// A kubelet is less trusted than the API server, which holds the whole page in memory.
constexpr std::size_t kubelet_page_max = 32 << 20;
/// Shorter than the timeout of a session's caller, so that the user learns the cause.
constexpr auto kubelet_open_timeout = std::chrono::seconds(12);

std::string kubelet_query(const streams::request& session) {
  std::string query;
  const auto add = [&](bool present, std::string_view name, std::string_view value) {
    if (present) query += fmt::format("{}{}={}", query.empty() ? '?' : '&', name, net::http::percent_encode(value));
  };
  if (session.what == streams::kind::logs) {
    add(session.follow, "follow", "true");
    add(session.previous, "previous", "true");
    add(session.timestamps, "timestamps", "true");
    add(session.tail_lines >= 0, "tailLines", std::to_string(session.tail_lines));
    add(session.limit_bytes >= 0, "limitBytes", std::to_string(session.limit_bytes));
    add(session.since_seconds >= 0, "sinceSeconds", std::to_string(session.since_seconds));
    add(!session.since_time.empty(), "sinceTime", session.since_time);
    return query;
  }
  for (const auto& word : session.command)
    add(true, "command", word);
  add(session.in, "input", "1");
  add(session.out, "output", "1");
  add(session.err, "error", "1");
  add(session.tty, "tty", "1");
  return query;
}

} // namespace

std::shared_ptr<net::http::client> kubelet_connection::client(std::uint16_t plain_port) const {
  if (plain_port != 0) return net::http::client::make(io, {.host = endpoint.address, .port = plain_port});
  return net::http::client::make(io, {.host = endpoint.address,
                                      .port = endpoint.port,
                                      .tls = tls,
                                      .server_name = endpoint.node,
                                      .body_bytes_max = kubelet_page_max});
}

caf::error kubelet_connection::failure(const net::http::client_error& error) const {
  auto message = fmt::format("cannot reach node {} at {}: {}", endpoint.node, endpoint.address, error.message);
  if (error.code == net::http::client_errc::tls)
    message += fmt::format("; the kubelet needs 'serverTLSBootstrap: true' and an approved request in 'kubectl get "
                           "csr'. To accept a self-signed certificate, run 'kubectl label node {} {}=true'",
                           endpoint.node, policies::routing::insecure_kubelet_label);
  return make_error(errc::unavailable, std::move(message));
}

caf::error kubelet_connection::failure(const net::http::client_response& response) const {
  const std::string body(text::trim(text::first_bytes(std::string_view(response.body), 4096)));
  if (response.status == 400) return make_error(errc::invalid_argument, body);
  if (response.status == 404) return make_error(errc::not_found, body);
  const auto* remedy = response.status == 401 ? "; set its authentication.x509.clientCAFile to the cluster's CA" : "";
  return make_error(errc::runtime_failed, fmt::format("the kubelet of node {} responded with {}: {}{}", endpoint.node,
                                                      response.status, body, remedy));
}

net::http::client_request kubelet_request_for(const streams::request& session) {
  using net::http::percent_encode;
  using net::http::takeover;
  net::http::client_request out{.timeout = kubelet_open_timeout};
  const auto pod = percent_encode(session.ns) + "/" + percent_encode(session.pod);
  const auto container = pod + "/" + percent_encode(session.container) + kubelet_query(session);
  if (session.what == streams::kind::logs) {
    out.target = "/containerLogs/" + container;
    out.fields.add("Connection", "close");
    out.take_over = takeover::after_200;
  } else if (session.pod.empty()) {
    out.take_over = takeover::at_once;
  } else {
    const bool forwards = session.what == streams::kind::port_forward;
    out.method = "POST";
    out.target =
        forwards ? "/portForward/" + pod : (session.what == streams::kind::exec ? "/exec/" : "/attach/") + container;
    out.fields.add("Connection", "Upgrade");
    out.fields.add("Upgrade", "SPDY/3.1");
    out.fields.add("X-Stream-Protocol-Version", forwards ? "portforward.k8s.io" : "v4.channel.k8s.io");
  }
  return out;
}

void run_in(const weak_handle<io_task_actor>& actor, std::function<void()> action) {
  actor.notify(io_task{std::move(action)});
}

} // namespace troupe::actors::outbound
