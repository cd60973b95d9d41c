#include "policies/framework/node_record.hpp"
#include "policies/api/json_fields.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::cluster {

namespace {

namespace json = api::json;

constexpr std::int64_t format_version = 1, port_max = 65535;

constexpr auto node_record_fields = [](auto& node, auto field) {
  field.write_only("version", format_version);
  field("id", node.id);
  field("name", node.name);
  field("controlPlane", node.control_plane);
  field("worker", node.worker);
  field("address", node.address);
  field("linkPort", node.link_port);
  field("apiPort", node.api_port);
  field("podCIDR", node.pod_cidr);
  field("program", node.version);
  field("joined", node.joined);
  field("removed", node.removed);
  field("encryption", node.encryption);
  field("etcdURL", node.etcd_url);
  field.omit_empty("leaving", node.leaving);
  field.omit_empty("settings", node.settings_stamp);
  field.omit_empty("addressHint", node.address_hint);
  field.omit_empty("lineage", node.lineage);
};

constexpr auto key_status_fields = [](auto& keys, auto field) {
  field("running", keys.running.number);
  field("runningStep", keys.running.step);
  field("wanted", keys.wanted.number);
  field("wantedStep", keys.wanted.step);
  field("creates", keys.creates);
  field("reloads", keys.reloads);
  field("deferred", keys.deferred);
  field("revoked", keys.revoked);
};

json::object document_of(const node_record& r) {
  auto out = api::encode_fields(r, node_record_fields);
  if (r.placed) {
    out["components"] = to_text(r.placed->components);
    out["disabled"] = to_text(r.placed->disabled);
    out["generation"] = r.placed->generation;
  }
  if (r.keys) out["keys"] = api::encode_fields(*r.keys, key_status_fields);
  return out;
}

error_or<node_record> read(const json::value& value) {
  auto bad = [](std::string_view what) { return failure(fmt::format("node record: {}", what)); };
  auto* o = value.if_object();
  if (!o) return bad("not an object");
  auto version = api::int_at(*o, {"version"}, -1);
  if (version != format_version) return bad(fmt::format("format {} is not supported by this version", version));
  if (api::int_at(*o, {"id"}) <= 0) return bad("no id");
  auto text = [&](std::string_view key) { return std::string(api::string_at(*o, {key})); };
  auto link = api::int_at(*o, {"linkPort"}), port = api::int_at(*o, {"apiPort"});
  if (link < 0 || link > port_max || port < 0 || port > port_max) return bad("a port is out of range");
  auto r = api::decode_fields<node_record>(*o, node_record_fields);
  if (r.name.empty()) return bad("no name");
  if (o->contains("components"))
    r.placed = placement{known_components(text("components")), known_components(text("disabled")),
                         static_cast<std::uint64_t>(api::int_at(*o, {"generation"}))};
  if (const auto* keys = api::object_at(*o, {"keys"}))
    r.keys = api::decode_fields<key_status>(*keys, key_status_fields);
  return r;
}

error_or<json::value> parse(std::string_view text) {
  boost::system::error_code error;
  auto value = json::parse(text, error, {}, {.max_depth = 4});
  if (error) return failure("node record: invalid JSON: " + error.message());
  return value;
}

} // namespace

std::vector<std::string> node_record::candidate_addresses() const {
  if (address_hint.empty() || address_hint == address) return {address};
  return {address_hint, address};
}

void node_record::place(component_set assigned) {
  placed = placed ? placement{assigned, placed->disabled, placed->generation + 1} : placement{assigned};
  control_plane = assigned.has_any(trusted_components);
  worker = assigned.has(component::kubelet);
  if (!assigned.has(component::apiserver)) api_port = 0;
}

std::int64_t cluster_lineage(const std::vector<node_record>& nodes) {
  std::int64_t newest = 0;
  for (const auto& node : nodes)
    newest = std::max(newest, node.lineage);
  return newest;
}

component_set disabled_in(const std::vector<node_record>& nodes) {
  component_set out;
  for (const auto& node : nodes)
    if (node.control_plane && !node.removed && node.placed) out = out | node.placed->disabled;
  return out;
}

component lease_owner(component elected, const std::vector<node_record>& nodes) {
  const bool follows = elected == component::cloud_controller && std::ranges::all_of(nodes, [](const auto& node) {
                         return node.has(component::cloud_controller) == node.has(component::controller_manager);
                       });
  return follows ? component::controller_manager : elected;
}

std::vector<node_record> with_newest_placements(std::vector<node_record> received,
                                                const std::vector<node_record>& known) {
  std::map<std::uint64_t, const node_record*> placed;
  for (const auto& node : known)
    if (node.placed) placed.emplace(node.id, &node);
  for (auto& node : received) {
    const auto found = placed.find(node.id);
    if (found == placed.end()) continue;
    const auto& before = *found->second;
    if (!before.placed || (node.placed && node.placed->generation >= before.placed->generation)) continue;
    node.placed = before.placed;
    node.control_plane = before.control_plane;
    node.worker = before.worker;
  }
  return received;
}

std::vector<node_record> with_address_hints(std::vector<node_record> received, const std::vector<node_record>& known) {
  const auto lineage = cluster_lineage(received);
  for (const auto& before : known) {
    const bool has_followed = lineage != 0 && before.lineage == lineage;
    if (before.address_hint.empty() && !has_followed) continue;
    const auto node = std::ranges::find(received, before.id, &node_record::id);
    if (node == received.end()) continue;
    if (has_followed) node->lineage = lineage;
    if (before.address_hint.empty() || node->address == before.address_hint) continue;
    const bool moved_elsewhere = before.address != before.address_hint && node->address != before.address;
    if (!moved_elsewhere) node->address_hint = before.address_hint;
  }
  return received;
}

std::string node_record_key(std::uint64_t id) { return fmt::format("{}{:020}", node_records_prefix, id); }

std::string encode(const node_record& record) { return json::serialize(document_of(record)); }

error_or<node_record> decode_node_record(std::string_view text) {
  auto value = parse(text);
  if (!value) return tl::make_unexpected(value.error());
  return read(*value);
}

std::string encode(const std::vector<node_record>& nodes) {
  json::array all;
  for (auto& r : nodes)
    all.push_back(document_of(r));
  return json::serialize(all);
}

error_or<std::vector<node_record>> decode_nodes(std::string_view text) {
  auto value = parse(text);
  if (!value) return tl::make_unexpected(value.error());
  auto* all = value->if_array();
  if (!all) return failure("nodes: not an array");
  std::vector<node_record> out;
  for (auto& item : *all) {
    auto r = read(item);
    if (!r) return tl::make_unexpected(r.error());
    out.push_back(std::move(*r));
  }
  return out;
}

} // namespace troupe::policies::cluster
