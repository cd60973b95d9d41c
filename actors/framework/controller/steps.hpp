#pragma once
#include "actors/framework/api_client/client.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::actors::controller {

/// A step of a plan as a call of the API, under the identity of the controller manager.
[[nodiscard]] apiserver::call_ptr call_of(const policies::schema::registry& types,
                                            const policies::controllers::step& s);
/// What a plan is about: its reason, or its first steps; empty if there is nothing to do.
[[nodiscard]] std::string intent_of(const policies::controllers::plan& p);
/// Also failures that are what the step wanted: already there, already gone.
[[nodiscard]] bool is_success(const policies::controllers::step& s, const apiserver::reply& r);

} // namespace troupe::actors::controller
