#pragma once
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::joining {

/// The keys that an API server host has besides those that it signs with. They are stored as a second PEM block in
/// `ca.key`, so every backup, join response and copy of that file includes them.
struct keyring {
  cluster::key_version version;
  /// PEM. During a rotation, these are the new key until it is used, and then the old key.
  std::string other_authority_key, other_service_account_key;
  /// PEM, newest first. Each is the certificate of a CA, signed by its predecessor.
  std::vector<std::string> cross_certificates;
  /// Random bytes, oldest first. The keys of the store derive from them.
  std::vector<std::string> encryption_secrets;
  /// One for each former CA key. They decrypt old backups whose encryption keys derive from that key.
  std::vector<std::string> former_encryption_roots;
  /// Like `cross_certificates`, but also those that TLS would reject. They lead a returning worker to the current CA.
  std::vector<std::string> successions{};
  bool canceled = false; ///< The step of `version` is part of undoing a rotation.
  bool operator==(const keyring&) const = default;
};

/// Returns the PEM block, or an empty string for an empty keyring.
[[nodiscard]] std::string keyring_pem(const keyring& keys);
/// Returns an empty keyring if the text has no such block.
[[nodiscard]] error_or<keyring> find_keyring(std::string_view pem);

} // namespace troupe::policies::joining
