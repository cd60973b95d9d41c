#pragma once
#include "policies/api/devices/claim.hpp"
#include "policies/text/error.hpp"
#include <set>

namespace troupe::policies::dra {

/// What a node remembers of a claim, from before it asks drivers to prepare it until they have taken that back.
struct held_claim {
  struct prepared_device {
    std::set<std::string> requests; ///< none: for all of them
    std::set<std::string> cdi_devices;
    std::string driver = {}, pool = {}, name = {}, share_id = {}; ///< Empty if an earlier release prepared the device
    /// An empty name stands for the whole claim.
    [[nodiscard]] bool serves(std::string_view wanted) const;
  };
  std::string ns, name, uid;
  std::set<std::string> drivers = {};
  std::set<std::string> pods = {}; ///< uids
  bool prepared = false;           ///< all drivers have answered, with `devices`
  std::vector<prepared_device> devices = {};

  [[nodiscard]] json::object document() const;
  [[nodiscard]] static held_claim read(const json::value& document);
};

/// A claim as the API has it, for a pod that is to start; or why the pod may not use it.
[[nodiscard]] error_or<held_claim> hold(const api::object& pod, const pod_claim& entry, const api::object& claim);

/// The names of the CDI devices for the result of `requests_used_by`.
[[nodiscard]] std::set<std::string> cdi_devices_of(const std::vector<std::string_view>& requests,
                                                   const held_claim& held);

} // namespace troupe::policies::dra
