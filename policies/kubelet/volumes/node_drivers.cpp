#include "policies/kubelet/volumes/node_drivers.hpp"
#include "policies/api/editors/storage_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::volumes {

namespace {

namespace json = api::json;

constexpr std::string_view ids_annotation = "csi.volume.kubernetes.io/nodeid";

/// Documents of parsed objects lie in memory that copies would keep alive.
json::object own_copy(const json::object& document) { return {document, json::storage_ptr()}; }

json::object node_ids(corev1::node node) { return api::parse_or_empty(node.annotations()[ids_annotation]); }

} // namespace

json::object with_driver(const api::object* known, const api::object& node, const node_driver& driver) {
  json::object body;
  if (known) {
    body = own_copy(known->body());
  } else {
    json::object owner{{"apiVersion", "v1"}, {"kind", "Node"}, {"name", node.name()}, {"uid", node.uid()}};
    body = {{"apiVersion", "storage.k8s.io/v1"},
            {"kind", "CSINode"},
            {"metadata", {{"name", node.name()}, {"ownerReferences", json::array{std::move(owner)}}}}};
  }
  json::array keys;
  for (auto& [key, value] : driver.topology)
    keys.emplace_back(key);
  json::object entry{{"name", driver.name}, {"nodeID", driver.node_id}, {"topologyKeys", std::move(keys)}};
  if (driver.volumes_max > 0)
    storagev1::csi_node_driver_editor(entry).allocatable().set_count(
        std::min<std::int64_t>(driver.volumes_max, INT32_MAX));
  json::array drivers = storagev1::csi_node(body).spec().drivers().document();
  auto place =
      std::ranges::find_if(drivers, [&](storagev1::csi_node_driver each) { return each.name() == driver.name; });
  if (place == drivers.end())
    drivers.emplace_back(std::move(entry));
  else
    *place = std::move(entry);
  storagev1::csi_node_editor(body).spec().set_drivers(drivers);
  return body;
}

json::object without_driver(const api::object& known, std::string_view name) {
  auto body = own_copy(known.body());
  json::array kept;
  for (auto driver : storagev1::csi_node(known).spec().drivers())
    if (driver.name() != name) kept.push_back(driver.document());
  storagev1::csi_node_editor(body).spec().set_drivers(kept);
  return body;
}

json::object node_changes(const api::object& node, const node_driver& driver) {
  json::object metadata;
  const metav1::object_meta_editor edit(metadata);
  auto ids = node_ids(node);
  if (api::string_at(ids, {driver.name}) != driver.node_id) {
    ids[driver.name] = driver.node_id;
    edit.set_in_annotations(ids_annotation, json::serialize(ids));
  }
  for (auto& [key, value] : driver.topology)
    if (corev1::node(node).labels()[key] != value) edit.set_in_labels(key, value);
  return metadata.empty() ? json::object() : json::object{{"metadata", std::move(metadata)}};
}

std::optional<std::chrono::seconds> limit_update_period(const api::object* csi_driver) {
  constexpr std::chrono::seconds longest = std::chrono::years(1); // Time points must not overflow.
  if (!csi_driver) return {};
  const auto seconds = storagev1::csi_driver(*csi_driver).spec().node_allocatable_update_period_seconds();
  return seconds ? std::optional(std::min(std::chrono::seconds(*seconds), longest)) : std::nullopt;
}

error_or<> check_driver_registration(const api::object& node, const node_driver& driver) {
  if (driver.node_id.empty()) return failure(fmt::format("driver {} reports an empty node ID", driver.name));
  for (const auto& [key, value] : driver.topology)
    if (const auto label = corev1::node(node).labels().find(key); label && *label != value)
      return failure(
          fmt::format("driver {} reports the topology {}={}, but the node's label is {}; correct or remove it",
                      driver.name, key, value, *label));
  return {};
}

json::object node_changes_without(const api::object& node, std::string_view name) {
  auto ids = node_ids(node);
  json::object patch;
  if (ids.erase(name) > 0)
    api::set_at(patch, {"metadata", "annotations", ids_annotation},
                ids.empty() ? json::value() : json::value(json::serialize(ids)));
  return patch;
}

bool has_outdated_entry(const api::object& known, const node_driver& driver) {
  return std::ranges::any_of(storagev1::csi_node(known).spec().drivers(), [&](storagev1::csi_node_driver entry) {
    const auto is_key = [](std::string_view key, const auto& segment) { return key == segment.first; };
    return entry.name() == driver.name &&
           (entry.node_id() != driver.node_id || !std::ranges::equal(entry.topology_keys(), driver.topology, is_key));
  });
}

bool is_final_error(error_code code) {
  return code != error_code::canceled && code != error_code::timed_out && code != error_code::unavailable;
}

} // namespace troupe::policies::volumes
