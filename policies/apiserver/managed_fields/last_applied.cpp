#include "policies/apiserver/managed_fields/last_applied.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/managed_fields/check.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

constexpr std::string_view annotation = "kubectl.kubernetes.io/last-applied-configuration";
constexpr std::size_t annotations_bytes_max = 256 << 10;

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
  annotations[annotation] = json::serialize(api::sorted_by_key(plain)) + "\n";
  std::size_t size = 0;
  for (auto& member : annotations)
    size += member.key().size() + (member.value().is_string() ? member.value().get_string().size() : 0);
  if (size > annotations_bytes_max) annotations.erase(annotation);
}

} // namespace troupe::policies::managed_fields
