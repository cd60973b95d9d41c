#pragma once
#include "policies/api/json.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// What nodes and the cluster say to each other before there is a link (docs/reference/formats/joining.md).
namespace troupe::policies::joining {

/// Of the documents below; a change that an older peer would misread raises it.
inline constexpr std::int64_t protocol_version = 1;

/// What every node must know of its cluster. The CIDRs are dual-stack lists.
struct cluster_settings {
  std::string id{}, cluster_cidr{}, service_cidr{}, dns_address{}, domain{};
  std::string network = "auto"; ///< The value of --network
  bool operator==(const cluster_settings&) const = default;
};
/// As a part of documents. What is missing reads as empty, but a missing network as "auto".
[[nodiscard]] api::json::object document(const cluster_settings& s);
[[nodiscard]] cluster_settings settings_in(const api::json::object& o);

/// `POST /troupe/v1/join`: a stranger asks to become a node.
struct join_request {
  std::int64_t protocol = protocol_version;
  std::string token_id, secret;
  std::int64_t clock = 0;  ///< of the node, Unix seconds
  std::string program;     ///< its version
  std::string name;
  bool control_plane = false, worker = true;
  std::string address;     ///< empty: the one that the request comes from
  std::uint16_t link_port = 0, api_port = 0;
  std::string signing_request; ///< PKCS#10, PEM; only its key counts
  bool encryption = true;      ///< its program can read encrypted values of the store
  bool wireguard = true;       ///< Its release supports --network wireguard.
  cluster_settings expected{.network = {}}; ///< from the flags of the node; an empty field matches any value
  std::optional<cluster::placement> placed{}; ///< Replaces the roles. Older releases do not send it.
  bool key_rotation = true;                   ///< Its release supports key rotation.
  bool ipv6 = true;                           ///< Its release supports IPv6 and dual-stack clusters.
  bool vxlan = true;                          ///< Its release supports --network vxlan.
  bool reloads_keys = false; ///< See `key_status::reloads`.
  [[nodiscard]] cluster::component_set components() const {
    return placed ? placed->components : cluster::components_of_roles(control_plane, worker);
  }
};
[[nodiscard]] std::string encode(const join_request& r);
/// The error is a sentence. A protocol that is not known is no error here: the judgement tells what to do.
[[nodiscard]] error_or<join_request> decode_join_request(std::string_view text);

struct join_reply {
  cluster::node_record node;
  cluster_settings settings;
  std::string certificate, authority;               ///< PEM
  std::string authority_key, service_account_key;   ///< PEM; for API server hosts only
  std::vector<cluster::node_record> nodes;
};
[[nodiscard]] std::string encode(const join_reply& r);
[[nodiscard]] error_or<join_reply> decode_join_reply(std::string_view text);

/// `POST /troupe/v1/renew`: a node, known by its certificate, says where it is now, and may ask for a new certificate.
struct renew_request {
  std::int64_t protocol = protocol_version;
  std::string program, address;
  std::uint16_t link_port = 0, api_port = 0;
  std::string signing_request; ///< empty: none is wanted
  std::optional<cluster::placement> placed{}; ///< As the node knows it. Older releases do not send it.
  bool wants_keys = false;                    ///< The cluster's keys, if the node's record has the API server
  bool key_rotation = true;                   ///< Its release supports key rotation.
  cluster::key_version running_keys{};        ///< The node serves with this version. Number 0 reports nothing.
  std::int64_t oldest_keys = 0;               ///< An API server with an older version must not respond.
  /// If this is not empty, the request fails while another process runs as the node. Older releases do not send it.
  std::optional<std::string> process = std::string();
  std::string pod_cidr{}; ///< Lets a restored cluster readmit a node that its backup does not have
  bool reloads_keys = false; ///< See `key_status::reloads`.
};
[[nodiscard]] std::string encode(const renew_request& r);
[[nodiscard]] error_or<renew_request> decode_renew_request(std::string_view text);

struct renew_reply {
  cluster::node_record node;
  std::string certificate; ///< empty if none was asked for
  std::string authority;
  std::vector<cluster::node_record> nodes;
  std::string authority_key{}, service_account_key{}; ///< PEM; empty unless an API server host asked for them
  cluster::key_version key_version{};                 ///< Of the CA and the keys in this response
  cluster_settings settings{};                        ///< Empty from older releases
};
[[nodiscard]] std::string encode(const renew_reply& r);
[[nodiscard]] error_or<renew_reply> decode_renew_reply(std::string_view text);

} // namespace troupe::policies::joining
