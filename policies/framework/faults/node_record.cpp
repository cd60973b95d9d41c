#include "policies/framework/faults/node_record.hpp"
#include <algorithm>

namespace troupe::policies::faults {

namespace {

constexpr std::string_view annotation_prefix = "chaos.troupe.dev/fault-";

std::string annotation_of(const node_record& record) { return std::string(annotation_prefix) + record.id; }

api::json::object& annotations_of(api::json::object& node) {
  return api::ensure_object(node, {"metadata", "annotations"});
}

bool has_cordon(const std::vector<node_record>& records) {
  return std::ranges::any_of(records, &node_record::uncordon);
}

} // namespace

std::vector<node_record> records_of(const api::json::object& node) {
  std::vector<node_record> out;
  const auto* annotations = api::object_at(node, {"metadata", "annotations"});
  if (!annotations) return out;
  for (const auto& each : *annotations) {
    const std::string_view key = each.key();
    if (!key.starts_with(annotation_prefix)) continue;
    const auto value = api::parse_or_empty(api::string_at(*annotations, {key}));
    out.push_back({.id = std::string(key.substr(annotation_prefix.size())),
                   .fault = std::string(api::string_at(value, {"fault"})),
                   .until = api::parse_time(api::string_at(value, {"until"})).value_or(api::time_point()),
                   .uncordon = api::string_at(value, {"undo"}) == "uncordon"});
  }
  return out;
}

void add_record(api::json::object& node, node_record record) {
  if (api::bool_at(node, {"spec", "unschedulable"}) && !has_cordon(records_of(node))) record.uncordon = false;
  api::json::object value{{"fault", record.fault}, {"until", api::format_time(record.until)}};
  if (record.uncordon) {
    value["undo"] = "uncordon";
    api::ensure_object(node, {"spec"})["unschedulable"] = true;
  }
  annotations_of(node)[annotation_of(record)] = api::json::serialize(value);
}

std::vector<node_record> end_records(api::json::object& node, const std::function<bool(const node_record&)>& ends) {
  auto ended = records_of(node);
  std::erase_if(ended, std::not_fn(ends));
  for (const auto& each : ended)
    annotations_of(node).erase(annotation_of(each));
  if (has_cordon(ended) && !has_cordon(records_of(node))) api::ensure_object(node, {"spec"}).erase("unschedulable");
  return ended;
}

} // namespace troupe::policies::faults
