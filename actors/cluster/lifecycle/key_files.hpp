#pragma once
#include "net/certificates/certificate.hpp"
#include "net/certificates/files.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "storage/encryption/cipher.hpp"
#include <filesystem>
#include <string>

/// The files in `<data-dir>/pki` that all API server hosts share. These functions throw a `command_error`.
namespace troupe::actors::cluster {

inline constexpr auto authority_life = std::chrono::hours(24 * 365 * 10);

struct key_files {
  std::string authority;           ///< ca.crt: the trusted CAs, of which the first one signs
  std::string authority_key;       ///< ca.key, with the keyring. Empty on a host without an API server.
  std::string service_account_key; ///< sa.key. Empty on a host without an API server.
};

[[nodiscard]] key_files load_key_files(const std::filesystem::path& directory,
                                       net::certificates::disk& disk = net::certificates::local_disk());
/// Replaces the files together: after a crash, `load_key_files` returns either all old or all new ones.
void save_key_files(const std::filesystem::path& directory, const key_files& files,
                    net::certificates::disk& disk = net::certificates::local_disk());

[[nodiscard]] policies::joining::keyring keyring_in(const key_files& files);
[[nodiscard]] storage::encryption::cipher_ptr cipher_of(const key_files& files);

/// Returns a CA and its `ca.key` for a new cluster.
[[nodiscard]] key_files new_authority(net::certificates::time_point now);

/// Returns the files after the rotation step of `version`.
[[nodiscard]] key_files rotated(key_files files, const policies::cluster::key_version& version,
                                net::certificates::time_point now);

} // namespace troupe::actors::cluster
