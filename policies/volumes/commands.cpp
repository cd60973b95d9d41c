#include "policies/volumes/commands.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

namespace {

std::string request_text(const api::json::object& document, std::string_view key) {
  return std::string(api::string_at(document, {key}));
}

api::object_key requested_scope(const api::json::object& document) {
  return {request_text(document, "namespace"), request_text(document, "name")};
}

api::json::object result_row(const backup_item& item) {
  auto row = backup_row(item.backup);
  if (item.backup.claim.name.empty())
    row["location"] = item.location + item.backup.id;
  else
    row["repository"] = item.location + repository_folder(item.backup);
  if (item.added_bytes) row["addedBytes"] = *item.added_bytes;
  if (item.passed_drill) row["restored"] = *item.passed_drill;
  if (item.keys) row["keys"] = *item.keys;
  return row;
}

api::json::object result_row(const restored_item& item) {
  api::json::object row{{"namespace", item.claim.ns}, {"reused", true}};
  if (item.source) row = result_row(*item.source);
  row["name"] = item.claim.name;
  row["node"] = item.node;
  return row;
}

api::json::object result_row(const volume_item& item) {
  api::json::object row{{"namespace", item.claim.ns},     {"name", item.claim.name},
                        {"volume", item.volume},          {"node", item.node},
                        {"capacityBytes", item.capacity}, {"scheduled", item.is_scheduled}};
  row["status"] = item.size.is_missing() ? "Missing" : "Available";
  if (item.size.is_unknown()) {
    row["status"] = "Unknown";
    row["message"] = item.size.error;
  }
  if (item.is_moving) row["status"] = "Moving";
  if (item.size.bytes) row["bytes"] = *item.size.bytes;
  if (item.last_backup) row["lastBackup"] = api::format_time(*item.last_backup);
  return row;
}

api::json::object result_row(const protection_item& item) {
  auto row = protection_row(item.facts, item.now);
  row["kind"] = item.claim.name.empty() ? "Cluster" : "Volume";
  if (!item.claim.name.empty()) {
    row["namespace"] = item.claim.ns;
    row["name"] = item.claim.name;
  }
  if (item.node) row["node"] = *item.node;
  return row;
}

api::json::object result_row(const destination_item& item) { return api::json::object{{"location", item.location}}; }

api::json::object result_row(const directory_item& item) {
  api::json::object row{{"volume", item.volume}, {"node", item.node}, {"missing", item.size.is_missing()}};
  if (item.claim) row["claim"] = item.claim->ns + "/" + item.claim->name;
  if (item.size.is_unknown()) row["error"] = item.size.error;
  return row;
}

api::json::object result_row(const move_item& item) {
  api::json::object row{{"namespace", item.claim.ns},
                        {"claim", item.claim.name},
                        {"volume", item.volume},
                        {"from", item.from},
                        {"to", item.to}};
  if (!item.moved) row["error"] = item.moved.error().message();
  return row;
}

template <class... Items> api::json::object result_row(const std::variant<Items...>& item) {
  return std::visit([](const auto& each) { return result_row(each); }, item);
}

template <class Item> api::json::object result_with_items(const std::vector<Item>& items) {
  api::json::object result;
  auto& rows = api::ensure_array(result, "items");
  for (const auto& each : items)
    rows.push_back(result_row(each));
  return result;
}

} // namespace

void decode(const api::json::object&, empty_request&) {}

void decode(const api::json::object& document, list_request& request) {
  request = {requested_scope(document), api::bool_at(document, {"backups"})};
}

void decode(const api::json::object& document, backup_request& request) {
  request = {requested_scope(document), api::bool_at(document, {"onlyDue"})};
}

void decode(const api::json::object& document, verify_request& request) {
  request = {requested_scope(document), api::bool_at(document, {"restore"})};
}

void decode(const api::json::object& document, restore_request& request) {
  request = {.scope = requested_scope(document),
             .node = request_text(document, "node"),
             .backup = request_text(document, "backup"),
             .target_claim = request_text(document, "to"),
             .overwrites = api::bool_at(document, {"overwrite"})};
}

void decode(const api::json::object& document, retire_request& request) {
  request = {request_text(document, "lineage"), api::bool_at(document, {"force"})};
}

void decode(const api::json::object& document, move_request& request) {
  const auto seconds = std::clamp<std::int64_t>(api::int_at(document, {"timeoutSeconds"}, 300), 1, 86'400);
  request = {.claim = {request_text(document, "namespace"), request_text(document, "claim")},
             .from = request_text(document, "from"),
             .to = request_text(document, "to"),
             .force = api::bool_at(document, {"force"}),
             .evicts = !api::bool_at(document, {"disableEviction"}),
             .timeout = std::chrono::seconds(seconds)};
}

std::vector<backup_item> command_report::backups() const {
  std::vector<backup_item> found;
  for (const auto& each : items)
    if (const auto* item = std::get_if<backup_item>(&each)) found.push_back(*item);
  return found;
}

api::json::object encode_result(const command_report& report) {
  auto result = result_with_items(report.items);
  result["errors"] = api::json::array(report.errors.begin(), report.errors.end());
  result["warnings"] = api::json::array(report.warnings.begin(), report.warnings.end());
  if (report.lineage) result["lineage"] = *report.lineage;
  if (report.node) result["node"] = *report.node;
  if (report.destination) result["destination"] = *report.destination;
  return result;
}

api::json::object encode_result(const std::vector<directory_item>& items) { return result_with_items(items); }

api::json::object encode_result(const std::vector<move_item>& items) { return result_with_items(items); }

} // namespace troupe::policies::cluster
