#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/sources.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

class pod_context;

/// Reads the ConfigMaps, Secrets, PVCs and Services that one pod refers to.
class pod_sources {
public:
  explicit pod_sources(pod_context& context) : context_(context) {}

  /// Subscribes the pod to changes of these objects.
  void watch() const;
  /// Returns null on a hollow node. Throws `request_error`.
  task<shared<found_objects>> read();

private:
  using object_map = std::map<std::string, object_handle>;

  [[nodiscard]] wanted_objects referenced() const;
  task<> fetch_missing(const char* resource, const std::vector<std::string>& names, object_map& found);
  task<> fetch_bodies(const char* resource, object_map& found);
  /// Throws `request_error` if the node has no room for a pod's own copy of the object.
  void require_memory(const api::object& object) const;

  pod_context& context_;
  std::set<std::string> not_in_api_; ///< As "secrets/NAME". Only the informers can still bring these.
};

/// Presents `found`, which may be null, to the policies.
[[nodiscard]] policies::node::object_source source_of(const shared<found_objects>& found);

} // namespace troupe::actors::kubelet
