#include "actors/kubelet/devices/health_monitor.hpp"
#include "net/devices/client.hpp"
#include "policies/framework/health/problems/device_health_unavailable.hpp"

namespace troupe::actors::devices {

namespace {

using policies::devices::claim_health;

std::vector<claim_health::report> health_reports_of(const net::devices::dra::HealthResponse& response) {
  std::vector<claim_health::report> out;
  for (const auto& each : response.devices()) {
    auto level = claim_health::level::unknown;
    if (each.health() == net::devices::dra::HealthResponse::HEALTHY) level = claim_health::level::healthy;
    if (each.health() == net::devices::dra::HealthResponse::UNHEALTHY) level = claim_health::level::unhealthy;
    out.push_back(
        {each.device().pool_name(), each.device().device_name(), level, each.message(), each.timeout_seconds()});
  }
  return out;
}

} // namespace

void health_monitor::connect(const std::string& driver, const std::string& socket) {
  if (!streams_.contains(driver))
    streams_[driver] = std::make_shared<net::devices::dra_health_stream>(socket, on_update_);
}

void health_monitor::disconnect(const std::string& driver) {
  streams_.erase(driver);
  health_.forget(driver);
  problems_.set(health::device_health_unavailable, driver, "");
}

void health_monitor::subscribe(const object_handle& pod, const caf::actor& receiver) {
  subscriptions_[std::string(pod->uid())] = {pod, receiver};
}

void health_monitor::read_streams(api::time_point now) {
  std::vector<std::string> failed;
  for (auto& [driver, stream] : streams_) {
    if (!stream) continue;
    const auto update = stream->take();
    if (!update.report && update.error.empty()) continue;
    problems_.set(health::device_health_unavailable, driver, update.is_unsupported ? "" : update.error);
    if (update.report) {
      health_.update(driver, health_reports_of(*update.report), now);
      continue;
    }
    health_.forget(driver);
    stream.reset();
    if (!update.is_unsupported) failed.push_back(driver);
  }
  for (const auto& driver : failed)
    streams_.erase(driver);
}

void health_monitor::sync(const std::map<std::string, policies::dra::held_claim>& claims, api::time_point now) {
  read_streams(now);
  std::erase_if(subscriptions_, [](const auto& each) { return !each.second.receiver.lock(); });
  for (auto& [uid, each] : subscriptions_) {
    auto current = health_.status_of(*each.pod, claims, now);
    if (current.empty() || current == each.reported.containers) continue;
    each.reported.containers = std::move(current);
    each.receiver.notify(kubelet::device_health_atom::value, share(kubelet::device_health(each.reported)));
  }
}

} // namespace troupe::actors::devices
