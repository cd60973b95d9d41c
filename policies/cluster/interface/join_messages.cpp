#include "policies/cluster/interface/join_messages.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <fmt/format.h>

// These paths are under `/troupe/v1/` on the API port. In the bodies, `authority` is the CA certificate, `program` is
// the Troupe version and `roster` is the list of nodes. Errors are `meta/v1` Status objects.
//
// `GET ca` (caller: anyone)
//
//   Response  `authority` (PEM), `clock` (Unix seconds), `program`, `placement` (true)
//
// `POST join` (caller: token holder)
//
//   Body      `protocol`, `token{id,secret}`, `clock`, `program`, `name`, `roles`, `placement`, `address`, `linkPort`,
//             `apiPort`, `request`, `wireguard`, `vxlan`, `ipv6`
//   Response  `protocol`, `node`, `cluster{id,clusterCIDR,serviceCIDR,dnsAddress,domain,network}`, `certificate`,
//             `authority`, `roster`. API server hosts also get `authorityKey` and `serviceAccountKey`.
//
// `POST renew` (caller: node certificate holder)
//
//   Body      `protocol`, `program`, `address`, `linkPort`, `apiPort`, `placement`, optional `request` and `keys`
//   Response  `protocol`, `node`, `cluster`, `authority`, `roster`, and `certificate` if requested. An API server host
//             that sets `keys` also gets both keys.
//
// `POST catch-up` (caller: holder of a worker's key)
//
//   Body      As for `renew`, with `request`
//   Response  As for `renew`, without keys and other nodes. 409 if the node is not behind, and 410 if it is revoked.
//
// A `renew` request also has `podCIDR` and `process`. If `process` is not empty, the request fails with 400 while
// another process of that node responds over its link. A worker that has no record and an ID that a restore has skipped
// is readmitted with its `podCIDR`.
//
// In `join` and `renew`, `placement` is an object with `components`, `disabled` and `generation`. Its presence shows
// that the node supports placement. A renewal never changes the assigned components. If the components are not exactly
// those of roles, `roles` is empty in `join` and `POST tokens`, so that an older release rejects the request.
//
// A node renews its certificate and requests the keys whenever they do not fit its record. It does so before it
// restarts for the new placement. While no API server responds, it keeps its previous components.
//
// A joining node replaces each file atomically, in this order:
//
// 1. `pki/node.key`, before it sends the request
// 2. `initializing`, `pki/ca.crt`, `pki/node.crt` and `roster.json`; on API server hosts also `pki/ca.key` and
//    `pki/sa.key`
// 3. `cluster.json`
//
// The node deletes `initializing` after it has created its store, and before it votes. If `cluster.json` is missing
// after a crash, the node joins again with the same key. A renewed key and certificate are first written together to
// `pki/node.next`, so that an interrupted renewal can be completed.

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

json::value parsed(const std::string& text) { return json::parse(text); }

error_or<json::object> read(std::string_view text, std::string_view what) {
  boost::system::error_code error;
  auto value = json::parse(text, error, {}, {.max_depth = 8});
  if (error || !value.is_object()) return failure(fmt::format("{} is not a JSON object", what));
  return std::move(value.get_object());
}

std::string text_of(const json::object& o, std::string_view name) { return std::string(api::string_at(o, {name})); }

void write_placement(json::object& request, const std::optional<cluster::placement>& placed) {
  if (!placed) return;
  request["placement"] = json::object{{"components", component_names(placed->components)},
                                      {"disabled", component_names(placed->disabled)},
                                      {"generation", placed->generation}};
}

std::optional<cluster::placement> read_placement(const json::object& request) {
  constexpr std::int64_t generation_max = std::int64_t{1} << 40; // A node must not make the counter overflow.
  const auto* placed = api::object_at(request, {"placement"});
  if (!placed) return std::nullopt;
  const auto generation = std::clamp<std::int64_t>(api::int_at(*placed, {"generation"}), 0, generation_max);
  return cluster::placement{components_at(*placed, "components") & cluster::placeable_components,
                            components_at(*placed, "disabled") & cluster::replaceable_components,
                            static_cast<std::uint64_t>(generation)};
}

constexpr auto key_version_fields = [](auto& version, auto field) {
  field("number", version.number);
  field("step", version.step);
};

constexpr auto cluster_settings_fields = [](auto& settings, auto field) {
  field("id", settings.id);
  field("clusterCIDR", settings.cluster_cidr);
  field("serviceCIDR", settings.service_cidr);
  field("dnsAddress", settings.dns_address);
  field("domain", settings.domain);
};

constexpr auto join_token_fields = [](auto& request, auto field) {
  field("id", request.token_id);
  field("secret", request.secret);
};

constexpr auto join_request_fields = [](auto& request, auto field) {
  field("protocol", request.protocol);
  field.nested("token", request, join_token_fields);
  field("clock", request.clock);
  field("program", request.program);
  field("name", request.name);
  field.write_only("roles", exact_roles(request.components()));
  field("address", request.address);
  field("linkPort", request.link_port);
  field("apiPort", request.api_port);
  field("request", request.signing_request);
  field("encryption", request.encryption);
  field("keyRotation", request.key_rotation);
  field("reloadsKeys", request.reloads_keys);
  field("wireguard", request.wireguard);
  field("vxlan", request.vxlan);
  field("ipv6", request.ipv6);
};

constexpr auto renew_request_fields = [](auto& request, auto field) {
  field("protocol", request.protocol);
  field("program", request.program);
  field("address", request.address);
  field("linkPort", request.link_port);
  field("apiPort", request.api_port);
  field.omit_empty("request", request.signing_request);
  if (request.process) field("process", *request.process);
  field.omit_empty("podCIDR", request.pod_cidr);
  field.omit_empty("keys", request.wants_keys);
  field.omit_empty("keyRotation", request.key_rotation);
  field.omit_empty("reloadsKeys", request.reloads_keys);
};

cluster::key_version key_version_in(const json::object& message) {
  return api::decode_fields<cluster::key_version>(api::object_or_empty(message, {"keyVersion"}), key_version_fields);
}

/// Replies contain node records in the format of the store.
error_or<> read_nodes(const json::object& reply, cluster::node_record& node, std::vector<cluster::node_record>& nodes) {
  auto* own = api::object_at(reply, {"node"});
  if (!own) return failure("the response has no node");
  auto record = cluster::decode_node_record(json::serialize(*own));
  if (!record) return tl::make_unexpected(record.error());
  node = std::move(*record);
  auto* roster = api::array_at(reply, {"roster"});
  if (!roster) return failure("the response has no node list");
  return cluster::decode_nodes(json::serialize(*roster)).map([&](auto all) { nodes = std::move(all); });
}

error_or<json::object> read_reply(std::string_view text) {
  auto o = read(text, "the response");
  if (!o) return o;
  auto version = api::int_at(*o, {"protocol"});
  if (version != protocol_version)
    return failure(fmt::format("the cluster responds in protocol {}, which this version does not support; "
                               "install the cluster's version of troupe on this host",
                               version));
  return o;
}

/// A host's own description is stored, logged and printed for the administrator, so it must be plain.
error_or<> validate_host_description(const json::object& request, std::initializer_list<std::string_view> words) {
  constexpr std::size_t word_bytes_max = 253;
  for (const auto port : {api::int_at(request, {"linkPort"}), api::int_at(request, {"apiPort"})})
    if (port < 0 || port > 65535) return failure("a port is out of range");
  const auto address = api::string_at(request, {"address"});
  if (!address.empty() && !text::parse_strict_ip(address)) return failure("the node's address is not an IP address");
  for (const auto word : words)
    if (word.size() > word_bytes_max || std::ranges::any_of(word, [](char c) { return c < ' ' || c > '~'; }))
      return failure("a field of the request is too long or has characters other than printable ASCII");
  return {};
}

} // namespace

std::string encode(const join_request& r) {
  auto out = api::encode_fields(r, join_request_fields);
  out["expected"] = document(r.expected);
  write_placement(out, r.placed);
  return json::serialize(out);
}

error_or<join_request> decode_join_request(std::string_view text) {
  auto o = read(text, "the join request");
  if (!o) return tl::make_unexpected(o.error());
  auto r = api::decode_fields<join_request>(*o, join_request_fields);
  constexpr std::int64_t clock_min = -(std::int64_t{1} << 60); // The difference from our clock must not overflow.
  r.clock = std::max(r.clock, clock_min);
  if (auto* expected = api::object_at(*o, {"expected"})) r.expected = settings_in(*expected);
  r.placed = read_placement(*o);
  r.worker = false;
  if (auto* roles = api::array_at(*o, {"roles"}))
    for (auto& each : *roles) {
      if (each == "control-plane") r.control_plane = true;
      else if (each == "worker") r.worker = true;
      else return failure("a role must be \"control-plane\" or \"worker\"");
    }
  if (auto valid = validate_host_description(*o, {r.program}); !valid) return failure(valid.error());
  return r;
}

json::object document(const cluster_settings& s) {
  auto out = api::encode_fields(s, cluster_settings_fields);
  if (s.network != "auto") out["network"] = s.network;
  return out;
}

cluster_settings settings_in(const json::object& o) {
  auto settings = api::decode_fields<cluster_settings>(o, cluster_settings_fields);
  if (o.contains("network")) settings.network = text_of(o, "network");
  return settings;
}

std::string encode(const join_reply& r) {
  json::object out{{"protocol", protocol_version},    {"node", parsed(cluster::encode(r.node))},
                   {"cluster", document(r.settings)}, {"certificate", r.certificate},
                   {"authority", r.authority},        {"roster", parsed(cluster::encode(r.nodes))}};
  if (!r.authority_key.empty()) out["authorityKey"] = r.authority_key;
  if (!r.service_account_key.empty()) out["serviceAccountKey"] = r.service_account_key;
  return json::serialize(out);
}

error_or<join_reply> decode_join_reply(std::string_view text) {
  auto o = read_reply(text);
  if (!o) return tl::make_unexpected(o.error());
  join_reply r;
  if (auto found = read_nodes(*o, r.node, r.nodes); !found) return tl::make_unexpected(found.error());
  auto* c = api::object_at(*o, {"cluster"});
  if (!c) return failure("the response has no cluster");
  r.settings = settings_in(*c);
  r.certificate = text_of(*o, "certificate");
  r.authority = text_of(*o, "authority");
  r.authority_key = text_of(*o, "authorityKey");
  r.service_account_key = text_of(*o, "serviceAccountKey");
  if (r.certificate.empty() || r.authority.empty() || r.settings.cluster_cidr.empty() ||
      (r.node.has(component::apiserver) && (r.authority_key.empty() || r.service_account_key.empty())))
    return failure("the response is incomplete");
  return r;
}

std::string encode(const renew_request& r) {
  auto out = api::encode_fields(r, renew_request_fields);
  if (r.running_keys.number != 0) out["keyVersion"] = api::encode_fields(r.running_keys, key_version_fields);
  if (r.oldest_keys != 0) out["oldestKeys"] = r.oldest_keys;
  write_placement(out, r.placed);
  return json::serialize(out);
}

error_or<renew_request> decode_renew_request(std::string_view text) {
  auto o = read(text, "the renewal request");
  if (!o) return tl::make_unexpected(o.error());
  auto r = api::decode_fields<renew_request>(*o, renew_request_fields);
  if (!o->contains("process")) r.process.reset();
  r.placed = read_placement(*o);
  r.running_keys = key_version_in(*o);
  r.oldest_keys = api::int_at(*o, {"oldestKeys"});
  auto valid = validate_host_description(*o, {r.program, r.pod_cidr, r.process.value_or(""), r.running_keys.step});
  if (!valid) return failure(valid.error());
  return r;
}

std::string encode(const renew_reply& r) {
  json::object out{{"protocol", protocol_version},
                   {"node", parsed(cluster::encode(r.node))},
                   {"authority", r.authority},
                   {"roster", parsed(cluster::encode(r.nodes))}};
  if (!r.settings.id.empty()) out["cluster"] = document(r.settings);
  if (!r.certificate.empty()) out["certificate"] = r.certificate;
  if (r.key_version.number != 0) out["keyVersion"] = api::encode_fields(r.key_version, key_version_fields);
  if (!r.authority_key.empty()) out["authorityKey"] = r.authority_key;
  if (!r.service_account_key.empty()) out["serviceAccountKey"] = r.service_account_key;
  return json::serialize(out);
}

error_or<renew_reply> decode_renew_reply(std::string_view text) {
  auto o = read_reply(text);
  if (!o) return tl::make_unexpected(o.error());
  renew_reply r;
  if (auto found = read_nodes(*o, r.node, r.nodes); !found) return tl::make_unexpected(found.error());
  r.certificate = text_of(*o, "certificate");
  r.authority = text_of(*o, "authority");
  r.authority_key = text_of(*o, "authorityKey");
  r.service_account_key = text_of(*o, "serviceAccountKey");
  r.key_version = key_version_in(*o);
  if (const auto* settings = api::object_at(*o, {"cluster"})) r.settings = settings_in(*settings);
  return r;
}

} // namespace troupe::policies::joining
