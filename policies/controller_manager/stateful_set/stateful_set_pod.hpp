#pragma once
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::controllers {

namespace json = boost::json;

inline constexpr std::string_view pod_name_label = "statefulset.kubernetes.io/pod-name";
inline constexpr std::string_view pod_index_label = "apps.kubernetes.io/pod-index";

/// What the name `<set>-<ordinal>` of a pod tells.
struct stateful_identity {
  std::string_view set;
  std::int64_t ordinal = 0;
};
/// Empty if no StatefulSet gives such names: "web-07" is not the name of the eighth pod.
[[nodiscard]] std::optional<stateful_identity> stateful_identity_of(std::string_view pod_name) noexcept;
[[nodiscard]] std::string stateful_pod_name(const api::object& set, std::int64_t ordinal);
/// Name of a pod's claim that is made from the template of this name.
[[nodiscard]] std::string stateful_claim_name(const api::object& set, std::string_view claim_template,
                                              std::int64_t ordinal);

/// The ordinals that a StatefulSet shall have, from `first` on. Sizes go up to 2³¹: nobody may walk through all.
struct ordinal_range {
  std::int64_t first = 0;
  std::int64_t count = 0;
  [[nodiscard]] bool contains(std::int64_t ordinal) const noexcept {
    return ordinal >= first && ordinal < first + count;
  }
};
[[nodiscard]] ordinal_range ordinals_of(appsv1::stateful_set set) noexcept;

/// The document of a pod with name, host name, labels and volumes of its ordinal.
[[nodiscard]] json::object stateful_pod(const api::object& set, corev1::pod_template_spec pod_template,
                                        std::string_view revision, std::int64_t ordinal);

/// Whether the labels tell the pod's name, and its volumes are the claims of the set.
[[nodiscard]] bool has_stateful_labels(const api::object& pod) noexcept;
[[nodiscard]] bool has_stateful_volumes(const api::object& set, const api::object& pod);
/// The document with both as they should be; for adopted pods.
[[nodiscard]] json::object corrected_stateful_pod(const api::object& set, const api::object& pod);

} // namespace troupe::policies::controllers
