#include "policies/kubelet/devices/claim_health.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::devices {

namespace {

constexpr std::chrono::seconds health_timeout_default{30}, health_timeout_max = std::chrono::years(10);
constexpr std::size_t health_message_bytes_max = 1024, omitted_readings_bytes_max = std::size_t{4} << 20;

/// The API server would reject the whole pod status for a longer message.
std::string health_message(std::string_view reported) {
  auto message = text::valid_utf8(reported);
  if (message.size() <= health_message_bytes_max) return message;
  return fmt::format("{}...", text::first_bytes(message, health_message_bytes_max - 3));
}

} // namespace

void claim_health::update(const std::string& driver, const std::vector<report>& reports, api::time_point now) {
  readings next;
  for (const auto& each : reports) {
    const auto timeout = each.timeout_seconds > 0 ? std::chrono::seconds(each.timeout_seconds) : health_timeout_default;
    next[fmt::format("{}/{}", each.pool, each.device)] = {each.health, health_message(each.message),
                                                          now + std::min(timeout, health_timeout_max)};
  }
  std::size_t bytes = 0;
  for (const auto& [key, old] : drivers_[driver])
    if (now <= old.expiry && bytes < omitted_readings_bytes_max && next.try_emplace(key, old).second)
      bytes += sizeof old + key.size() + old.message.size();
  drivers_[driver] = std::move(next);
}

claim_health::reading claim_health::read(const dra::held_claim::prepared_device& device, api::time_point now) const {
  const auto driver = drivers_.find(device.driver);
  if (driver == drivers_.end()) return {};
  const auto found = driver->second.find(fmt::format("{}/{}", device.pool, device.name));
  return found == driver->second.end() || now > found->second.expiry ? reading() : found->second;
}

api::json::array claim_health::resources_of(const dra::held_claim& claim, std::string_view request,
                                            api::time_point now) const {
  readings by_id;
  for (const auto& device : claim.devices) {
    if (device.driver.empty() || !device.serves(request)) continue;
    const auto id = device.cdi_devices.empty() ? fmt::format("{}/{}/{}", device.driver, device.pool, device.name)
                                               : *device.cdi_devices.begin();
    // Devices can share a CDI name, but IDs must be unique. A healthy device must not hide a broken one.
    const auto current = read(device, now);
    auto& worst = by_id.try_emplace(id, current).first->second;
    if (current.health > worst.health) worst = current;
  }
  constexpr std::string_view names[] = {"Healthy", "Unknown", "Unhealthy"};
  api::json::array out;
  for (const auto& [id, each] : by_id) {
    api::json::object entry{{"resourceID", id}, {"health", names[static_cast<std::size_t>(each.health)]}};
    if (!each.message.empty()) entry["message"] = each.message;
    out.push_back(std::move(entry));
  }
  return out;
}

std::map<std::string, api::json::array> claim_health::status_of(const api::object& pod,
                                                                const std::map<std::string, dra::held_claim>& claims,
                                                                api::time_point now) const {
  std::map<std::string, api::json::array> out;
  for (const auto& entry : dra::claims_of(pod.body())) {
    const auto held = std::ranges::find_if(claims, [&](const auto& each) {
      return each.second.name == entry.claim && each.second.pods.contains(std::string(pod.uid()));
    });
    if (entry.extended || held == claims.end()) continue;
    for (const auto& container : node::containers_of(pod))
      for (const auto request : dra::requests_used_by(pod, container.spec, entry)) {
        auto resources = resources_of(held->second, request, now);
        if (resources.empty()) continue;
        const auto name = fmt::format("claim:{}{}{}", entry.name, request.empty() ? "" : "/", request);
        out[std::string(container.name())].push_back(
            api::json::object{{"name", name}, {"resources", std::move(resources)}});
      }
  }
  return out;
}

void merge_resource_status(api::json::array& status, const api::json::array& update) {
  const auto name_of = [](const api::json::value& each) { return corev1::resource_status(each).name(); };
  for (const auto& entry : update) {
    if (auto* const found = std::ranges::find(status, name_of(entry), name_of); found != status.end())
      *found = entry;
    else
      status.push_back(entry);
  }
}

} // namespace troupe::policies::devices
