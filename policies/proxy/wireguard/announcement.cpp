#include "policies/proxy/wireguard/announcement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::wireguard {

namespace {

constexpr std::size_t key_bytes = 32;

ipv4 external_address_of(corev1::node node) {
  for (const auto entry : node.status().addresses())
    if (entry.type() == "ExternalIP")
      if (const auto address = services::parse_ipv4(entry.address())) return *address;
  return 0;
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

member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes) {
  member_map out;
  for (const auto& record : records) {
    const auto object = nodes.find({"", record.name});
    const auto pods = network::parse_subnet(record.pod_cidr);
    if (!record.has(cluster::component::kubelet) || !object || !pods) continue;
    const corev1::node node(*object);
    auto announced = decode_announcement(node.annotations()[announcement_annotation]);
    if (!announced) continue;
    out[record.id] = {.name = record.name,
                      .pods = *pods,
                      .address = services::parse_ipv4(record.address).value_or(0),
                      .external_address = external_address_of(node),
                      .control_plane = record.control_plane,
                      .ready = api::is_condition_true(node.status().conditions(), "Ready"),
                      .announced = std::move(*announced)};
  }
  return out;
}

} // namespace troupe::policies::wireguard
