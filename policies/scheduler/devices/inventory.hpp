#pragma once
#include "policies/api/devices/claim.hpp"
#include "policies/api/object_table.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <set>

namespace troupe::policies::dra {

/// Amounts of capacities or counters, by name.
using amounts = std::map<std::string, api::quantity, std::less<>>;

/// Removes the domain from the name of an attribute or capacity if it is the driver's, where it is optional.
[[nodiscard]] std::string_view short_name(std::string_view name, std::string_view driver);
/// The total capacities of a device, by short name.
[[nodiscard]] amounts capacity_of(resourcev1::device spec, std::string_view driver);
/// Returns a capacity that is requested both with and without the driver's domain, or an empty string.
[[nodiscard]] std::string_view ambiguous_capacity(api::resource_list requests, std::string_view driver);
/// What the requests consume of each capacity after its request policy is applied, by short name. Returns nothing if
/// the device cannot satisfy them even while it is unused.
[[nodiscard]] std::optional<amounts> consumed_capacity(api::resource_list requests, resourcev1::device spec,
                                                       std::string_view driver);

struct pool;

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
  const pool* owner = nullptr;
  amounts counters = {}; ///< What it consumes of the pool's counters while it is allocated.
  mutable std::vector<resourcev1::device_taint> taints = {}; ///< The cache of `inventory::taints_of`.
  mutable std::uint64_t taints_version = 0;

  [[nodiscard]] bool is_shareable() const { return spec.allow_multiple_allocations().value_or(false); }
};

/// The allocations of one device.
struct device_usage {
  int exclusive = 0, shares = 0;
  amounts consumed; ///< By the shares, by short name.
};

struct pool {
  std::map<std::string, api::object_ptr> slices; ///< by name, of all generations
  std::vector<device> devices;
  amounts counters;            ///< By "set/counter".
  bool usable = false;         ///< The newest generation is complete, its names are unique, and its counters exist.
  std::set<std::string> nodes; ///< that its slices name; "" stands for those that name none
};

/// The devices of a cluster and who has them, kept up to date object by object.
class inventory {
public:
  /// A slice, claim, class or taint rule as it is now; `before` is null for a new one, `after` for one that is gone.
  void change(const api::group_resource& type, const api::object_ptr& before, const api::object_ptr& after);
  /// Forgets all objects of the type.
  void clear(const api::group_resource& type);

  /// Keeps the devices of an allocation that is on its way to the API from others, until `withdraw` or until the
  /// claim is observed as allocated.
  void assume(const api::object_key& claim, resourcev1::allocation_result allocation);
  void withdraw(const api::object_key& claim);
  [[nodiscard]] bool is_assumed(const api::object_key& claim) const { return assumed_.contains(claim); }

  /// Records that the claim's binding conditions took too long. The mark is removed with the allocation.
  void mark_timed_out(const api::object_key& claim) { timed_out_.insert(claim); }
  /// Fails if the claim's devices will not become ready.
  [[nodiscard]] error_or<> check_device_binding(const api::object& claim) const;

  /// These three include assumed allocations.
  [[nodiscard]] bool is_taken(const device& d) const { return taken_.contains(d.id); }
  [[nodiscard]] const device_usage& usage_of(const device& d) const;
  [[nodiscard]] amounts free_counters(const pool& p) const { return counters_left(p, taken_); }
  /// The taints from the device's slice and from DeviceTaintRules.
  [[nodiscard]] const std::vector<resourcev1::device_taint>& taints_of(const device& d) const;
  /// The name of the DeviceClass that provides an extended resource, or an empty string.
  [[nodiscard]] std::string_view class_for(std::string_view resource) const;
  /// Whether one of its devices, capacities or counters is overcommitted, as when two schedulers wrote at once.
  [[nodiscard]] bool is_contested(const api::object& claim) const;
  /// Those that may have devices for the node: its own first, in order of driver and name.
  [[nodiscard]] std::vector<const pool*> pools_for(const std::string& node) const;
  [[nodiscard]] const api::object_table& claims() const noexcept { return claims_; }
  [[nodiscard]] const api::object_table& classes() const noexcept { return classes_; }

private:
  using usage_map = std::map<std::string, device_usage>; ///< By device ID, without unused devices.
  static amounts counters_left(const pool& p, const usage_map& usage);
  [[nodiscard]] bool is_overcommitted(const device& d, const device_usage& usage) const;
  void change_slice(const api::object& slice, const api::object_ptr& now);
  void change_claim(const api::object_key& key, const api::object_ptr& now);

  api::object_table claims_, classes_, taint_rules_;
  std::uint64_t rules_version_ = 1;
  std::map<std::string, pool> pools_;                     ///< by "driver/name"
  std::map<std::string, std::set<std::string>> pools_of_; ///< by what is in `pool::nodes`
  usage_map held_, taken_;                                ///< By `claims_`, and by `claims_` and `assumed_`.
  std::map<api::object_key, json::object> assumed_;
  std::set<api::object_key> timed_out_;
};

} // namespace troupe::policies::dra
