#pragma once
#include "policies/api/json.hpp"
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// What the checks share: the pod they look at, and how they say what is wrong.
namespace troupe::policies::pod_security {

namespace json = api::json;

/// A pod, or the template of one.
struct subject {
  const json::object& metadata;
  const json::object& spec;

  [[nodiscard]] bool of_windows() const { return api::string_at(spec, {"os", "name"}) == "windows"; }
  /// Its root is nobody on the host.
  [[nodiscard]] bool own_users() const { return !api::bool_at(spec, {"hostUsers"}, true); }
  /// Calls `act(name, container)` with init containers, containers and ephemeral ones.
  template <class Act> void each_container(Act act) const {
    for (auto list : {"initContainers", "containers", "ephemeralContainers"})
      if (auto* containers = api::array_at(spec, {list}))
        for (auto& entry : *containers)
          if (auto* container = entry.if_object()) act(api::string_at(*container, {"name"}), *container);
  }
};

/// Why a check forbids a pod: the reason alone where many pods are summed up, with the detail for a single one.
struct violation {
  std::string reason, detail;
};
using verdict = std::optional<violation>;

using names = std::vector<std::string>;
using sorted_names = std::set<std::string>;

/// `"a", "b"`.
[[nodiscard]] std::string in_quotes(const names& list);
[[nodiscard]] std::string in_quotes(const sorted_names& list);
/// `container "a"`, `containers "a", "b"`.
[[nodiscard]] std::string counted(std::string_view one, std::string_view many, const names& list);
/// Who set something: `pod`, `container "a"`, `pod and containers "a", "b"`; empty for nobody.
[[nodiscard]] std::string setters(bool pod, const names& containers);

} // namespace troupe::policies::pod_security
