#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage::restic {

/// Encrypts with AES-256 in counter mode, and authenticates with Poly1305-AES.
class key {
public:
  /// The bytes that `encrypt` adds: an IV and a MAC.
  static constexpr std::size_t overhead = 32;

  /// `material` has 64 bytes: the key of the cipher, and the two halves of the MAC's key.
  explicit key(std::string material);
  /// Returns the master key in a file of the repository's `keys` directory, or nothing if the password is wrong.
  [[nodiscard]] static std::optional<key> unlock(std::string_view key_file, std::string_view password);

  [[nodiscard]] std::string encrypt(std::string_view plaintext) const;
  /// Returns nothing unless the message is authentic.
  [[nodiscard]] std::optional<std::string> decrypt(std::string_view message) const;

private:
  [[nodiscard]] std::string apply_keystream(std::string_view iv, std::string_view input) const;
  [[nodiscard]] std::string mac_of(std::string_view iv, std::string_view ciphertext) const;

  std::string material_;
};

} // namespace troupe::storage::restic
