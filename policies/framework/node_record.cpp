#include "policies/framework/node_record.hpp"
#include "policies/api/json.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::cluster {

namespace {

namespace json = api::json;

constexpr std::int64_t format_version = 1, port_max = 65535;

json::object document_of(const node_record& r) {
  json::object out{{"version", format_version},
          {"id", r.id},
          {"name", r.name},
          {"controlPlane", r.control_plane},
          {"worker", r.worker},
          {"address", r.address},
          {"linkPort", r.link_port},
          {"apiPort", r.api_port},
          {"podCIDR", r.pod_cidr},
          {"program", r.version},
          {"joined", r.joined},
          {"removed", r.removed},
          {"encryption", r.encryption},
          {"etcdURL", r.etcd_url}};
  if (r.leaving != 0) out["leaving"] = r.leaving;
  if (r.settings_stamp != 0) out["settings"] = r.settings_stamp;
  if (!r.address_hint.empty()) out["addressHint"] = r.address_hint;
  if (r.placed) {
    out["components"] = to_text(r.placed->components);
    out["disabled"] = to_text(r.placed->disabled);
    out["generation"] = r.placed->generation;
  }
  if (const auto& keys = r.keys)
    out["keys"] = {{"running", keys->running.number}, {"runningStep", keys->running.step},
                   {"wanted", keys->wanted.number},   {"wantedStep", keys->wanted.step},
                   {"creates", keys->creates},        {"reloads", keys->reloads},
                   {"deferred", keys->deferred},      {"revoked", keys->revoked}};
  return out;
}

error_or<node_record> read(const json::value& value) {
  auto bad = [](std::string_view what) { return failure(fmt::format("node record: {}", what)); };
  auto* o = value.if_object();
  if (!o) return bad("not an object");
  auto version = api::int_at(*o, {"version"}, -1);
  if (version != format_version) return bad(fmt::format("format {} is not supported by this version", version));
  node_record r;
  auto id = api::int_at(*o, {"id"});
  if (id <= 0) return bad("no id");
  r.id = static_cast<std::uint64_t>(id);
  auto text = [&](std::string_view key) { return std::string(api::string_at(*o, {key})); };
  auto link = api::int_at(*o, {"linkPort"}), port = api::int_at(*o, {"apiPort"});
  if (link < 0 || link > port_max || port < 0 || port > port_max) return bad("a port is out of range");
  r.name = text("name");
  if (r.name.empty()) return bad("no name");
  r.control_plane = api::bool_at(*o, {"controlPlane"});
  r.worker = api::bool_at(*o, {"worker"});
  r.address = text("address");
  r.address_hint = text("addressHint");
  r.link_port = static_cast<std::uint16_t>(link);
  r.api_port = static_cast<std::uint16_t>(port);
  r.pod_cidr = text("podCIDR");
  r.version = text("program");
  r.joined = api::int_at(*o, {"joined"});
  r.removed = api::bool_at(*o, {"removed"});
  r.encryption = api::bool_at(*o, {"encryption"});
  r.etcd_url = text("etcdURL");
  r.leaving = api::int_at(*o, {"leaving"});
  r.settings_stamp = api::int_at(*o, {"settings"});
  if (o->contains("components"))
    r.placed = placement{known_components(text("components")), known_components(text("disabled")),
                         static_cast<std::uint64_t>(api::int_at(*o, {"generation"}))};
  if (const auto* keys = api::object_at(*o, {"keys"}))
    r.keys = {{api::int_at(*keys, {"running"}), std::string(api::string_at(*keys, {"runningStep"}))},
              {api::int_at(*keys, {"wanted"}), std::string(api::string_at(*keys, {"wantedStep"}))},
              api::bool_at(*keys, {"creates"}),
              api::bool_at(*keys, {"reloads"}),
              api::bool_at(*keys, {"deferred"}),
              api::bool_at(*keys, {"revoked"})};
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
  for (const auto& before : known) {
    if (before.address_hint.empty()) continue;
    const auto node = std::ranges::find(received, before.id, &node_record::id);
    if (node == received.end() || node->address == before.address_hint) continue;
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
