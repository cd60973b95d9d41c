#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include <span>
#include <vector>

namespace troupe::policies::admission {

struct plugin;
/// The steps of admission in Kubernetes' order. A new one is a file of its own, declared in plugins.hpp, and a line
/// here.
[[nodiscard]] std::span<const plugin> chain();

/// The objects that the steps are going to look at by name, so that they can be read before.
[[nodiscard]] std::vector<reference> references_of(const request& req);
/// What those lead to that `view` has by now: a claim to its volume, and that to its driver.
[[nodiscard]] std::vector<reference> references_beyond(const request& req, const lookup& view);

/// Runs the mutating half. Call it after defaulting and before the strategy; the object is changed in place. The first
/// refusal ends it.
[[nodiscard]] api::result<void> mutate(request& req, const lookup& view);

/// Runs the validating half on the object as it will be stored. Call it after validation, and `charge_quota`
/// (resource_quota.hpp) last of all.
[[nodiscard]] api::result<void> check(const request& req, const lookup& view);

} // namespace troupe::policies::admission
