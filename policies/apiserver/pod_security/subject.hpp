#pragma once
#include "policies/api/views/core_v1.hpp"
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
  metav1::object_meta metadata;
  corev1::pod_spec spec;

  [[nodiscard]] bool of_windows() const { return spec.os().name() == "windows"; }
  /// Whether the pod has its own user namespace.
  [[nodiscard]] bool own_users() const { return !spec.host_users().value_or(true); }
  /// Returns the names of the init, regular and ephemeral containers that satisfy `predicate`, in that order.
  template <class Predicate> std::vector<std::string> containers_where(Predicate predicate) const {
    std::vector<std::string> found;
    for (const auto* list :
         {&spec.init_containers().document(), &spec.containers().document(), &spec.ephemeral_containers().document()})
      for (const corev1::container container : *list)
        if (container && predicate(container)) found.emplace_back(container.name());
    return found;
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
