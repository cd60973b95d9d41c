#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

/// The components that a host can run, and what each of them needs.
namespace troupe::policies::cluster {

enum class component : std::uint8_t {
  store,
  apiserver,
  scheduler,
  controller_manager,
  cloud_controller,
  metrics,
  dns,
  kubelet,
  proxy,
  ingress,
  // These are parts of other components. They can be disabled, but not placed.
  network,
  load_balancer,
  local_storage,
};

class component_set {
public:
  constexpr component_set() = default;
  constexpr component_set(std::initializer_list<component> members) {
    for (const auto member : members)
      bits_ |= 1U << static_cast<unsigned>(member);
  }

  [[nodiscard]] constexpr bool empty() const { return bits_ == 0; }
  [[nodiscard]] constexpr bool has(component member) const { return has_any({member}); }
  [[nodiscard]] constexpr bool has_any(component_set other) const { return !(*this & other).empty(); }
  [[nodiscard]] constexpr bool has_all(component_set other) const { return (other - *this).empty(); }

  constexpr component_set operator|(component_set other) const { return of_bits(bits_ | other.bits_); }
  constexpr component_set operator&(component_set other) const { return of_bits(bits_ & other.bits_); }
  constexpr component_set operator-(component_set other) const { return of_bits(bits_ & ~other.bits_); }
  constexpr bool operator==(const component_set&) const = default;

private:
  static constexpr component_set of_bits(unsigned bits) {
    component_set out;
    out.bits_ = bits;
    return out;
  }

  unsigned bits_ = 0;
};

/// The sets that the roles "control-plane" and "worker" name.
inline constexpr component_set control_plane_components{component::store,
                                                        component::apiserver,
                                                        component::scheduler,
                                                        component::controller_manager,
                                                        component::cloud_controller,
                                                        component::metrics};
inline constexpr component_set worker_components{component::dns, component::kubelet, component::proxy,
                                                 component::ingress};
inline constexpr component_set placeable_components = control_plane_components | worker_components;

/// The values of --disable.
inline constexpr component_set replaceable_components{
    component::scheduler, component::metrics, component::dns,           component::proxy,
    component::ingress,   component::network, component::load_balancer, component::local_storage};

/// A host with one of these is a control-plane node: all nodes link to it and trust it. Only the API server gets the
/// cluster's keys.
inline constexpr component_set trusted_components{component::store, component::apiserver};

/// Adding or removing one of these restarts the host's process. Its containers keep running.
inline constexpr component_set process_components = trusted_components | component_set{component::kubelet};

/// One row of the component table.
struct component_info {
  component id;
  std::string_view name;
  component_set needs;    ///< On any host of the cluster
  std::string_view lease; ///< In kube-system. If set, only the host that holds it is active.
  std::string_view user;  ///< Of its API calls. If empty, it acts as its host.
  /// The resource types of which it sees every object. "*" stands for all types.
  std::span<const std::string_view> types;
  /// The types of which it sees only its node's pods and the objects that they use
  std::span<const std::string_view> pod_types{};
  /// The types of which it may see every object, but which it follows only while a pod needs them
  std::span<const std::string_view> on_demand_types{};
};

[[nodiscard]] std::span<const component_info> component_table();
[[nodiscard]] const component_info& info_of(component id);

[[nodiscard]] constexpr component_set components_of_roles(bool control_plane, bool worker) {
  return (control_plane ? control_plane_components : component_set{}) | (worker ? worker_components : component_set{});
}

/// Parses a comma-separated list of names in `allowed`. A role stands for its components if they are all allowed.
[[nodiscard]] error_or<component_set> parse_components(std::string_view list,
                                                       component_set allowed = placeable_components);
/// Parses a stored list. Names that a later release added are skipped.
[[nodiscard]] component_set known_components(std::string_view list);
/// Returns the names in table order, separated by commas.
[[nodiscard]] std::string to_text(component_set components);

} // namespace troupe::policies::cluster
