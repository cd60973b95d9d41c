#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/framework/controller/plan.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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

using volumes::claims_type;

/// One pod of a StatefulSet as its claims see it.
struct claim_user {
  const api::object_ptr& set;
  std::int64_t ordinal = 0;
  api::object_ptr pod; ///< null if there is none yet
};

/// Whether a claim has the name of one that a pod of the set has, had or will have.
[[nodiscard]] bool is_claim_of(const api::object& set, std::string_view claim_name);

/// Creations of the claims that a pod needs and that are not there. Events: SuccessfulCreate, FailedCreate.
[[nodiscard]] batch missing_claims(const claim_user& user, const api::object_table& claims);

/// Why a pod must not be made yet; empty if nothing speaks against it. A claim that is going away is not the new pod's
/// claim: its data would go with it.
struct claim_obstacle {
  std::string reason;
  bool warn = false; ///< users should hear of it
};
[[nodiscard]] claim_obstacle obstacle_of(const claim_user& user, const api::object_table& claims);

/// Owner references that make claims go by `persistentVolumeClaimRetentionPolicy`: a claim that shall go with the set
/// belongs to the set, one that shall go because the set shrinks belongs to the pod that goes. Claims that others
/// control are left to them, with the event ConflictingController.
struct claim_ownership {
  batch changes;
  std::vector<event> events;
};
[[nodiscard]] claim_ownership own_claims(const claim_user& user, const api::object_table& claims);

} // namespace troupe::policies::controllers
