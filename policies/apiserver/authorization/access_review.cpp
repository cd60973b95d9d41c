#include "policies/apiserver/authorization/access_review.hpp"
#include "policies/api/selector.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::authorization {

namespace {

namespace json = api::json;

// These return a requirement in the syntax of a query, or an empty string if that cannot express it.
std::string field_term(const json::value& requirement) {
  const auto key = api::string_at(requirement, {"key"}), operation = api::string_at(requirement, {"operator"});
  const auto values = api::strings_at(requirement, {"values"});
  if ((operation != "In" && operation != "NotIn") || values.size() != 1) return {};
  if (key.find_first_of("\\,=!") != key.npos) return {};
  return fmt::format("{}{}{}", key, operation == "In" ? "=" : "!=", text::escape_characters(values[0], "\\,="));
}

std::string label_term(const json::value& requirement) {
  json::object document;
  api::ensure_array(document, "matchExpressions").push_back(requirement);
  const auto selector = api::label_selector::from_document(&document);
  return selector ? selector->text() : std::string();
}

struct reviewed_selector {
  std::string query{};
  bool complete = true;
};

reviewed_selector selector_in(const json::object& resource, std::string_view member) {
  const bool fields = member == "fieldSelector";
  if (const auto raw = api::string_at(resource, {member, "rawSelector"}); !raw.empty()) {
    const bool valid =
        fields ? api::field_selector::parse(raw).has_value() : api::label_selector::parse(raw).has_value();
    return {std::string(valid ? raw : ""), valid};
  }
  reviewed_selector out;
  for (const auto& requirement : api::list_at(resource, {member, "requirements"})) {
    const auto term = fields ? field_term(requirement) : label_term(requirement);
    if (term.empty())
      out.complete = false;
    else
      out.query.append(out.query.empty() ? "" : ",").append(term);
  }
  return out;
}

/// Returns an empty string for `<` and `>`, which a review cannot express.
std::string_view operator_name(api::label_selector::op operation) {
  using op = api::label_selector::op;
  if (operation == op::equals || operation == op::in) return "In";
  if (operation == op::not_equals || operation == op::not_in) return "NotIn";
  if (operation == op::exists) return "Exists";
  return operation == op::does_not_exist ? "DoesNotExist" : "";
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
    a.api_version = api::string_at(*r, {"version"}, "*");
    a.field_selector = selector_in(*r, "fieldSelector").query;
    a.label_selector = selector_in(*r, "labelSelector").query;
  } else if (auto* path = api::object_at(spec, {"nonResourceAttributes"})) {
    a.verb = api::string_at(*path, {"verb"});
    a.path = api::string_at(*path, {"path"});
  }
  return a;
}

std::string selector_errors(const json::object& spec) {
  std::vector<std::string> errors;
  for (const auto* member : {"fieldSelector", "labelSelector"}) {
    const auto selector = selector_in(api::object_or_empty(spec, {"resourceAttributes"}), member);
    if (!selector.complete)
      errors.push_back(fmt::format("spec.resourceAttributes.{} {}ignored due to parse error", member,
                                   selector.query.empty() ? "" : "partially "));
  }
  return text::join(errors, "; ");
}

void add_selectors(const attributes& request, json::object& resource) {
  const auto add = [&](std::string_view member, std::string_view key, std::string_view operation,
                       const std::vector<std::string>& values) {
    if (operation.empty()) return;
    json::object requirement{{"key", key}, {"operator", operation}};
    if (!values.empty()) requirement["values"] = list(values);
    api::ensure_array(api::ensure_object(resource, {member}), "requirements").push_back(std::move(requirement));
  };
  if (const auto fields = api::field_selector::parse(request.field_selector))
    for (const auto& term : fields->terms())
      add("fieldSelector", term.field, term.negated ? "NotIn" : "In", {term.value});
  if (const auto labels = api::label_selector::parse(request.label_selector))
    for (const auto& requirement : labels->requirements())
      add("labelSelector", requirement.key, operator_name(requirement.operation), requirement.values);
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
