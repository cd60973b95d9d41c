#pragma once
#include "policies/api/devices/held_claim.hpp"
#include <map>

namespace troupe::policies::devices {

/// The health of devices as their DRA drivers report it.
class claim_health {
public:
  enum class level : std::uint8_t { healthy, unknown, unhealthy }; ///< From best to worst
  struct report {
    std::string pool, device;
    level health = level::unknown;
    std::string message{};
    std::int64_t timeout_seconds = 0; ///< The default applies unless this is positive.
  };

  /// A device that the reports omit keeps its health until its timeout.
  void update(const std::string& driver, const std::vector<report>& reports, api::time_point now);
  void forget(const std::string& driver) { drivers_.erase(driver); }

  /// Returns the `allocatedResourcesStatus` of each container that uses a prepared claim.
  [[nodiscard]] std::map<std::string, api::json::array>
  status_of(const api::object& pod, const std::map<std::string, dra::held_claim>& claims, api::time_point now) const;

private:
  struct reading {
    level health = level::unknown;
    std::string message{};
    api::time_point expiry{};
  };
  using readings = std::map<std::string, reading>;
  [[nodiscard]] reading read(const dra::held_claim::prepared_device& device, api::time_point now) const;
  [[nodiscard]] api::json::array resources_of(const dra::held_claim& claim, std::string_view request,
                                              api::time_point now) const;

  std::map<std::string, readings> drivers_; ///< By driver, and then by "pool/device"
};

/// Replaces the entries of the same name, so that device plugins and DRA drivers can share one list.
void merge_resource_status(api::json::array& status, const api::json::array& update);

} // namespace troupe::policies::devices
