#include "policies/scheduler/interface/neighbours.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::scheduling {

namespace {

namespace json = api::json;

/// A selector that does not parse selects nothing, as one that is not there.
api::label_selector selector_at(const json::value& from, std::string_view name) {
  auto read = api::label_selector::from_document(api::object_at(from, {name}));
  return read ? std::move(*read) : api::label_selector::nothing();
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

neighbour_term term_of(const json::value& from, std::string_view ns, std::int64_t weight) {
  neighbour_term out{
      selector_at(from, "labelSelector"), {}, {}, std::string(api::string_at(from, {"topologyKey"})), weight, {}};
  if (auto* names = api::array_at(from, {"namespaces"}))
    for (auto& name : *names)
      if (auto* text = name.if_string()) out.namespaces.emplace_back(*text);
  if (api::object_at(from, {"namespaceSelector"}))
    out.namespaces_labelled = selector_at(from, "namespaceSelector");
  else if (out.namespaces.empty())
    out.namespaces.emplace_back(ns);
  out.whom = whom_of(out);
  return out;
}

void read_terms(const json::object& affinity, std::string_view kind, std::string_view ns, std::int64_t sign,
                std::vector<neighbour_term>& required, std::vector<neighbour_term>& preferred) {
  if (auto* list = api::array_at(affinity, {kind, "requiredDuringSchedulingIgnoredDuringExecution"}))
    for (auto& term : *list)
      required.push_back(term_of(term, ns, 0));
  if (auto* list = api::array_at(affinity, {kind, "preferredDuringSchedulingIgnoredDuringExecution"}))
    for (auto& rule : *list)
      if (auto* term = api::find(rule, {"podAffinityTerm"}))
        preferred.push_back(term_of(*term, ns, sign * api::int_at(rule, {"weight"})));
}

} // namespace

std::shared_ptr<const neighbour_rules> read_neighbours(const json::object& spec, std::string_view ns) {
  auto* affinity = api::object_at(spec, {"affinity"});
  if (!affinity) return nullptr;
  neighbour_rules out;
  read_terms(*affinity, "podAffinity", ns, 1, out.near, out.preferred);
  read_terms(*affinity, "podAntiAffinity", ns, -1, out.apart, out.preferred);
  if (out.near.empty() && out.apart.empty() && out.preferred.empty()) return nullptr;
  for (auto& term : out.near)
    out.near_whom += (out.near_whom.empty() ? "" : " & ") + term.whom;
  return std::make_shared<const neighbour_rules>(std::move(out));
}

std::vector<spread_rule> read_spread(const json::object& spec, const json::object& labels, std::string_view ns) {
  std::vector<spread_rule> out;
  auto* list = api::array_at(spec, {"topologySpreadConstraints"});
  if (!list) return out;
  for (auto& c : *list) {
    spread_rule r;
    r.topology_key = api::string_at(c, {"topologyKey"});
    r.pods = selector_at(c, "labelSelector");
    if (auto* keys = api::array_at(c, {"matchLabelKeys"}))
      for (auto& key : *keys)
        if (auto* name = key.if_string())
          if (auto* value = labels.if_contains(*name); value && value->is_string())
            r.pods.add({std::string(*name), api::label_selector::op::in, {std::string(value->get_string())}});
    r.max_skew = api::int_at(c, {"maxSkew"}, 1);
    r.domains_min = api::int_at(c, {"minDomains"}, 1);
    r.required = api::string_at(c, {"whenUnsatisfiable"}) != "ScheduleAnyway";
    r.counts_unwanted = api::string_at(c, {"nodeAffinityPolicy"}) == "Ignore";
    r.skips_tainted = api::string_at(c, {"nodeTaintsPolicy"}) == "Honor";
    r.whom = fmt::format("living {}/{}", ns, text_of(r.pods));
    out.push_back(std::move(r));
  }
  return out;
}

} // namespace troupe::policies::scheduling
