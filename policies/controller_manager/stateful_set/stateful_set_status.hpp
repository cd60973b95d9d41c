#pragma once
#include "policies/api/time.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_history.hpp"
#include <vector>

namespace troupe::policies::controllers {

/// Phase and Ready condition both say that the pod works.
[[nodiscard]] bool runs_and_is_ready(const api::object& pod) noexcept;
/// The revision that the pod was made from; empty if it does not say.
[[nodiscard]] std::string_view revision_of_pod(const api::object& pod) noexcept;

/// `status` of a StatefulSet with these pods. When all of them are ready and have the update revision, it becomes the
/// current one.
[[nodiscard]] json::object stateful_status(const api::object& set, const revision_choice& revisions,
                                           const std::vector<api::object_ptr>& pods, api::time_point now);

} // namespace troupe::policies::controllers
