#include "policies/apiserver/managed_fields/entries.hpp"
#include "policies/apiserver/managed_fields/field_set.hpp"
#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

namespace troupe::policies::managed_fields {

namespace {

/// Stands for updates of long ago, whoever made them.
constexpr std::string_view joined_manager = "ancient-changes";

std::string_view text_in(const json::value& entry, std::string_view name) { return api::string_at(entry, {name}); }

bool is_update(const json::value& entry) { return text_in(entry, "operation") == "Update"; }

/// The entry of a manager; `fields` is the text of its set.
json::object make_entry(const std::string& identifier, std::string_view version, std::string_view time,
                        std::string_view fields) {
  auto who = json::parse(identifier);
  return compose_entry(
      {text_in(who, "manager"), text_in(who, "operation") == "Apply", version, text_in(who, "subresource"), time},
      fields);
}

} // namespace

std::string identifier(std::string_view manager, bool applies, std::string_view version, std::string_view subresource) {
  json::object out{{"manager", manager}, {"operation", applies ? "Apply" : "Update"}};
  if (!applies) out["apiVersion"] = version;
  if (!subresource.empty()) out["subresource"] = subresource;
  return json::serialize(out);
}

std::string identifier(const json::object& entry) {
  return identifier(api::string_at(entry, {"manager"}), api::string_at(entry, {"operation"}) == "Apply",
                    api::string_at(entry, {"apiVersion"}), api::string_at(entry, {"subresource"}));
}

std::optional<register_of_owners> read_entries(const json::array& entries) {
  constexpr std::size_t versions_max = 32; // Every write compares the whole object once for each version.
  std::set<std::string_view> versions;
  register_of_owners out;
  for (auto& each : entries) {
    auto* entry = each.if_object();
    if (!entry) return std::nullopt;
    auto operation = api::string_at(*entry, {"operation"}), version = api::string_at(*entry, {"apiVersion"});
    const bool applies = operation == "Apply";
    if ((!applies && operation != "Update") || version.empty() || text_in(each, "fieldsType") != "FieldsV1")
      return std::nullopt;
    versions.insert(version);
    if (versions.size() > versions_max) return std::nullopt;
    auto* fields = entry->if_contains("fieldsV1");
    auto* text = fields ? fields->if_string() : nullptr;
    auto set = !fields ? field_set{} : text ? from_text(*text) : from_text(json::serialize(*fields));
    if (!set) return std::nullopt;
    auto name = identifier(*entry);
    out.managers[name] = {std::move(*set), std::string(version), applies};
    if (auto time = text_in(each, "time"); !time.empty()) out.times[name] = time;
  }
  return out;
}

json::array write_entries(const register_of_owners& all) {
  json::array out;
  for (auto& [name, have] : all.managers) {
    auto time = all.times.find(name);
    out.push_back(make_entry(name, have.version, time == all.times.end() ? std::string_view() : time->second,
                             to_text(have.fields)));
  }
  sort_entries(out);
  return out;
}

json::object compose_entry(const entry_head& head, std::string_view fields) {
  json::object out;
  out.reserve(7);
  out.emplace("manager", head.manager);
  out.emplace("operation", head.applies ? "Apply" : "Update");
  out.emplace("apiVersion", head.version);
  if (!head.time.empty()) out.emplace("time", head.time);
  out.emplace("fieldsType", "FieldsV1");
  out.emplace("fieldsV1", fields);
  if (!head.subresource.empty()) out.emplace("subresource", head.subresource);
  return out;
}

void sort_entries(json::array& entries) {
  auto key = [](const json::value& entry) {
    return std::tuple(text_in(entry, "operation"), text_in(entry, "time"), text_in(entry, "manager"),
                      text_in(entry, "apiVersion"), text_in(entry, "subresource"));
  };
  auto before = [&](const json::value& a, const json::value& b) { return key(a) < key(b); };
  if (!std::is_sorted(entries.begin(), entries.end(), before)) std::stable_sort(entries.begin(), entries.end(), before);
}

json::string& fields_text_of(json::object& entry) {
  auto& fields = entry["fieldsV1"];
  if (!fields.is_string()) {
    auto text = fields.is_null() ? std::string("{}") : json::serialize(fields);
    fields = text;
  }
  return fields.get_string();
}

void limit_entries(json::array& entries) {
  constexpr std::ptrdiff_t updates_max = 10;
  auto count = std::count_if(entries.begin(), entries.end(), is_update);
  if (count <= updates_max) return;
  std::vector<json::object> all, updates;
  for (auto& entry : entries)
    (is_update(entry) ? updates : all).push_back(std::move(entry.get_object()));
  std::stable_sort(updates.begin(), updates.end(), [](auto& a, auto& b) {
    auto key = [](const json::object& entry) {
      return std::tuple(api::string_at(entry, {"manager"}) != joined_manager, api::string_at(entry, {"time"}),
                        identifier(entry));
    };
    return key(a) < key(b);
  });
  // The first one of a version takes in the later ones.
  std::map<std::string, std::size_t> first;
  std::map<std::size_t, std::vector<field_set>> taken_in;
  for (std::size_t i = 0; i < updates.size(); ++i) {
    std::string version(api::string_at(updates[i], {"apiVersion"}));
    auto [bucket, fresh] = first.try_emplace(version, all.size());
    if (fresh || count <= updates_max) {
      all.push_back(std::move(updates[i]));
      continue;
    }
    auto& into = all[bucket->second];
    auto& sets = taken_in[bucket->second];
    if (sets.empty()) sets.push_back(from_text(fields_text_of(into)).value_or(field_set{}));
    sets.push_back(from_text(fields_text_of(updates[i])).value_or(field_set{}));
    into = compose_entry({joined_manager, false, version, {}, api::string_at(updates[i], {"time"})}, {});
    --count;
  }
  for (auto& [position, sets] : taken_in)
    all[position]["fieldsV1"] = to_text(joined(sets));
  entries.clear();
  for (auto& entry : all)
    entries.push_back(std::move(entry));
}

} // namespace troupe::policies::managed_fields
