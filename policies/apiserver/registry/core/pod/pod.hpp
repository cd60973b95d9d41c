#pragma once
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/strategy/strategy.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

void check_pod(report& out, const json::object& body);
void check_pod_create(report& out, const json::object& body);
/// Rejects changes to the annotations that admission has relied on. Every kind of update must call this.
void check_fixed_pod_annotations(report& out, const json::object& body, const json::object& old);
void check_pod_status(report& out, const json::object& body, const json::object& old);
void check_pod_update(report& out, const json::object& body, const json::object& previous);

} // namespace troupe::policies::validation

namespace troupe::policies::defaulting {

void set_pod(json::object& body);
/// The defaults that a pod shares with templates.
void set_pod_spec_defaults(json::object& spec);
void set_persistent_volume_claim(json::object& body);
void set_claim_spec(json::object& spec);
void set_volume_source(json::object& source);
void set_volume(json::object& volume);

} // namespace troupe::policies::defaulting

namespace troupe::policies::strategy {

void create_pod(json::object& body, const context& ctx);
void update_pod(std::string_view subresource, json::object& body, const json::object& old, const context&);

} // namespace troupe::policies::strategy
