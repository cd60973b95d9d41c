#include "policies/api/views/coordination_v1.hpp"
#include "policies/apiserver/fields/coordination_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void drop_election_fields(json::object& body) {
  for (auto name : {"strategy", "preferredHolder"})
    api::erase_at(body, {"spec", name});
}

void create_lease(json::object& body, const context&) { drop_election_fields(body); }

void update_lease(std::string_view, json::object& body, const json::object&, const context&) {
  drop_election_fields(body);
}

void check_lease(report& out, const json::object& body) {
  const auto spec = coordinationv1::lease_field(body).spec();
  if (const auto seconds = spec.lease_duration_seconds(); seconds.raw() && seconds.raw()->is_number() && *seconds <= 0)
    out.invalid(seconds, seconds.raw(), "must be greater than 0");
  check_not_negative(out, spec.lease_transitions());
  const auto strategy = spec.strategy();
  if (strategy.is_set()) {
    if ((*strategy).find('/') != std::string_view::npos)
      out.invalid(spec / "strategy.strategy", *strategy, is_qualified_name(*strategy));
    else if (strategy != "OldestEmulationVersion")
      out.not_supported(spec / "strategy.strategy", *strategy, {"OldestEmulationVersion"});
  }
  if (!spec.preferred_holder().empty() && strategy.empty())
    out.forbidden(spec.preferred_holder(), "may only be specified if `strategy` is defined");
}

constexpr column lease_columns[] = {
    name_column,
    {"Holder", "string", "", 0, "Holder of the Lease.",
     cell([](coordinationv1::lease lease) { return lease.spec().holder_identity().value_or(""); })},
    age_column,
};

} // namespace

kind lease_kind() {
  return {.valid = {.always = check_lease, .finalizers = finalizer_rule::any_name},
          .prepare = {.create = create_lease, .update = update_lease},
          .columns = table_columns<lease_columns>};
}

} // namespace troupe::policies::kinds
