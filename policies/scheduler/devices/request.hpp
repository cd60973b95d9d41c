#pragma once
#include "policies/api/devices/selector.hpp"
#include "policies/scheduler/devices/inventory.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::dra {

/// One way to meet a request: its `exactly`, or an entry of its `firstAvailable`.
struct alternative {
  std::string request; ///< name of the request
  std::string name;    ///< as results have it: "request" or "request/entry"
  /// An entry of `firstAvailable` has the same fields, except `adminAccess`.
  resourcev1::exact_device_request spec;
  api::object_ptr device_class = {};
  std::vector<selector> selectors = {}; ///< those of the class first
  bool all = false, admin = false;
  std::size_t count = 0; ///< unless `all`

  /// Whether a list of request names means it; an empty one means all.
  [[nodiscard]] bool is_named_in(api::string_list names) const;
};

/// What a claim asks for, read once for all nodes.
struct wanted_devices {
  api::object_ptr claim;
  std::vector<std::vector<alternative>> requests;
};

/// The error says why no node can do.
[[nodiscard]] error_or<wanted_devices> read_requests(const api::object_ptr& claim, const api::object_table& classes);

/// Returns a taint that blocks allocation and that the request does not tolerate, or an absent view.
[[nodiscard]] resourcev1::device_taint blocking_taint(const alternative& wanted,
                                                      const std::vector<resourcev1::device_taint>& taints);

struct given_device {
  const alternative* to;
  const device* what;
  const amounts* consumed; ///< The capacity that it takes of a shareable device.
};

/// `status.allocation` of a claim that gets these devices for a pod on the node. `chosen`: one for each request.
[[nodiscard]] json::object allocation_for(const api::object& claim, const std::vector<const alternative*>& chosen,
                                          const std::vector<given_device>& devices, std::string_view node);

} // namespace troupe::policies::dra
