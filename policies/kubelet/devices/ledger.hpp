#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Which devices of a node there are, and which containers have them.
namespace troupe::policies::devices {

using id_set = std::set<std::string>;
using numa_nodes = std::map<std::string, std::vector<std::int64_t>>; ///< By device ID

/// A container's part in the devices of one resource, with what its plugin said of them: a document that only the node
/// reads.
struct allocation {
  std::string pod, container, resource;
  id_set devices;
  api::json::object answer;
};

/// What a container may have of a resource.
struct choice {
  id_set given; ///< devices of init containers of its pod, which have ended by then
  id_set free;  ///< the rest is taken from these
  std::size_t count = 0;
  /// The devices that it gets: as far as they go those that the plugin prefers.
  [[nodiscard]] id_set pick(const id_set& preferred) const;
};

/// The container that asks: init containers leave their devices to others of the pod.
struct asker {
  std::string pod, container;
  std::vector<std::string> init; ///< names of the pod's init containers, without sidecars
};

class ledger {
public:
  /// All devices of a resource, and which of them work.
  void list(const std::string& resource, id_set healthy, id_set broken, numa_nodes topology = {});
  /// Its plugin has ended: none of its devices works until it comes back, and after five minutes there are none.
  void leave(const std::string& resource, api::time_point now);
  void expire(api::time_point now);

  [[nodiscard]] node::device_amounts amounts() const;
  [[nodiscard]] const id_set& healthy(const std::string& resource) const { return stocks_.at(resource).healthy; }
  /// Returns nothing if the plugin has reported no topology for the device.
  [[nodiscard]] std::vector<std::int64_t> numa_nodes_of(std::string_view resource, const std::string& id) const;
  /// Whether devices of that name are or were known here. Others are resources of the whole cluster.
  [[nodiscard]] bool knows(std::string_view resource) const;

  /// Frees what pods have that are not among these.
  void keep_only(const std::set<std::string>& pods);
  void release(std::string_view pod);
  /// Nothing if the container has its devices already. The error is Kubernetes' text.
  [[nodiscard]] error_or<std::optional<choice>> choose(const asker& who, const std::string& resource,
                                                       std::size_t count) const;
  void give(allocation a) { given_.push_back(std::move(a)); }
  [[nodiscard]] std::vector<const allocation*> of(std::string_view pod, std::string_view container) const;
  [[nodiscard]] bool has(std::string_view pod, std::string_view container, std::string_view resource) const;
  /// Whether each container of the pod that requests `resource` has an allocation.
  [[nodiscard]] bool accounts_for(const api::object& pod, std::string_view resource) const;

  /// Returns the `allocatedResourcesStatus` of each container of the pod that has devices.
  [[nodiscard]] std::map<std::string, api::json::array> health_of(std::string_view pod) const;

  /// What outlives the process; the devices themselves are told anew by their plugins.
  [[nodiscard]] api::json::object checkpoint() const;
  /// Returns false if a part is damaged. The other parts are restored.
  bool restore(const api::json::object& checkpoint);

private:
  struct device_stock {
    id_set healthy, broken;
    std::optional<api::time_point> left; ///< since when there is no plugin
    numa_nodes topology;
  };
  std::map<std::string, device_stock, std::less<>> stocks_;
  std::vector<allocation> given_;
};

} // namespace troupe::policies::devices
