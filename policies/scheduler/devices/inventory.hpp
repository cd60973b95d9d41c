#pragma once
#include "policies/api/devices/claim.hpp"
#include "policies/api/object_table.hpp"
#include <map>
#include <set>

namespace troupe::policies::dra {

/// A device of the newest generation of its pool. Its views point into a slice that the pool holds.
struct device {
  std::string id; ///< "driver/pool/name"
  resourcev1::device spec;
  resourcev1::resource_slice_spec slice;
  /// The nodes that can reach the device, from the device itself or from its slice.
  std::string_view node_name;
  corev1::node_selector node_selector;
  bool all_nodes = false;
  mutable json::value described = {}; ///< for selectors; null until the first one needs it
};

struct pool {
  std::map<std::string, api::object_ptr> slices; ///< by name, of all generations
  std::vector<device> devices;
  bool usable = false;         ///< all slices of the newest generation are there, and no name is in them twice
  std::set<std::string> nodes; ///< that its slices name; "" stands for those that name none
};

/// The devices of a cluster and who has them, kept up to date object by object.
class inventory {
public:
  /// A slice, claim or class as it is now; `before` is null for a new one, `after` for one that is gone.
  void change(const api::group_resource& type, const api::object_ptr& before, const api::object_ptr& after);
  /// Forgets all objects of the type.
  void clear(const api::group_resource& type);

  /// Keeps the devices of an allocation that is on its way to the API from others, until `withdraw`.
  void assume(const api::object_key& claim, resourcev1::allocation_result allocation);
  void withdraw(const api::object_key& claim);
  [[nodiscard]] bool is_assumed(const api::object_key& claim) const { return assumed_.contains(claim); }

  [[nodiscard]] bool is_taken(const device& d) const { return held_.contains(d.id) || promised_.contains(d.id); }
  /// Whether another claim has one of its devices as well, as when two schedulers have written at the same time.
  [[nodiscard]] bool is_contested(const api::object& claim) const;
  /// Those that may have devices for the node: its own first, in order of driver and name.
  [[nodiscard]] std::vector<const pool*> pools_for(const std::string& node) const;
  [[nodiscard]] const api::object_table& claims() const noexcept { return claims_; }
  [[nodiscard]] const api::object_table& classes() const noexcept { return classes_; }

private:
  using counts = std::map<std::string, int>; ///< by device; never 0
  void change_slice(const api::object& slice, const api::object_ptr& now);
  void change_claim(const api::object_key& key, const api::object_ptr& now);

  api::object_table claims_, classes_;
  std::map<std::string, pool> pools_;                     ///< by "driver/name"
  std::map<std::string, std::set<std::string>> pools_of_; ///< by what is in `pool::nodes`
  counts held_, promised_;                                ///< by `claims_`, by `assumed_`
  std::map<api::object_key, std::vector<std::string>> assumed_;
};

} // namespace troupe::policies::dra
