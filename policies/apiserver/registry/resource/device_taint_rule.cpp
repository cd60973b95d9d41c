#include "policies/api/editors/resource_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/apiserver/validation/metadata.hpp"

namespace troupe::policies::kinds {

namespace {

resourcev1::device_taint taint_of_rule(resourcev1::device_taint_rule rule) { return rule.spec().taint(); }

void create_taint_rule(json::object& body, const context& ctx) {
  if (!taint_of_rule(body).time_added())
    resourcev1::device_taint_rule_editor(body).spec().taint().set_time_added(ctx.now);
}

/// Tolerations count from the time at which the taint got its effect.
void update_taint_rule(std::string_view subresource, json::object& body, const json::object& old, const context& ctx) {
  const auto taint = taint_of_rule(body), before = taint_of_rule(old);
  if (!subresource.empty() || (taint.time_added() && taint.time_added() != before.time_added())) return;
  const auto added = taint.effect() == before.effect() ? before.time_added().value_or(ctx.now) : ctx.now;
  resourcev1::device_taint_rule_editor(body).spec().taint().set_time_added(added);
}

void check_taint_rule(report& out, const json::object& body) {
  constexpr field_path at("spec.deviceSelector");
  const auto selector = resourcev1::device_taint_rule(body).spec().device_selector();
  if (const auto name = selector.driver()) check_driver_name(out, at / "driver", *name);
  if (const auto name = selector.pool()) check_pool_name(out, at / "pool", *name);
  if (const auto name = selector.device()) check_device_label(out, at / "device", *name);
  if (const auto all = selector.all()) {
    if (!*all) out.invalid(at / "all", selector.document().if_contains("all"), "must be either unset or set to true");
    for (const std::string_view name : {"driver", "pool", "device"})
      if (!absent(selector.document(), name)) out.forbidden(at / name, "may not be set when `all` is set");
  }
  check_device_taint(out, spec_at / "taint", taint_of_rule(body).document());
}

void check_taint_rule_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.conditions");
  constexpr std::size_t rule_conditions_max = 8;
  const auto* conditions = api::array_at(body, {"status", "conditions"});
  if (fits(out, at, conditions, rule_conditions_max)) check_conditions(out, at, conditions);
}

void warn_taint_rule(texts& out, const change& c) {
  const auto selector = resourcev1::device_taint_rule(c.body).spec().device_selector();
  if (selector && selector.document().empty())
    out.emplace_back("spec.deviceSelector: an empty selector selects every device; set `all: true` if you intend that");
}

json::value taint_age(const row& r) {
  return json::value(age(api::string_at(r.body, {"spec", "taint", "timeAdded"}), r.now));
}

constexpr column taint_rule_columns[] = {
    name_column,
    {"Key", "string", "", 0, "Key of the taint.",
     cell([](resourcev1::device_taint_rule rule) { return taint_of_rule(rule).key(); })},
    {"Value", "string", "", 0, "Value of the taint.",
     cell([](resourcev1::device_taint_rule rule) { return taint_of_rule(rule).value(); })},
    {"Effect", "string", "", 0, "Effect of the taint.",
     cell([](resourcev1::device_taint_rule rule) { return taint_of_rule(rule).effect(); })},
    {"TimeAdded", "string", "", 0, "Time since the taint got its effect.", taint_age},
    age_column,
};

} // namespace

kind device_taint_rule_kind() {
  return {.valid = {.always = check_taint_rule, .status = check_taint_rule_status},
          .prepare = {.create = create_taint_rule, .update = update_taint_rule},
          .warn = warn_taint_rule,
          .columns = table_columns<taint_rule_columns>};
}

} // namespace troupe::policies::kinds
