#include "policies/cluster/interface/join_messages.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <fmt/format.h>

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

bool read_port(const json::object& o, std::string_view name, std::uint16_t& to) {
  auto n = api::int_at(o, {name});
  to = static_cast<std::uint16_t>(n);
  return n >= 0 && n <= 65535;
}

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

json::object version_document(const cluster::key_version& v) { return {{"number", v.number}, {"step", v.step}}; }

cluster::key_version version_at(const json::object& o, std::string_view name) {
  return {api::int_at(o, {name, "number"}), std::string(api::string_at(o, {name, "step"}))};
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
std::string host_description_error(std::string_view address, std::initializer_list<std::string_view> words) {
  constexpr std::size_t word_bytes_max = 253;
  if (!address.empty() && !text::parse_strict_ip(address)) return "the node's address is not an IP address";
  for (const auto word : words)
    if (word.size() > word_bytes_max || std::ranges::any_of(word, [](char c) { return c < ' ' || c > '~'; }))
      return "a field of the request is too long or has characters other than printable ASCII";
  return {};
}

} // namespace

std::string encode(const join_request& r) {
  json::object out{{"protocol", r.protocol},
                   {"token", {{"id", r.token_id}, {"secret", r.secret}}},
                   {"clock", r.clock},
                   {"program", r.program},
                   {"name", r.name},
                   {"roles", exact_roles(r.components())},
                   {"address", r.address},
                   {"linkPort", r.link_port},
                   {"apiPort", r.api_port},
                   {"request", r.signing_request},
                   {"encryption", r.encryption},
                   {"keyRotation", r.key_rotation},
                   {"reloadsKeys", r.reloads_keys},
                   {"wireguard", r.wireguard},
                   {"vxlan", r.vxlan},
                   {"ipv6", r.ipv6},
                   {"expected", document(r.expected)}};
  write_placement(out, r.placed);
  return json::serialize(out);
}

error_or<join_request> decode_join_request(std::string_view text) {
  auto o = read(text, "the join request");
  if (!o) return tl::make_unexpected(o.error());
  join_request r;
  r.protocol = api::int_at(*o, {"protocol"});
  r.token_id = api::string_at(*o, {"token", "id"});
  r.secret = api::string_at(*o, {"token", "secret"});
  constexpr std::int64_t clock_min = -(std::int64_t{1} << 60); // The difference from our clock must not overflow.
  r.clock = std::max(api::int_at(*o, {"clock"}), clock_min);
  r.program = text_of(*o, "program");
  r.name = text_of(*o, "name");
  r.address = text_of(*o, "address");
  r.signing_request = text_of(*o, "request");
  r.encryption = api::bool_at(*o, {"encryption"});
  r.key_rotation = api::bool_at(*o, {"keyRotation"});
  r.reloads_keys = api::bool_at(*o, {"reloadsKeys"});
  r.vxlan = api::bool_at(*o, {"vxlan"});
  r.wireguard = api::bool_at(*o, {"wireguard"});
  r.ipv6 = api::bool_at(*o, {"ipv6"});
  if (auto* expected = api::object_at(*o, {"expected"})) r.expected = settings_in(*expected);
  r.placed = read_placement(*o);
  r.worker = false;
  if (auto* roles = api::array_at(*o, {"roles"}))
    for (auto& each : *roles) {
      if (each == "control-plane") r.control_plane = true;
      else if (each == "worker") r.worker = true;
      else return failure("a role must be \"control-plane\" or \"worker\"");
    }
  if (!read_port(*o, "linkPort", r.link_port) || !read_port(*o, "apiPort", r.api_port))
    return failure("a port is out of range");
  if (auto error = host_description_error(r.address, {r.program}); !error.empty())
    return tl::make_unexpected(std::move(error));
  return r;
}

json::object document(const cluster_settings& s) {
  json::object out{{"id", s.id},
                   {"clusterCIDR", s.cluster_cidr},
                   {"serviceCIDR", s.service_cidr},
                   {"dnsAddress", s.dns_address},
                   {"domain", s.domain}};
  if (s.network != "auto") out["network"] = s.network;
  return out;
}

cluster_settings settings_in(const json::object& o) {
  return {text_of(o, "id"), text_of(o, "clusterCIDR"), text_of(o, "serviceCIDR"), text_of(o, "dnsAddress"),
          text_of(o, "domain"), o.contains("network") ? text_of(o, "network") : "auto"};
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
  json::object out{{"protocol", r.protocol},
                   {"program", r.program},
                   {"address", r.address},
                   {"linkPort", r.link_port},
                   {"apiPort", r.api_port}};
  if (!r.signing_request.empty()) out["request"] = r.signing_request;
  if (r.process) out["process"] = *r.process;
  if (!r.pod_cidr.empty()) out["podCIDR"] = r.pod_cidr;
  if (r.wants_keys) out["keys"] = true;
  if (r.key_rotation) out["keyRotation"] = true;
  if (r.reloads_keys) out["reloadsKeys"] = true;
  if (r.running_keys.number != 0) out["keyVersion"] = version_document(r.running_keys);
  if (r.oldest_keys != 0) out["oldestKeys"] = r.oldest_keys;
  write_placement(out, r.placed);
  return json::serialize(out);
}

error_or<renew_request> decode_renew_request(std::string_view text) {
  auto o = read(text, "the renewal request");
  if (!o) return tl::make_unexpected(o.error());
  renew_request r;
  r.protocol = api::int_at(*o, {"protocol"});
  r.program = text_of(*o, "program");
  r.address = text_of(*o, "address");
  r.signing_request = text_of(*o, "request");
  r.placed = read_placement(*o);
  r.process = o->contains("process") ? std::optional(text_of(*o, "process")) : std::nullopt;
  r.pod_cidr = text_of(*o, "podCIDR");
  r.wants_keys = api::bool_at(*o, {"keys"});
  r.key_rotation = api::bool_at(*o, {"keyRotation"});
  r.reloads_keys = api::bool_at(*o, {"reloadsKeys"});
  r.running_keys = version_at(*o, "keyVersion");
  r.oldest_keys = api::int_at(*o, {"oldestKeys"});
  if (!read_port(*o, "linkPort", r.link_port) || !read_port(*o, "apiPort", r.api_port))
    return failure("a port is out of range");
  if (auto error =
          host_description_error(r.address, {r.program, r.pod_cidr, r.process.value_or(""), r.running_keys.step});
      !error.empty())
    return tl::make_unexpected(std::move(error));
  return r;
}

std::string encode(const renew_reply& r) {
  json::object out{{"protocol", protocol_version},
                   {"node", parsed(cluster::encode(r.node))},
                   {"authority", r.authority},
                   {"roster", parsed(cluster::encode(r.nodes))}};
  if (!r.settings.id.empty()) out["cluster"] = document(r.settings);
  if (!r.certificate.empty()) out["certificate"] = r.certificate;
  if (r.key_version.number != 0) out["keyVersion"] = version_document(r.key_version);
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
  r.key_version = version_at(*o, "keyVersion");
  if (const auto* settings = api::object_at(*o, {"cluster"})) r.settings = settings_in(*settings);
  return r;
}

} // namespace troupe::policies::joining
