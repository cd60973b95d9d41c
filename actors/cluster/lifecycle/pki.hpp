#pragma once
#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/cluster/lifecycle/node_host.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <string>

namespace troupe::actors::cluster {

/// The lifetime of the certificates that an API server host issues to itself.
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

/// Loads the node's keys. Only the first node creates a missing CA or token key. An API server host reissues its
/// certificates if they are missing, have other addresses, or expire within 30 days.
[[nodiscard]] error_or<pki> open_pki(const cluster_config& config, node_host& host);

/// Records on a host without an API server which version of the cluster's keys its certificates come from.
[[nodiscard]] error_or<> save_key_version(const std::string& data_dir, const policies::cluster::key_version& version,
                                          node_disk& disk);

/// The credential with which API servers authenticate to extension API servers.
struct front_proxy {
  std::string authority_pem;
  net::certificates::credential client;
};
/// The front proxy's CA key is derived from that of the cluster. All API servers therefore share it, and no certificate
/// from the cluster's CA is accepted in its place.
[[nodiscard]] error_or<front_proxy> front_proxy_of(const pki& keys, net::certificates::time_point now);

/// Returns the names and addresses for the API server's certificate.
[[nodiscard]] net::certificates::certificate_request server_request(const cluster_config& config);
[[nodiscard]] net::certificates::certificate_request admin_request();
/// The IP addresses that the node's certificate needs, so that clients can verify the kubelet.
[[nodiscard]] std::vector<std::string> kubelet_addresses(const cluster_config& config);

/// Returns the ID and the network of the cluster.
[[nodiscard]] policies::joining::cluster_settings settings_of(const cluster_config& config);
/// The settings that the node's flags ask for; the other fields are empty.
[[nodiscard]] policies::joining::cluster_settings requested_settings(const cluster_config& config);
/// What a backup of the cluster needs beside the store.
[[nodiscard]] policies::joining::cluster_identity identity_of(const cluster_config& config, const pki& keys);

} // namespace troupe::actors::cluster
