#include "policies/apiserver/authorization/access_review.hpp"

namespace troupe::policies::authorization {

namespace {

namespace json = api::json;

/// The field selector that a review asks about, raw or as requirements of one value each.
std::string fields_of(const json::object& resource) {
  std::string out(api::string_at(resource, {"fieldSelector", "rawSelector"}));
  auto* requirements = api::array_at(resource, {"fieldSelector", "requirements"});
  if (!out.empty() || !requirements) return out;
  for (auto& r : *requirements) {
    auto* values = api::array_at(r, {"values"});
    if (api::string_at(r, {"operator"}) != "In" || !values || values->size() != 1 || !values->front().is_string())
      continue;
    if (!out.empty()) out += ',';
    out.append(api::string_at(r, {"key"})).append("=").append(values->front().get_string());
  }
  return out;
}

json::array list(const std::vector<std::string>& items) { return json::array(items.begin(), items.end()); }

} // namespace

attributes asked_by(const json::object& spec, user who) {
  attributes a;
  a.who = std::move(who);
  if (auto* r = api::object_at(spec, {"resourceAttributes"})) {
    a.verb = api::string_at(*r, {"verb"});
    a.api_group = api::string_at(*r, {"group"});
    a.resource = api::string_at(*r, {"resource"});
    a.subresource = api::string_at(*r, {"subresource"});
    a.ns = api::string_at(*r, {"namespace"});
    a.name = api::string_at(*r, {"name"});
    a.field_selector = fields_of(*r);
  } else if (auto* path = api::object_at(spec, {"nonResourceAttributes"})) {
    a.verb = api::string_at(*path, {"verb"});
    a.path = api::string_at(*path, {"path"});
  }
  return a;
}

user subject_of(const json::object& spec) {
  user who{std::string(api::string_at(spec, {"user"})), std::string(api::string_at(spec, {"uid"})), {}};
  for (auto& g : api::list_at(spec, {"groups"}))
    if (auto* text = g.if_string()) who.groups.emplace_back(*text);
  return who;
}

json::object review_status(const verdict& verdict) {
  json::object out{{"allowed", verdict.outcome == decision::allow}};
  if (!verdict.reason.empty()) out["reason"] = verdict.reason;
  return out;
}

json::object rules_status(const rule_list& all) {
  json::array resources, paths;
  for (auto& rule : all.rules) {
    if (!rule.resources.empty()) {
      json::object r{{"verbs", list(rule.verbs)}, {"apiGroups", list(rule.api_groups)},
                     {"resources", list(rule.resources)}};
      if (!rule.resource_names.empty()) r["resourceNames"] = list(rule.resource_names);
      resources.push_back(std::move(r));
    }
    if (!rule.non_resource_urls.empty())
      paths.push_back(json::object{{"verbs", list(rule.verbs)}, {"nonResourceURLs", list(rule.non_resource_urls)}});
  }
  json::object out{{"resourceRules", std::move(resources)},
                   {"nonResourceRules", std::move(paths)},
                   {"incomplete", all.incomplete}};
  if (!all.error.empty()) out["evaluationError"] = all.error;
  return out;
}

} // namespace troupe::policies::authorization
