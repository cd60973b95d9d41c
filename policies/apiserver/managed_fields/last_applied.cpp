#include "policies/apiserver/managed_fields/last_applied.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/managed_fields/check.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

constexpr std::string_view annotation = "kubectl.kubernetes.io/last-applied-configuration";
constexpr std::size_t annotations_bytes_max = 256 << 10;

/// With the members of all objects in order, as Go writes maps.
json::value sorted(const json::value& value) {
  if (auto* items = value.if_array()) {
    json::array out;
    for (auto& item : *items)
      out.push_back(sorted(item));
    return out;
  }
  auto* members = value.if_object();
  if (!members) return value;
  std::vector<const json::key_value_pair*> all;
  for (auto& member : *members)
    all.push_back(&member);
  std::sort(all.begin(), all.end(), [](auto* a, auto* b) { return a->key() < b->key(); });
  json::object out;
  out.reserve(all.size());
  for (auto* member : all)
    out.emplace(member->key(), sorted(member->value()));
  return out;
}

} // namespace

conflicts without_last_applied(const conflicts& found, const versioned& live, const shape& type) {
  auto text = api::string_at(live.body, {"metadata", "annotations", annotation});
  auto last = text.empty() ? json::value() : api::parse_stored(text);
  if (api::string_at(last, {"apiVersion"}) != live.version || !complaints_about(last, type).empty()) return found;
  auto since = compare(last, live.body, type);
  auto still = without(without(fields_of(last, type), since.changed), since.removed);
  conflicts out;
  for (auto& [manager, fields] : found)
    if (auto left = without(fields, still); !left.empty()) out.emplace(manager, std::move(left));
  return out;
}

void renew_last_applied(json::object& body, const json::object& config) {
  auto* old = api::object_at(body, {"metadata", "annotations"});
  if (!old || api::string_at(*old, {annotation}).empty()) return;
  auto plain = config;
  api::erase_at(plain, {"metadata", "annotations", annotation});
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations[annotation] = json::serialize(sorted(plain)) + "\n";
  std::size_t size = 0;
  for (auto& member : annotations)
    size += member.key().size() + (member.value().is_string() ? member.value().get_string().size() : 0);
  if (size > annotations_bytes_max) annotations.erase(annotation);
}

} // namespace troupe::policies::managed_fields
