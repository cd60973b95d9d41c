#include "policies/api/cli/three_way.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/patch/json_patch.hpp"
#include "policies/api/patch/merge_patch.hpp"
#include "policies/api/patch/strategic_merge.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/type.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

using schema::type_info;

const type_info* builtin_type(view object) {
  const auto [first, second] = cut(object["apiVersion"].text(), "/");
  return schema::registry::builtin().type(
      api::group_version_kind{second.empty() ? "" : first, second.empty() ? first : second, object["kind"].text()});
}

struct versions {
  view original, modified, current;
  [[nodiscard]] versions member(std::string_view name) const {
    return {original.member(name), modified.member(name), current.member(name)};
  }
};

json::object object_difference(const versions& of, const type_info* type, bool retain_keys);

bool same_identity(view a, view b, std::string_view key) {
  return key.empty() ? a.value() == b.value() : a.member(key).value() == b.member(key).value();
}

/// Returns the item of `list` with the same merge key or scalar as `item`, which belongs to `own`. A key can repeat,
/// as port 53 does for TCP and UDP; such items are paired in order.
view counterpart(view list, view own, view item, std::string_view key) {
  int earlier = 0;
  for (const auto each : own.items()) {
    if (key.empty() || &each.value() == &item.value()) break;
    earlier += same_identity(each, item, key) ? 1 : 0;
  }
  for (const auto each : list.items())
    if (same_identity(each, item, key) && earlier-- == 0) return each;
  return {};
}

bool key_repeats(const versions& of, view item, std::string_view key) {
  for (const auto list : {of.original, of.modified, of.current})
    if (std::ranges::count_if(list.items(), [&](view each) { return same_identity(each, item, key); }) > 1) return true;
  return false;
}

/// A patch cannot address one of several items with the same key. This replaces the list, and keeps the items that
/// others have added.
json::array list_replacement(const versions& of, std::string_view key) {
  auto out = of.modified.value().as_array();
  for (const auto live : of.current.items())
    if (!counterpart(of.modified, of.current, live, key) && !counterpart(of.original, of.current, live, key))
      out.push_back(live.value());
  out.push_back(json::object{{"$patch", "replace"}});
  return out;
}

json::array identities(view list, std::string_view key) {
  json::array out;
  for (const auto each : list.items()) {
    if (!key.empty() && !each.member(key)) fail("map: {} does not contain declared merge key: {}", each, key);
    out.push_back(key.empty() ? each.value() : json::value(json::object{{key, each.member(key).value()}}));
  }
  return out;
}

void add_list_difference(json::object& to, const std::string& name, const versions& of,
                         const schema::field_info& field) {
  const auto key = field.merge_key;
  const auto order = identities(of.modified, key);
  json::array changes, removed;
  for (const auto wanted : of.modified.items()) {
    const auto live = counterpart(of.current, of.modified, wanted, key);
    if (!live) changes.push_back(wanted.value());
    if (!live || key.empty()) continue;
    auto change = object_difference({counterpart(of.original, of.modified, wanted, key), wanted, live},
                                    field.value.element->type, field.patch.retain_keys);
    if (change.empty()) continue;
    change[key] = wanted.member(key).value();
    changes.push_back(std::move(change));
  }
  for (const auto old : of.original.items()) {
    if (counterpart(of.modified, of.original, old, key)) continue;
    if (key.empty())
      removed.push_back(old.value());
    else
      changes.push_back(json::object{{"$patch", "delete"}, {key, old.member(key).value()}});
  }
  if (!key.empty() && std::ranges::any_of(changes, [&](view each) { return key_repeats(of, each, key); })) {
    to[name] = list_replacement(of, key);
    return;
  }
  if (!order.empty() && (!changes.empty() || !removed.empty() || order != identities(of.current, key)))
    to["$setElementOrder/" + name] = order;
  if (!removed.empty()) to["$deleteFromPrimitiveList/" + name] = std::move(removed);
  if (!changes.empty()) to[name] = std::move(changes);
}

json::object object_difference(const versions& of, const type_info* type, bool retain_keys) {
  json::object out;
  json::array retained;
  for (const auto& [name, wanted] : of.modified.members()) {
    const auto below = of.member(name);
    const auto* field = type != nullptr ? type->find(name) : nullptr;
    if (wanted) retained.emplace_back(name);
    if (wanted.value().is_object() && below.current.value().is_object()) {
      auto change = object_difference(below, field != nullptr ? field->value.type : nullptr,
                                      field != nullptr && field->patch.retain_keys);
      if (!change.empty()) out[name] = std::move(change);
    } else if (field != nullptr && field->patch.merge && wanted.value().is_array() &&
               below.current.value().is_array()) {
      add_list_difference(out, name, below, *field);
    } else if (wanted.value() != below.current.value() ||
               (type != nullptr && !of.current.value().get_object().contains(name))) {
      out[name] = wanted.value();
    }
  }
  for (const auto& old : of.original.members())
    if (!of.modified.value().get_object().contains(old.first)) out[old.first] = nullptr;
  // Of a union only the members that are named stay, as when a volume gets another source.
  if (retain_keys && !retained.empty() && (!out.empty() || of.current.size() > retained.size()))
    out["$retainKeys"] = std::move(retained);
  return out;
}

} // namespace

object_patch three_way_patch(view original, view modified, view current) {
  if (!modified.value().is_object() || !current.value().is_object()) fail("a patch must be an object");
  const auto* type = builtin_type(modified);
  return {object_difference({original, modified, current}, type, false), type != nullptr};
}

std::string overwritten_field(view original, view modified, view current) {
  if (modified.value().is_object() && current.value().is_object()) {
    for (const auto& [name, live] : current.members()) {
      if (name == last_applied || (!modified.member(name) && !original.member(name))) continue;
      const auto below = overwritten_field(original.member(name), modified.member(name), live);
      if (!below.empty()) return "." + name + (below == "." ? "" : below);
    }
    return "";
  }
  if (modified.item(0).value().is_object() && current.value().is_array()) {
    for (std::size_t i = 0; i < modified.size(); ++i) {
      const auto name = modified.item(i)["name"].text();
      const auto match = [&](view list) { return name.empty() ? list.item(i) : list.item_with("name", name); };
      const auto below = overwritten_field(match(original), modified.item(i), match(current));
      if (!below.empty()) return fmt::format("[{}]{}", i, below == "." ? "" : below);
    }
    return "";
  }
  return current && current.value() != original.value() && current.value() != modified.value() ? "." : "";
}

json::value patched(const json::value& object, const json::value& change, std::string_view type) {
  const auto* known = type == "strategic" ? builtin_type(object) : nullptr;
  if (type == "strategic" && known == nullptr)
    fail("cannot apply strategic merge patch for {} locally, try --type merge", view(object)["kind"]);
  auto out = type == "json"    ? patch::apply_json_patch(object, change)
             : type == "merge" ? patch::apply_merge_patch(object, change)
                               : patch::apply_strategic_merge(object, change, patch::rules_of(*known));
  if (!out) throw failure(out.error().message);
  return std::move(*out);
}

json::value with_last_applied(json::value object) {
  object_place(object, "metadata.annotations").erase(last_applied);
  const auto text = go_json(object) + "\n";
  object_place(object, "metadata.annotations")[last_applied] = text;
  return object;
}

json::value without_null_members(json::value object) {
  if (auto* items = object.if_array())
    for (auto& item : *items)
      item = without_null_members(std::move(item));
  if (!object.is_object()) return object;
  json::object kept;
  for (auto& member : object.get_object())
    if (!member.value().is_null()) kept[member.key()] = without_null_members(std::move(member.value()));
  return kept;
}

json::value inherited_fields(view object, std::string_view manager) {
  json::array kept;
  json::value inherited = json::object();
  for (const auto each : object["metadata.managedFields"].items()) {
    const bool client_side = each["operation"] == "Update" && each["apiVersion"] == object["apiVersion"].text() &&
                             each["fieldsV1.f:metadata.f:annotations"].member("f:" + std::string(last_applied));
    if (client_side)
      inherited = patched(inherited, each["fieldsV1"].value(), "merge");
    else
      kept.push_back(each.value());
  }
  for (auto& each : kept)
    if (view(inherited).size() != 0 && view(each)["manager"] == manager && view(each)["operation"] == "Apply" &&
        !view(each)["subresource"]) {
      place(each, "fieldsV1") = patched(inherited, view(each)["fieldsV1"].value(), "merge");
      return kept;
    }
  return nullptr;
}

} // namespace troupe::policies::kubectl
