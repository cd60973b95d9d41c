#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

/// Values that lie encrypted in the store (docs/reference/formats/storage.md).
namespace troupe::storage::encryption {

/// The id of the key that a value is encrypted with; empty: it is not encrypted.
[[nodiscard]] std::string_view key_of(std::string_view value) noexcept;
/// Ids are 16 hexadecimal digits.
[[nodiscard]] std::string key_id(std::uint64_t number);
[[nodiscard]] bool is_key_id(std::string_view text) noexcept;

/// Encrypts by AES-256-GCM with any number of keys, which are derived from one secret and their ids: who has the secret
/// needs nothing else to read all values. Thread safe.
class cipher {
public:
  explicit cipher(std::string secret) : secret_(std::move(secret)) {}
  ~cipher();
  cipher(const cipher&) = delete;

  /// `place` is the value's key in the store; the value can be read nowhere else. The same input gives the same output.
  [[nodiscard]] std::string seal(std::string_view id, std::string_view place, std::string_view plain) const;
  /// Of an encrypted value. Fails where the secret or the place is another one, or the value was changed.
  [[nodiscard]] tl::expected<std::string, std::string> open(std::string_view place, std::string_view value) const;

private:
  struct keys {
    std::array<std::uint8_t, 32> encryption, nonce;
  };
  [[nodiscard]] keys keys_of(std::string_view id) const;

  std::string secret_;
  mutable std::shared_mutex mutex_;
  mutable std::map<std::string, keys, std::less<>> known_; // guarded by mutex_
};
using cipher_ptr = std::shared_ptr<const cipher>;

} // namespace troupe::storage::encryption
