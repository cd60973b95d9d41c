#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view cleanup_finalizer = "customresourcecleanup.apiextensions.k8s.io";

bool is_so(const json::object& status, std::string_view type) {
  auto* found = condition(status, type);
  return found && api::string_at(*found, {"status"}) == "True";
}

std::string_view group_of_definition(const api::object& definition) {
  return api::string_at(definition.spec(), {"group"});
}

/// One name, or those of a list.
std::vector<std::string_view> names_in(const json::value* value) {
  std::vector<std::string_view> out;
  if (value && value->is_string()) out.emplace_back(value->get_string());
  if (value && value->is_array())
    for (auto& name : value->get_array())
      out.emplace_back(name.as_string());
  return out;
}

/// Which members of `names` there are, and what a conflict of each is called. Kinds have a space of their own.
struct name_member {
  std::string_view member, conflict;
  bool is_kind;
};
constexpr name_member name_members[] = {{"plural", "PluralConflict", false},
                                        {"singular", "SingularConflict", false},
                                        {"shortNames", "ShortNamesConflict", false},
                                        {"kind", "KindConflict", true},
                                        {"listKind", "ListKindConflict", true}};

/// Brings `status.acceptedNames` as near to what is asked for as the others allow.
condition_change accept_names(const api::object_table& definitions, const api::object& own, json::object& accepted) {
  std::set<std::pair<bool, std::string_view>> taken;
  for (auto& other : definitions)
    if (other->name() != own.name() && group_of_definition(*other) == group_of_definition(own))
      for (auto& each : name_members)
        for (auto name : names_in(api::find(other->status(), {"acceptedNames", each.member})))
          taken.emplace(each.is_kind, name);
  auto take = [&](std::string_view member) {
    if (auto* wanted = api::find(own.spec(), {"names", member}))
      accepted[member] = *wanted;
    else
      accepted.erase(member);
  };
  condition_change out{"NamesAccepted", "True", "NoConflicts", "no conflicts found"};
  for (auto& each : name_members) {
    auto wanted = names_in(api::find(own.spec(), {"names", each.member}));
    auto held = std::ranges::find_if(wanted, [&](auto name) { return taken.contains({each.is_kind, name}); });
    if (held == wanted.end())
      take(each.member);
    else
      out = {"NamesAccepted", "False", std::string(each.conflict), fmt::format(R"("{}" is already in use)", *held)};
  }
  take("categories");
  return out;
}

void note_approval(const api::object& definition, json::object& status, api::time_point now) {
  const auto group = "." + std::string(group_of_definition(definition));
  if (!group.ends_with(".k8s.io") && !group.ends_with(".kubernetes.io")) return;
  const auto said = api::string_at(definition.annotations(), {"api-approved.kubernetes.io"});
  const bool approved = !said.starts_with("unapproved");
  set_condition(status,
                {"KubernetesAPIApprovalPolicyConformant", approved ? "True" : "False",
                 approved ? "ApprovedAnnotation" : "UnapprovedAnnotation",
                 approved ? fmt::format("approved in {}", said) : fmt::format(R"(not approved: "{}")", said)},
                now);
}

/// Whether the status differed.
bool write_definition_status(plan& out, const api::object& definition, json::object status) {
  if (same_status(status, definition.status())) return false;
  auto body = editable(definition);
  body["status"] = std::move(status);
  out.then(update(definitions_type, std::move(body), "status"));
  return true;
}

batch remove_instances(const api::group_resource& type, const api::object_table& objects) {
  batch out;
  for (auto& object : objects)
    if (!object->deleting() && (out.empty() || out.back().key.ns != object->ns()))
      out.push_back({.what = action::remove_collection, .type = type, .key = {std::string(object->ns()), {}}});
  return out;
}

} // namespace

plan plan_definition_names(const api::object_table& definitions, const api::object_key& key, api::time_point now) {
  plan out;
  auto definition = definitions.find(key);
  if (!definition || definition->deleting()) return out;
  json::object status(definition->status(), json::storage_ptr());
  const bool served = is_so(status, "NamesAccepted");
  const auto names = accept_names(definitions, *definition, api::ensure_object(status, {"acceptedNames"}));
  set_condition(status, names, now);
  if (names.status == "True" && !is_so(status, "Established"))
    set_condition(status,
                  {"Established", served ? "True" : "False", served ? "InitialNamesAccepted" : "Installing",
                   "the initial names have been accepted"},
                  now);
  else if (!is_so(status, "Established"))
    set_condition(status, {"Established", "False", "NotAccepted", "not all names are accepted"}, now);
  note_approval(*definition, status, now);
  write_definition_status(out, *definition, std::move(status));
  return out;
}

std::vector<api::object_key> waiting_for_names(const api::object_table& definitions, const api::object& changed) {
  std::vector<api::object_key> out;
  for (auto& other : definitions)
    if (group_of_definition(*other) == group_of_definition(changed) && !is_so(other->status(), "NamesAccepted"))
      out.push_back(other->key());
  return out;
}

plan plan_definition_removal(const api::object_table& definitions, const api::object_table* objects,
                             const api::object_key& key, api::time_point now) {
  plan out;
  auto definition = definitions.find(key);
  if (!definition || !definition->deleting()) return out;
  auto finalizers = names_in(api::find(definition->metadata(), {"finalizers"}));
  if (std::erase(finalizers, cleanup_finalizer) == 0) return out;
  json::object status(definition->status(), json::storage_ptr());
  if (objects && (is_so(status, "NamesAccepted") || is_so(status, "Established"))) {
    const auto type = api::parse_group_resource(key.name);
    if (!objects->empty()) {
      set_condition(
          status, {"Terminating", "True", "InstanceDeletionInProgress", "CustomResource deletion is in progress"}, now);
      if (!write_definition_status(out, *definition, std::move(status))) out.then(remove_instances(type, *objects));
      out.reason = "removes the objects of the type";
      return out;
    }
    out.then(step{.what = action::confirm_empty, .type = type});
  }
  auto body = editable(*definition);
  api::set_at(body, {"metadata", "finalizers"}, json::array(finalizers.begin(), finalizers.end()));
  out.then(update(definitions_type, std::move(body)));
  out.reason = "the type has no objects left";
  return out;
}

} // namespace troupe::policies::controllers
