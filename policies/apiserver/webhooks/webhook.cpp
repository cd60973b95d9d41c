#include "policies/apiserver/webhooks/webhook.hpp"
#include <algorithm>

namespace troupe::policies::webhooks {

namespace {

namespace json = api::json;

api::label_selector selector_in(const json::object& declared, std::string_view member) {
  auto* document = api::object_at(declared, {member});
  return document ? api::label_selector::from_document(document).value_or(api::label_selector())
                  : api::label_selector();
}

bool covers(std::string_view pattern, std::string_view name) { return pattern == "*" || pattern == name; }

template <class Test> bool lists(const json::value& rule, std::string_view member, Test test) {
  auto* all = api::array_at(rule, {member});
  return all && std::ranges::any_of(*all, [&](auto& entry) { return test(std::string_view(entry.as_string())); });
}

bool is_rule_for(const json::value& rule, const subject& of, const schema::descriptor& version) {
  auto names = [](std::string_view name) { return [name](std::string_view entry) { return covers(entry, name); }; };
  auto names_resource = [&](std::string_view entry) {
    const auto slash = std::min(entry.find('/'), entry.size());
    return covers(entry.substr(0, slash), version.resource.resource) &&
           covers(entry.substr(std::min(slash + 1, entry.size())), of.subresource);
  };
  return lists(rule, "apiGroups", names(version.gvk.group)) && lists(rule, "resources", names_resource) &&
         lists(rule, "operations", names(text(of.what))) && lists(rule, "apiVersions", names(version.gvk.version)) &&
         covers(api::string_at(rule, {"scope"}, "*"), version.namespaced ? "Namespaced" : "Cluster") &&
         (!api::array_at(rule, {"resourceNames"}) ||
          lists(rule, "resourceNames", [&](std::string_view entry) { return entry == of.name; }));
}

} // namespace

std::string_view text(admission::operation what) noexcept {
  constexpr std::string_view words[] = {"CREATE", "UPDATE", "DELETE", "CONNECT"};
  return words[static_cast<std::size_t>(what)];
}

request_match::request_match(const json::object& declared, std::string_view rules)
    : rules_(api::array_at(declared, {rules})), excluded_(api::array_at(declared, {"excludeResourceRules"})),
      all_resources_(!rules_ && rules == "resourceRules"), exact_(api::string_at(declared, {"matchPolicy"}) == "Exact"),
      namespaces_(selector_in(declared, "namespaceSelector")), objects_(selector_in(declared, "objectSelector")) {}

const schema::descriptor* request_match::version_in(const json::array* rules, const subject& of,
                                                    const schema::registry& types) const {
  if (!rules) return nullptr;
  auto has_rule_for = [&](const schema::descriptor& version) {
    return std::ranges::any_of(*rules, [&](auto& rule) { return is_rule_for(rule, of, version); });
  };
  if (has_rule_for(*of.type)) return of.type.get();
  if (exact_) return nullptr;
  for (auto& other : types.all())
    if (other.storage == of.type->storage && other.served && has_rule_for(other)) return &other;
  return nullptr;
}

const schema::descriptor* request_match::wanted_version(const subject& of, const schema::registry& types) const {
  if (version_in(excluded_, of, types)) return nullptr;
  return all_resources_ ? of.type.get() : version_in(rules_, of, types);
}

bool request_match::selects(const subject& of, const api::object* object, const api::object* old,
                            const api::object* home) const {
  auto chosen = [this](const api::object* one) { return one && objects_.matches(one->labels()); };
  if (!objects_.selects_everything() && !chosen(object) && !chosen(old)) return false;
  if (of.type->storage == admission::types::namespaces) return namespaces_.matches((object ? object : old)->labels());
  if (!of.type->namespaced) return true;
  return home ? namespaces_.matches(home->labels()) : namespaces_.matches({{"kubernetes.io/metadata.name", of.ns}});
}

webhook::webhook(api::object_ptr configuration, const api::json::object& declared)
    : configuration_(std::move(configuration)), declared_(declared), match_(declared, "rules"),
      conditions_(api::array_at(declared, {"matchConditions"})) {}

const schema::descriptor* webhook::wanted_version(const subject& of, const schema::registry& types) const {
  // Whoever may change the configurations can always take a broken webhook out.
  return of.type->storage.group == mutating_type.group ? nullptr : match_.wanted_version(of, types);
}

std::vector<webhook_ptr> webhooks_of(const api::object_table& configurations) {
  std::vector<webhook_ptr> out;
  for (auto& configuration : configurations)
    for (auto& one : api::list_at(configuration->body(), {"webhooks"}))
      out.push_back(std::make_shared<const webhook>(configuration, one.as_object()));
  return out;
}

} // namespace troupe::policies::webhooks
