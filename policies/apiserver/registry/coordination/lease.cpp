#include "policies/api/views/coordination_v1.hpp"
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
  constexpr field_path at("spec");
  auto* spec = api::object_at(body, {"spec"});
  if (!spec) return;
  if (auto* seconds = spec->if_contains("leaseDurationSeconds");
      seconds && seconds->is_number() && api::int_at(*spec, {"leaseDurationSeconds"}) <= 0)
    out.invalid(at / "leaseDurationSeconds", seconds, "must be greater than 0");
  check_not_negative(out, at, *spec, "leaseTransitions");
  auto strategy = api::string_at(*spec, {"strategy"});
  if (!absent(*spec, "strategy")) {
    if (strategy.find('/') != std::string_view::npos)
      out.invalid(at / "strategy.strategy", strategy, is_qualified_name(strategy));
    else if (strategy != "OldestEmulationVersion")
      out.not_supported(at / "strategy.strategy", strategy, {"OldestEmulationVersion"});
  }
  if (!api::string_at(*spec, {"preferredHolder"}).empty() && strategy.empty())
    out.forbidden(at / "preferredHolder", "may only be specified if `strategy` is defined");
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
