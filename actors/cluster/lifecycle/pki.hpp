#pragma once
#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/cluster/lifecycle/node_host.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/join/identity.hpp"
#include <chrono>
#include <string>
#include <tl/expected.hpp>

namespace troupe::actors::cluster {

/// How long the certificates count that an API server host makes for itself.
constexpr auto leaf_life = std::chrono::hours(24 * 365);

/// The certificates and keys of a node, under `<data-dir>/pki`. Only an API server host has more than the first three.
struct pki {
  std::string authority_pem;               ///< ca.crt: the trusted CAs
  policies::cluster::key_version version;  ///< From the keyring, or from the file `version`
  net::certificates::credential node;      ///< node.crt, node.key: what this node shows to others
  net::certificates::credential authority; ///< with ca.key
  net::certificates::credential server;    ///< apiserver.crt, apiserver.key
  net::certificates::credential admin;     ///< admin.crt, admin.key: system:masters
  net::certificates::key service_account;  ///< sa.key: signs tokens
  std::vector<net::certificates::key> other_service_account_keys; ///< Their tokens are accepted too.
  key_files files;
  policies::joining::keyring ring;
  storage::encryption::cipher_ptr cipher;

  /// Adds the cross certificates to an API server's certificate, for clients that trust only an earlier CA.
  [[nodiscard]] net::certificates::credential with_chain(net::certificates::credential leaf) const;
};

/// Loads what is there. The first node makes what is missing; so do other API server hosts, except for what only the
/// cluster can give: the CA and the key for tokens. What is wrong for this machine's addresses, or within 30 days of
/// its end, is made anew. The error is a sentence for the operator.
[[nodiscard]] tl::expected<pki, std::string> open_pki(const cluster_config& config, node_host& host);

/// Records on a host without an API server which version of the cluster's keys its certificates come from.
[[nodiscard]] net::certificates::result<void>
save_key_version(const std::string& data_dir, const policies::cluster::key_version& version, node_disk& disk);

/// By which the servers of API services know the API servers of this cluster, which tell them who a user is.
struct front_proxy {
  std::string authority_pem;
  net::certificates::credential client;
};
/// Made at each start. The authority's key follows from that of the cluster's CA, so all control-plane nodes have the
/// same one, and no certificate that the cluster signs for others can pass for this.
[[nodiscard]] tl::expected<front_proxy, std::string> front_proxy_of(const pki& keys, net::certificates::time_point now);

/// What the certificate of this node's API server says: its names and addresses, also those inside of the cluster.
[[nodiscard]] net::certificates::certificate_request server_request(const cluster_config& config);
[[nodiscard]] net::certificates::certificate_request admin_request();
/// The IP addresses that the node's certificate needs, so that clients can verify the kubelet.
[[nodiscard]] std::vector<std::string> kubelet_addresses(const cluster_config& config);

/// What every node of this cluster knows of it.
[[nodiscard]] policies::joining::cluster_settings settings_of(const cluster_config& config);
/// The settings that the node's flags ask for; the other fields are empty.
[[nodiscard]] policies::joining::cluster_settings requested_settings(const cluster_config& config);
/// What a backup of the cluster needs beside the store.
[[nodiscard]] policies::joining::cluster_identity identity_of(const cluster_config& config, const pki& keys);

} // namespace troupe::actors::cluster
