#include "tools/troupe/placement_client.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

constexpr auto placement_poll_interval = std::chrono::milliseconds(200);
/// Removing a store waits up to 30 seconds for its votes to move.
constexpr auto placement_request_timeout = std::chrono::seconds(45);

} // namespace

void print_response_warning(const api::json::object& response) {
  for (const auto* key : {"warning", "flagsWarning"})
    if (const auto warning = api::string_at(response, {key}); !warning.empty())
      fmt::print(stderr, "warning: {}\n", text::escape_controls(warning));
}

bool keeps_waiting_for_store(const api_error& error, std::chrono::steady_clock::time_point started,
                             std::chrono::seconds timeout) {
  if (error.code != 503 || error.reason != policies::peer_error::waiting_for_store) return false;
  const auto waited = std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - started);
  if (waited >= timeout)
    throw command_error(fmt::format("timed out {}\nRun this command again to continue.", error.message));
  fmt::print(stderr, "{} ({} s)\n", error.message, waited.count());
  return true;
}

placement_client::placement_client(const cluster_choice& choice, std::chrono::seconds store_wait)
    : client_(unwrap(open_cluster(choice, placement_request_timeout))), servers_{client_->to()},
      store_wait_(store_wait) {}

api::json::object placement_client::request(const std::string& body) {
  return request("/troupe/v1/components", body, "component placement", std::chrono::seconds(30));
}

api::json::object placement_client::request(const std::string& path, const std::string& body, std::string_view feature,
                                            std::chrono::seconds retry_for) {
  const auto started = std::chrono::steady_clock::now();
  auto deadline = started + retry_for;
  for (;;) {
    auto response = body.empty() ? client_->get(path) : client_->post(path, body);
    if (response) return std::move(*response);
    const auto& error = response.error();
    if (keeps_waiting_for_store(error, started, store_wait_)) {
      deadline = std::chrono::steady_clock::now() + retry_for;
      continue;
    }
    if (error.code == 404 && body.empty())
      throw command_error(fmt::format("the API server runs a release without {}; upgrade troupe there first", feature));
    if ((error.code != 0 && error.code != 503) || std::chrono::steady_clock::now() > deadline)
      throw command_error(error.message);
    std::this_thread::sleep_for(placement_poll_interval);
    current_ = (current_ + 1) % servers_.size();
    client_ = unwrap(api_client::open(servers_[current_], placement_request_timeout));
  }
}

api::json::object placement_client::list() {
  auto listing = request({});
  // Without verification, the credentials must go only to the server that the user named.
  if (!servers_.front().tls || !servers_.front().verify) return listing;
  servers_.resize(1);
  for (const auto& host : objects_at(listing, "items")) {
    const auto port = api::int_at(host, {"apiPort"});
    if (port == 0 || !api::bool_at(host, {"reachable"})) continue;
    auto server = servers_.front();
    server.host = api::string_at(host, {"address"});
    server.port = static_cast<std::uint16_t>(port);
    server.path.clear();
    server.server_name = "kubernetes";
    server.server = server.url();
    servers_.push_back(std::move(server));
  }
  return listing;
}

std::int64_t placement_client::change(const policies::joining::placement_change& change) {
  const auto response = request(policies::joining::encode(change));
  print_response_warning(response);
  return api::int_at(response, {"generation"});
}

void placement_client::wait_for(const std::string& node, std::int64_t generation, std::chrono::seconds timeout) {
  const auto started = std::chrono::steady_clock::now();
  for (std::string_view reported;; std::this_thread::sleep_for(placement_poll_interval)) {
    const auto hosts = objects_at(list(), "items");
    const auto host = std::ranges::find(hosts, node, [](const auto& each) { return cell(each, "name"); });
    if (host == hosts.end()) throw command_error(node + " was removed from the cluster");
    if (api::int_at(*host, {"appliedGeneration"}) >= generation) return;
    const std::string_view step = api::bool_at(*host, {"reachable"}) ? "apply the change" : "reconnect";
    const auto waited = std::chrono::steady_clock::now() - started;
    if (waited > timeout)
      throw command_error(fmt::format("{} did not {} within {} s; the change stays in effect, so check that node's "
                                      "log and run this command again",
                                      node, step, timeout.count()));
    if (waited > placement_poll_interval && std::exchange(reported, step) != step)
      fmt::print(stderr, "waiting for {} to {}\n", node, step);
  }
}

} // namespace troupe::tools
