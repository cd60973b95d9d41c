#include "policies/scheduler/interface/neighbours.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::scheduling {

namespace {

/// An invalid or missing selector selects nothing.
api::label_selector parse_selector(metav1::label_selector selector) {
  auto parsed = api::label_selector::from(selector);
  return parsed ? std::move(*parsed) : api::label_selector::nothing();
}

std::string text_of(const api::label_selector& selector) {
  auto text = selector.text();
  return text.empty() && !selector.selects_everything() ? "nothing" : "(" + text + ")";
}

std::string whom_of(const neighbour_term& term) {
  auto out = fmt::format("{}", fmt::join(term.namespaces, ","));
  if (term.namespaces_labelled) out += " in " + text_of(*term.namespaces_labelled);
  return out + "/" + text_of(term.pods);
}

neighbour_term term_of(corev1::pod_affinity_term from, std::string_view ns, std::int64_t weight) {
  neighbour_term out{parse_selector(from.label_selector()), {}, {}, std::string(from.topology_key()), weight, {}};
  for (const auto name : from.namespaces())
    out.namespaces.emplace_back(name);
  if (const auto selector = from.namespace_selector())
    out.namespaces_labelled = parse_selector(selector);
  else if (out.namespaces.empty())
    out.namespaces.emplace_back(ns);
  out.whom = whom_of(out);
  return out;
}

/// `affinity` is a PodAffinity or a PodAntiAffinity.
void read_terms(auto affinity, std::string_view ns, std::int64_t sign, std::vector<neighbour_term>& required,
                std::vector<neighbour_term>& preferred) {
  for (const auto term : affinity.required_during_scheduling_ignored_during_execution())
    required.push_back(term_of(term, ns, 0));
  for (const auto rule : affinity.preferred_during_scheduling_ignored_during_execution())
    if (const auto term = rule.pod_affinity_term()) preferred.push_back(term_of(term, ns, sign * rule.weight()));
}

} // namespace

std::shared_ptr<const neighbour_rules> read_neighbours(corev1::pod_spec spec, std::string_view ns) {
  const auto affinity = spec.affinity();
  if (!affinity) return nullptr;
  neighbour_rules out;
  read_terms(affinity.pod_affinity(), ns, 1, out.near, out.preferred);
  read_terms(affinity.pod_anti_affinity(), ns, -1, out.apart, out.preferred);
  if (out.near.empty() && out.apart.empty() && out.preferred.empty()) return nullptr;
  for (auto& term : out.near)
    out.near_whom += (out.near_whom.empty() ? "" : " & ") + term.whom;
  return std::make_shared<const neighbour_rules>(std::move(out));
}

std::vector<spread_rule> read_spread(corev1::pod_spec spec, api::string_map labels, std::string_view ns) {
  std::vector<spread_rule> out;
  for (const auto constraint : spec.topology_spread_constraints()) {
    spread_rule r;
    r.topology_key = constraint.topology_key();
    r.pods = parse_selector(constraint.label_selector());
    for (const auto key : constraint.match_label_keys())
      if (const auto value = labels.find(key))
        r.pods.add({std::string(key), api::label_selector::op::in, {std::string(*value)}});
    r.max_skew = std::max<std::int64_t>(constraint.max_skew(), 1);
    r.domains_min = constraint.min_domains().value_or(1);
    r.required = constraint.when_unsatisfiable() != "ScheduleAnyway";
    r.counts_unwanted = constraint.node_affinity_policy() == "Ignore";
    r.skips_tainted = constraint.node_taints_policy() == "Honor";
    r.whom = fmt::format("living {}/{}", ns, text_of(r.pods));
    out.push_back(std::move(r));
  }
  return out;
}

} // namespace troupe::policies::scheduling
