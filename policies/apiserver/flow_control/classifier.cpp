#include "policies/apiserver/flow_control/classifier.hpp"
#include "policies/apiserver/interface/default_flows.hpp"
#include <algorithm>

namespace troupe::policies::flow_control {

namespace {

namespace json = api::json;
using authorization::attributes;

template <class Test> bool any_in(const json::value& rule, std::string_view member, Test test) {
  return std::ranges::any_of(api::list_at(rule, {member}), test);
}

bool has_word(const json::value& rule, std::string_view member, std::string_view word) {
  return any_in(rule, member, [&](auto& entry) { return entry.as_string() == "*" || entry.as_string() == word; });
}

bool is_subject(const json::value& subject, const authorization::user& who) {
  if (auto name = api::string_at(subject, {"group", "name"}); !name.empty()) return name == "*" || who.in_group(name);
  if (auto name = api::string_at(subject, {"user", "name"}); !name.empty()) return name == "*" || name == who.name;
  std::string_view rest = who.name;
  for (auto part : {std::string_view("system:serviceaccount:"),
                    api::string_at(subject, {"serviceAccount", "namespace"}), std::string_view(":")}) {
    if (!rest.starts_with(part)) return false;
    rest.remove_prefix(part.size());
  }
  const auto name = api::string_at(subject, {"serviceAccount", "name"});
  return name == "*" || name == rest;
}

bool is_for_resource(const json::value& rule, const attributes& request) {
  return has_word(rule, "verbs", request.verb) && has_word(rule, "apiGroups", request.api_group) &&
         has_word(rule, "resources", request.resource_path()) &&
         (request.ns.empty() ? api::bool_at(rule, {"clusterScope"}) : has_word(rule, "namespaces", request.ns));
}

bool is_for_path(const json::value& rule, const attributes& request) {
  return has_word(rule, "verbs", request.verb) && any_in(rule, "nonResourceURLs", [&](auto& entry) {
           std::string url(entry.as_string());
           if (url == "*" || url == request.path) return true;
           if (url.ends_with('*')) url.pop_back();
           return request.path.starts_with(url.ends_with('/') ? url : url + "/");
         });
}

bool takes_request(const api::object& schema, const attributes& request) {
  return std::ranges::any_of(api::list_at(schema.spec(), {"rules"}), [&](auto& rule) {
    if (!any_in(rule, "subjects", [&](auto& subject) { return is_subject(subject, request.who); })) return false;
    return request.is_resource()
               ? any_in(rule, "resourceRules", [&](auto& one) { return is_for_resource(one, request); })
               : any_in(rule, "nonResourceRules", [&](auto& one) { return is_for_path(one, request); });
  });
}

std::int64_t shares_of(const api::object& declared) {
  return api::int_at(declared.spec(), {"limited", "nominalConcurrencyShares"}) +
         api::int_at(declared.spec(), {"exempt", "nominalConcurrencyShares"});
}

level level_of(const api::object& declared, std::int64_t all_shares, int all_seats) {
  constexpr std::int64_t unlimited_percent = 100'000;
  auto& spec = declared.spec();
  level out{std::string(declared.name()), std::string(declared.uid()), api::string_at(spec, {"type"}) == "Exempt"};
  out.seats = static_cast<int>((all_seats * shares_of(declared) + all_shares - 1) / all_shares);
  auto part = [&](std::int64_t percent) {
    return static_cast<int>((out.seats * std::min(percent, unlimited_percent) + 50) / 100);
  };
  out.lendable = part(api::int_at(spec, {out.exempt ? "exempt" : "limited", "lendablePercent"}));
  const auto borrowing = api::int_at(spec, {"limited", "borrowingLimitPercent"}, -1);
  out.borrowing_max = borrowing < 0 ? all_seats : part(borrowing);
  if (auto* queuing = api::object_at(spec, {"limited", "limitResponse", "queuing"})) {
    out.queues = static_cast<int>(api::int_at(*queuing, {"queues"}));
    out.hand = static_cast<int>(api::int_at(*queuing, {"handSize"}));
    out.queue_length_max = static_cast<int>(api::int_at(*queuing, {"queueLengthLimit"}));
  }
  return out;
}

api::object_table table_of(std::vector<json::object> all) {
  api::object_table out;
  for (auto& each : all)
    out.put(api::object::make(std::move(each)));
  return out;
}

} // namespace

classifier::classifier(const api::object_table& schemas, const api::object_table& levels, int seats) {
  const api::object_key last{"", std::string(catch_all)};
  if (schemas.find(last)) read(schemas, levels, seats);
  if (rules_.empty() || !levels.find(last)) read(table_of(default_schemas()), table_of(default_levels()), seats);
}

void classifier::read(const api::object_table& schemas, const api::object_table& levels, int seats) {
  levels_.clear();
  rules_.clear();
  std::int64_t shares = 0;
  for (auto& each : levels)
    shares += shares_of(*each);
  for (auto& each : levels)
    levels_.push_back(level_of(*each, std::max<std::int64_t>(shares, 1), seats));
  for (auto& each : schemas) {
    const auto named = api::string_at(each->spec(), {"priorityLevelConfiguration", "name"});
    if (auto found = std::ranges::find(levels_, named, &level::name); found != levels_.end())
      rules_.push_back(std::make_shared<const schema_rule>(schema_rule{each, *found}));
  }
  std::ranges::stable_sort(rules_, {},
                           [](auto& rule) { return api::int_at(rule->schema->spec(), {"matchingPrecedence"}); });
}

flow classifier::classify(const attributes& request) const {
  const auto found = std::ranges::find_if(rules_, [&](auto& rule) { return takes_request(*rule->schema, request); });
  flow out{found == rules_.end() ? rules_.back() : *found};
  if (out.rule->in.exempt) return out;
  const auto by = api::string_at(out.rule->schema->spec(), {"distinguisherMethod", "type"});
  const std::hash<std::string_view> hash;
  out.hash =
      hash(out.rule->schema->name()) * 31 + (by.empty() ? 0 : hash(by == "ByUser" ? request.who.name : request.ns));
  return out;
}

} // namespace troupe::policies::flow_control
