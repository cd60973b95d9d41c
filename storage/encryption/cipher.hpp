#pragma once
#include "policies/text/error.hpp"
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

/// Values that lie encrypted in the store (docs/reference/formats/storage.md).
namespace troupe::storage::encryption {

/// The id of the key that a value is encrypted with; empty: it is not encrypted.
[[nodiscard]] std::string_view key_of(std::string_view value) noexcept;
/// Ids are 16 hexadecimal digits.
[[nodiscard]] std::string key_id(std::uint64_t number);
[[nodiscard]] bool is_key_id(std::string_view text) noexcept;

/// Returns the pseudorandom key of HKDF for a secret. It yields the same encryption keys, but not the secret.
[[nodiscard]] std::string root_of(std::string_view secret);

/// Encrypts by AES-256-GCM with any number of keys. Each key derives from its ID and from the secret that the first
/// half of the ID names. An ID that names no secret uses the legacy root. Thread safe.
class cipher {
public:
  explicit cipher(std::string_view legacy_secret) : cipher(root_of(legacy_secret), {}) {}
  /// `former_roots` were the legacy root before, and only decrypt.
  cipher(std::string legacy_root, const std::vector<std::string>& secrets,
         const std::vector<std::string>& former_roots = {});
  ~cipher();
  cipher(const cipher&) = delete;

  /// Replaces the secrets with those of `next`, for all users of this cipher.
  void reload(const cipher& next);

  [[nodiscard]] bool has_secrets() const;
  /// Returns the ID of a key that derives from the last secret, if there is one.
  [[nodiscard]] std::string new_key_id(std::uint64_t random) const;
  /// Whether the key derives from one of the secrets.
  [[nodiscard]] bool is_independent(std::string_view id) const;
  [[nodiscard]] bool is_newest(std::string_view id) const;

  /// `place` is the value's key in the store; the value can be read nowhere else. The same input gives the same output.
  [[nodiscard]] std::string seal(std::string_view id, std::string_view place, std::string_view plain) const;
  /// Of an encrypted value. Fails where the secret or the place is another one, or the value was changed.
  [[nodiscard]] error_or<std::string> open(std::string_view place, std::string_view value) const;

private:
  struct keys {
    std::array<std::uint8_t, 32> encryption, nonce;
  };
  [[nodiscard]] keys keys_of(std::string_view id) const;

  void wipe();

  mutable std::shared_mutex mutex_; ///< Guards all that follows
  std::string legacy_root_, newest_name_;
  std::map<std::string, std::string, std::less<>> roots_; ///< By the name of their secret
  std::vector<std::shared_ptr<const cipher>> former_;
  mutable std::map<std::string, keys, std::less<>> known_;
};
using cipher_ptr = std::shared_ptr<const cipher>;

} // namespace troupe::storage::encryption
