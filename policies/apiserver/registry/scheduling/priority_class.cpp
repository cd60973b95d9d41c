#include "policies/api/views/scheduling_v1.hpp"
#include "policies/apiserver/fields/scheduling_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void set_priority_class(json::object& body) { fill_absent(body, "preemptionPolicy", "PreemptLowerPriority"); }

void check_priority_class(report& out, const json::object& body) {
  const schedulingv1::priority_class_field priority(body);
  constexpr std::int64_t value_max = 1000000000, cluster_critical = 2000000000, node_critical = 2000001000;
  const auto name = priority.metadata().name();
  const auto value = priority.value();
  if ((*name).starts_with("system-")) {
    bool known = (name == "system-cluster-critical" && *value == cluster_critical) ||
                 (name == "system-node-critical" && *value == node_critical);
    bool named = name == "system-cluster-critical" || name == "system-node-critical";
    if (!known)
      out.forbidden(name,
                    "priority class names with 'system-' prefix are reserved for system use only. error: " +
                        (named ? "value of " + std::string(*name) + " PriorityClass must be " +
                                     std::to_string(name == "system-node-critical" ? node_critical : cluster_critical)
                               : std::string(*name) + " is not a known system priority class"));
  } else if (*value > value_max) {
    out.forbidden(value, "maximum allowed value of a user defined priority is 1000000000");
  }
  check_optional_one_of(out, priority.preemption_policy(), {"PreemptLowerPriority", "Never"});
}

void check_priority_class_update(report& out, const json::object& body, const json::object& old) {
  const schedulingv1::priority_class_field priority(body);
  if (!same(body, old, "value")) out.forbidden(priority.value(), "may not be changed in an update.");
  check_immutable(out, priority.preemption_policy(), schedulingv1::priority_class_field(old).preemption_policy());
}

constexpr column priority_columns[] = {
    name_column,
    {"Value", "integer", "", 0, "Priority of the class's pods; higher values are scheduled first.",
     cell([](schedulingv1::priority_class object) { return object.value(); })},
    {"Global-Default", "boolean", "", 0, "Whether this is the default class for pods.",
     cell([](schedulingv1::priority_class object) { return object.global_default(); })},
    age_column,
    {"PreemptionPolicy", "string", "", 0, "Whether the class's pods may preempt other pods.",
     cell([](schedulingv1::priority_class object) { return object.preemption_policy().value_or(""); })},
};

} // namespace

kind priority_class_kind() {
  return {.defaults = set_priority_class,
          .valid = {.always = check_priority_class, .update = check_priority_class_update},
          .columns = table_columns<priority_columns>};
}

} // namespace troupe::policies::kinds
