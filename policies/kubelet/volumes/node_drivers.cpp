#include "policies/kubelet/volumes/node_drivers.hpp"
#include <algorithm>

namespace troupe::policies::volumes {

namespace {

namespace json = api::json;

constexpr std::string_view ids_annotation = "csi.volume.kubernetes.io/nodeid";

/// Documents of parsed objects lie in memory that copies would keep alive.
json::object own_copy(const json::object& document) { return {document, json::storage_ptr()}; }

json::array& drivers_in(json::object& body) {
  auto& list = api::ensure_object(body, {"spec"})["drivers"];
  if (!list.is_array()) list = json::array();
  return list.get_array();
}

void erase(json::array& drivers, std::string_view name) {
  for (auto at = drivers.begin(); at != drivers.end();)
    at = api::string_at(*at, {"name"}) == name ? drivers.erase(at) : at + 1;
}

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
  if (driver.volumes_max > 0) entry["allocatable"] = json::object{{"count", driver.volumes_max}};
  auto& drivers = drivers_in(body);
  auto place = std::ranges::find_if(drivers, [&](auto& d) { return api::string_at(d, {"name"}) == driver.name; });
  if (place == drivers.end())
    drivers.emplace_back(std::move(entry));
  else
    *place = std::move(entry);
  return body;
}

json::object without_driver(const api::object& known, std::string_view name) {
  auto body = own_copy(known.body());
  erase(drivers_in(body), name);
  return body;
}

json::object node_changes(const api::object& node, const node_driver& driver) {
  json::object metadata, labels;
  boost::system::error_code broken;
  auto parsed = json::parse(api::string_at(node.annotations(), {ids_annotation}, "{}"), broken);
  auto ids = !broken && parsed.is_object() ? parsed.get_object() : json::object();
  if (api::string_at(ids, {driver.name}) != driver.node_id) {
    ids[driver.name] = driver.node_id;
    metadata["annotations"] = json::object{{ids_annotation, json::serialize(ids)}};
  }
  for (auto& [key, value] : driver.topology)
    if (api::string_at(node.labels(), {key}) != value) labels[key] = value;
  if (!labels.empty()) metadata["labels"] = std::move(labels);
  return metadata.empty() ? json::object() : json::object{{"metadata", std::move(metadata)}};
}

} // namespace troupe::policies::volumes
