#include "policies/proxy/wireguard/announcement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/node_cidrs.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::wireguard {

namespace {

constexpr std::size_t key_bytes = 32;

ip_address external_address_of(corev1::node node) {
  for (const auto entry : node.status().addresses())
    if (entry.type() == "ExternalIP")
      if (const auto address = services::parse_address(entry.address())) return *address;
  return {};
}

} // namespace

std::string encode(const announcement& announced) {
  const api::json::array connected(announced.connected.begin(), announced.connected.end());
  return api::json::serialize(api::json::object{{"publicKey", announced.public_key}, {"connected", connected}});
}

std::optional<announcement> decode_announcement(std::string_view input) {
  boost::system::error_code error;
  const auto document = api::json::parse(input, error);
  if (error || !document.is_object()) return std::nullopt;
  announcement out{std::string(api::string_at(document.get_object(), {"publicKey"}))};
  // The key becomes an argument of `wg`, and one invalid key would make it reject all peers.
  if (text::decode_base64_strict(out.public_key).value_or("").size() != key_bytes) return std::nullopt;
  if (const auto* connected = api::array_at(document.get_object(), {"connected"}))
    for (const auto& id : *connected)
      if (id.is_int64()) out.connected.insert(static_cast<node_id>(id.get_int64()));
  return out;
}

member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes,
                      std::string_view cluster_cidrs) {
  member_map out;
  for (const auto& record : records) {
    const auto object = nodes.find({"", record.name});
    const auto pods = network::parse_subnets(network::node_cidrs(cluster_cidrs, record.pod_cidr));
    if (!record.has(cluster::component::kubelet) || !object || pods.empty()) continue;
    const corev1::node node(*object);
    auto announced = decode_announcement(node.annotations()[announcement_annotation]);
    if (!announced) continue;
    out[record.id] = {.name = record.name,
                      .pods = pods[0],
                      .address = services::parse_address(record.address).value_or(ip_address()),
                      .external_address = external_address_of(node),
                      .control_plane = record.control_plane,
                      .ready = api::is_condition_true(node.status().conditions(), "Ready"),
                      .announced = std::move(*announced),
                      .secondary_pods = pods.size() > 1 ? std::optional(pods[1]) : std::nullopt};
  }
  return out;
}

} // namespace troupe::policies::wireguard
