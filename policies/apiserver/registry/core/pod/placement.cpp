#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_expression(report& out, const corev1::node_selector_requirement_field& requirement, bool labels) {
  const auto operation = requirement.operator_();
  const auto values = requirement.values();
  auto count = values.size();
  if (operation == "In" || operation == "NotIn") {
    if (count == 0) out.required(values, "must be specified when `operator` is 'In' or 'NotIn'");
  } else if (operation == "Exists" || operation == "DoesNotExist") {
    if (count > 0) out.forbidden(values, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  } else if (operation == "Gt" || operation == "Lt") {
    if (count != 1) out.required(values, "must be specified single value when `operator` is 'Lt' or 'Gt'");
  } else {
    out.invalid(operation, "not a valid selector operator");
  }
  check_format(out, requirement.key(), is_qualified_name);
  if (!labels) return;
  for (const auto& value : values)
    out.invalid_if_new(value, *value, is_label_value(*value));
}

void check_field_expression(report& out, const corev1::node_selector_requirement_field& requirement) {
  const auto operation = requirement.operator_(), key = requirement.key();
  const auto values = requirement.values();
  if (operation != "In" && operation != "NotIn")
    out.invalid(operation, "not a valid selector operator");
  else if (values.size() != 1)
    out.required(values, "must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
  if (key != "metadata.name") return out.invalid(key, "not a valid field selector key");
  for (const auto& value : values)
    check_format(out, value, is_dns_subdomain);
}

void check_term(report& out, const corev1::node_selector_term_field& term, bool labels = false) {
  for (const auto& item : term.match_expressions())
    check_expression(out, item, labels);
  for (const auto& item : term.match_fields())
    check_field_expression(out, item);
}

void check_weight(report& out, const int_field& weight) {
  if (*weight < 1 || *weight > 100) out.invalid(weight, "must be in the range 1-100");
}

/// matchLabelKeys and its opposite: qualified names, with a selector, in one of the two lists only.
void check_label_keys(report& out, const corev1::pod_affinity_term_field& term) {
  std::set<std::string_view> seen;
  for (const bool mismatch : {false, true}) {
    const auto keys = mismatch ? term.mismatch_label_keys() : term.match_label_keys();
    if (!keys.empty() && !term.label_selector())
      out.forbidden(keys, "must not be specified when labelSelector is not set");
    for (const auto& key : keys) {
      check_format(out, key, is_qualified_name);
      if (!seen.insert(*key).second && mismatch)
        out.invalid(key, "exists in both matchLabelKeys and mismatchLabelKeys");
    }
  }
}

void check_affinity_term(report& out, const corev1::pod_affinity_term_field& term) {
  check_label_selector(out, term.label_selector());
  check_label_selector(out, term.namespace_selector());
  for (const auto& ns : term.namespaces())
    out.invalid(term / "namespace", *ns, is_dns_label(*ns));
  check_label_keys(out, term);
  const auto key = term.topology_key();
  check_required(out, key, "can not be empty");
  check_format(out, key, is_qualified_name);
}

void check_pod_affinity(report& out, const corev1::pod_affinity_field& affinity) {
  for (const auto& term : affinity.required_during_scheduling_ignored_during_execution())
    check_affinity_term(out, term);
  for (const auto& term : affinity.preferred_during_scheduling_ignored_during_execution()) {
    check_weight(out, term.weight());
    check_affinity_term(out, term.pod_affinity_term());
  }
}

void check_node_affinity(report& out, const corev1::node_affinity_field& affinity) {
  if (const auto required = affinity.required_during_scheduling_ignored_during_execution())
    check_node_selector(out, required, required.document(), true);
  for (const auto& term : affinity.preferred_during_scheduling_ignored_during_execution()) {
    check_weight(out, term.weight());
    if (const auto preference = term.preference()) check_term(out, preference);
  }
}

void check_spread(report& out, const list_field<corev1::topology_spread_constraint_field>& constraints) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto& constraint : constraints) {
    if (const auto skew = constraint.max_skew(); *skew <= 0) out.invalid(skew, "must be greater than zero");
    const auto key = constraint.topology_key(), when = constraint.when_unsatisfiable();
    check_required(out, key, "can not be empty");
    check_supported(out, when, {"DoNotSchedule", "ScheduleAnyway"});
    if (!seen.emplace(*key, *when).second)
      out.duplicate_shown(constraint / "{topologyKey, whenUnsatisfiable}",
                          shown(fmt::format("{{{}, {}}}", *key, *when)));
    if (constraint.min_domains().is_set()) {
      const auto domains = constraint.min_domains();
      if (*domains <= 0) out.invalid(domains, "must be greater than zero");
      if (when != "DoNotSchedule")
        out.invalid(domains, fmt::format("can only use minDomains if whenUnsatisfiable=DoNotSchedule, not {}", *when));
    }
    for (const auto& policy : {constraint.node_affinity_policy(), constraint.node_taints_policy()})
      check_optional_one_of(out, policy, {"Honor", "Ignore"});
    check_label_keys(out, field_cast<corev1::pod_affinity_term_field>(constraint));
    check_label_selector(out, constraint.label_selector());
  }
}

} // namespace

void check_node_selector(report& out, const field_path& at, const json::object& document, bool labels) {
  const corev1::node_selector_field selector(at, document);
  const auto terms = selector.node_selector_terms();
  if (terms.empty()) return out.required(terms, "must have at least one node selector term");
  for (const auto& term : terms)
    check_term(out, term, labels);
}

void check_taint_effect(report& out, const field_path& at, std::string_view effect) {
  check_one_of(out, at, effect, {"NoSchedule", "PreferNoSchedule", "NoExecute"});
}

void check_tolerations(report& out, const field_path& list, const json::array* tolerations) {
  for (const auto& [item_at, item] : objects_in(list, tolerations)) {
    const corev1::toleration_field toleration(item_at, item);
    const auto key = toleration.key(), operation = toleration.operator_();
    const auto value = toleration.value(), effect = toleration.effect();
    if (!key.empty()) check_format(out, key, is_qualified_name);
    if (key.empty() && operation != "Exists")
      out.invalid(operation,
                  "operator must be Exists when `key` is empty, which means \"match all values and all keys\"");
    if (toleration.toleration_seconds().is_set() && effect != "NoExecute")
      out.invalid(effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
    if (operation.empty() || operation == "Equal") {
      if (auto wrong = is_label_value(*value); !wrong.empty()) out.invalid(operation, *value, text::join(wrong, ";"));
    } else if (operation == "Exists") {
      if (!value.empty()) out.invalid(operation, *value, "value must be empty when `operator` is 'Exists'");
    } else if (operation == "Lt" || operation == "Gt") {
      out.not_supported(operation, *operation, {"Equal", "Exists", "Lt", "Gt"});
    } else {
      out.not_supported(operation, *operation, {"Equal", "Exists"});
    }
    if (!effect.empty()) check_taint_effect(out, effect, *effect);
  }
}

void check_placement(report& out, const corev1::pod_spec_field& spec) {
  check_labels(out, spec.node_selector());
  const auto affinity = spec.affinity();
  check_node_affinity(out, affinity.node_affinity());
  check_pod_affinity(out, affinity.pod_affinity());
  check_pod_affinity(out, field_cast<corev1::pod_affinity_field>(affinity.pod_anti_affinity()));
  check_spread(out, spec.topology_spread_constraints());
  check_tolerations(out, spec.tolerations(), spec.tolerations().if_array());
}

} // namespace troupe::policies::validation
