#include "tools/chaos/app/http_prober.hpp"
#include "net/http/loop.hpp"
#include "net/http/target.hpp"
#include "policies/text/ip.hpp"
#include "tools/chaos/app/run_clock.hpp"
#include "tools/client/endpoint.hpp"
#include "tools/local_cluster/fault_records.hpp"
#include "tools/options/command_error.hpp"
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

namespace troupe::tools::chaos::app {

namespace {

namespace http = net::http;

http::url url_of(std::string_view text) {
  const auto url = http::parse_url(text);
  if (!url) throw command_error(fmt::format("{} is not a valid URL", text));
  return *url;
}

std::string response_error(const http::client_result<http::client_response>& response, const api::json::object& wanted,
                           bool& has_served_page) {
  if (!response) return response.error().message;
  const auto status = api::int_at(wanted, {"status"});
  if (status != 0 ? response->status != status : response->status >= 400)
    return fmt::format("HTTP status {}", response->status);
  // An application that has lost its data often redirects to a setup or maintenance page.
  if (response->status >= 300 && has_served_page)
    return fmt::format("HTTP status {}, but the URL did not redirect before", response->status);
  // This check has not seen the response from before the faults.
  if (response->status >= 300 && status == 0 && api::bool_at(wanted, {"onlyAfter"}))
    return fmt::format("HTTP status {0}; if the redirect is expected, set 'status: {0}'", response->status);
  has_served_page = response->status < 300;
  const auto expected = api::string_at(wanted, {"contains"});
  return response->body.find(expected) == std::string::npos ? fmt::format("the response lacks \"{}\"", expected) : "";
}

} // namespace

std::string prober_argument(const policies::chaos::app::check& wanted, const std::string& address) {
  return api::json::serialize(api::json::object{{"url", wanted.target},
                                                {"address", address},
                                                {"host", wanted.host},
                                                {"status", wanted.status},
                                                {"contains", wanted.contains},
                                                {"onlyAfter", wanted.only_after},
                                                {"everyMs", wanted.every_ms},
                                                {"timeoutMs", wanted.timeout_ms}});
}

int probe_http(const std::string& argument) {
  const auto wanted = unwrap(policies::documents::read_object(argument));
  const auto url = url_of(api::string_at(wanted, {"url"}));
  const std::string address(api::string_at(wanted, {"address"})), host(api::string_at(wanted, {"host"}));
  // Like the kubelet's probes, these do not verify certificates.
  const endpoint server{.host = address.empty() ? url.host : address,
                        .port = url.port,
                        .tls = url.tls,
                        .server_name = host.empty() ? url.host : host,
                        .verify = false};
  const auto config = unwrap(server.http_config());
  http::client_request request{.target = url.target,
                               .timeout = std::chrono::milliseconds(api::int_at(wanted, {"timeoutMs"}))};
  const bool default_port = url.port == (url.tls ? 443 : 80);
  request.fields.set("Host",
                     !host.empty() || default_port ? server.server_name : text::join_host_port(url.host, url.port));

  local_cluster::probe_network network;
  const auto loop = http::loop::start("probe");
  std::atomic<int> pending = 0;
  bool has_served_page = false; // Only the loop's thread uses it.
  pollfd input{STDIN_FILENO, POLLIN, 0};
  // Requests start at a fixed rate, so that slow responses do not hide an outage. Each has its own client, because a
  // shared connection would always reach the same pod.
  for (auto due = now_ms(); ::poll(&input, 1, static_cast<int>(std::max<std::int64_t>(due - now_ms(), 0))) == 0;
       due = std::max(due + api::int_at(wanted, {"everyMs"}), now_ms())) {
    loop->post([&network] { network.follow(); });
    const auto client = http::client::make(loop, config);
    ++pending;
    client->send(request, [&, client, began = now_ms()](const http::client_result<http::client_response>& response) {
      const auto error = response_error(response, wanted, has_served_page);
      fmt::print("{}\n", api::json::serialize(api::json::object{{"atMs", began}, {"error", error}}));
      std::fflush(stdout);
      client->close();
      if (--pending == 0) pending.notify_one();
    });
  }
  for (int left = pending; left > 0; left = pending)
    pending.wait(left);
  loop->stop();
  return 0;
}

} // namespace troupe::tools::chaos::app
