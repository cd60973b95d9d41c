#include "storage/encryption/cipher.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <mutex>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdexcept>

// An encrypted value has this layout:
//
//   Bytes   Field
//   12      `encrypted:1:`
//   16      Key ID, in hex
//   1       `:`
//   12      Nonce
//   Varies  The object's JSON, encrypted with AES-256-GCM. The store key is the associated data.
//   16      Authentication tag
//
// Any other value is plain JSON, and both forms can coexist.
//
// HKDF-SHA256 derives two 32-byte keys from a secret in the keyring. The first half of the key ID names the secret: it
// is the start of the secret's HMAC-SHA256 of the text "troupe secret name". If no secret has that name, the input is
// the private scalar of the cluster's CA, and decryption also tries the former CAs. The salt is `troupe`, and the info
// is `troupe store value ` followed by the key ID. The first key encrypts. The second generates the nonce, which is the
// first 12 bytes of the HMAC-SHA256 of the store key, a zero byte and the JSON.

namespace troupe::storage::encryption {

namespace {

/// No JSON begins like that.
constexpr std::string_view prefix = "encrypted:1:";
constexpr std::size_t id_size = 16, secret_name_size = 8, nonce_size = 12, tag_size = 16;
constexpr std::size_t head_size = prefix.size() + id_size + 1;
constexpr std::size_t known_max = 1024; ///< keys; more than that are only in values that somebody made up

using digest = std::array<std::uint8_t, 32>;

const std::uint8_t* bytes(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

/// HMAC-SHA256 of all parts one after another.
digest hmac(std::string_view key, std::initializer_list<std::string_view> parts) {
  digest out{};
  std::unique_ptr<EVP_MAC, decltype(&EVP_MAC_free)> mac(EVP_MAC_fetch(nullptr, "HMAC", nullptr), EVP_MAC_free);
  std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)> context(EVP_MAC_CTX_new(mac.get()), EVP_MAC_CTX_free);
  char name[] = "SHA256";
  OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string("digest", name, 0), OSSL_PARAM_construct_end()};
  bool good = context && EVP_MAC_init(context.get(), bytes(key), key.size(), parameters) == 1;
  for (auto part : parts)
    good = good && EVP_MAC_update(context.get(), bytes(part), part.size()) == 1;
  std::size_t size = 0;
  if (!good || EVP_MAC_final(context.get(), out.data(), &size, out.size()) != 1)
    throw std::runtime_error("HMAC-SHA256 failed");
  return out;
}

std::string_view view(const digest& d) { return {reinterpret_cast<const char*>(d.data()), d.size()}; }

using cipher_context = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
cipher_context new_context() { return {EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free}; }

/// With `EVP_aes_256_gcm`, OpenSSL would look up the implementation for each value.
const EVP_CIPHER* fetched_aes_gcm() {
  static const EVP_CIPHER* const algorithm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  return algorithm;
}

} // namespace

std::string_view key_of(std::string_view value) noexcept {
  if (value.size() < head_size + nonce_size + tag_size || !value.starts_with(prefix) || value[head_size - 1] != ':')
    return {};
  return value.substr(prefix.size(), id_size);
}

std::string key_id(std::uint64_t number) { return fmt::format("{:016x}", number); }

bool is_key_id(std::string_view text) noexcept {
  return text.size() == id_size && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string root_of(std::string_view secret) { return std::string(view(hmac("troupe", {secret}))); }

cipher::cipher(std::string legacy_root, const std::vector<std::string>& secrets,
               const std::vector<std::string>& former_roots)
    : legacy_root_(std::move(legacy_root)) {
  for (const auto& root : former_roots)
    former_.push_back(std::make_shared<cipher>(root, std::vector<std::string>()));
  for (const auto& secret : secrets) {
    newest_name_ = text::to_hex(view(hmac(secret, {"troupe secret name"}))).substr(0, secret_name_size);
    roots_.emplace(newest_name_, root_of(secret));
  }
}

void cipher::reload(const cipher& next) {
  if (&next == this) return;
  const std::scoped_lock lock(mutex_, next.mutex_);
  wipe();
  known_.clear();
  legacy_root_ = next.legacy_root_;
  newest_name_ = next.newest_name_;
  roots_ = next.roots_;
  former_ = next.former_;
}

bool cipher::has_secrets() const {
  const std::shared_lock lock(mutex_);
  return !roots_.empty();
}

std::string cipher::new_key_id(std::uint64_t random) const {
  const std::shared_lock lock(mutex_);
  return newest_name_ + key_id(random).substr(newest_name_.size());
}

bool cipher::is_independent(std::string_view id) const {
  const std::shared_lock lock(mutex_);
  return roots_.contains(id.substr(0, secret_name_size));
}

bool cipher::is_newest(std::string_view id) const {
  const std::shared_lock lock(mutex_);
  return id.starts_with(newest_name_);
}

cipher::~cipher() { wipe(); }

void cipher::wipe() {
  OPENSSL_cleanse(legacy_root_.data(), legacy_root_.size());
  for (auto& [name, root] : roots_)
    OPENSSL_cleanse(root.data(), root.size());
  for (auto& each : known_)
    OPENSSL_cleanse(&each.second, sizeof each.second);
}

/// HKDF of RFC 5869: two blocks of it.
cipher::keys cipher::keys_of(std::string_view id) const {
  {
    const std::shared_lock lock(mutex_);
    if (auto found = known_.find(id); found != known_.end()) return found->second;
  }
  const auto info = "troupe store value " + std::string(id);
  const std::unique_lock lock(mutex_);
  const auto named = roots_.find(id.substr(0, secret_name_size));
  const auto& root = named == roots_.end() ? legacy_root_ : named->second;
  const auto first = hmac(root, {info, "\x01"}), second = hmac(root, {view(first), info, "\x02"});
  const keys made{first, second};
  if (known_.size() < known_max) known_.emplace(std::string(id), made);
  return made;
}

std::string cipher::seal(std::string_view id, std::string_view place, std::string_view plain) const {
  const auto with = keys_of(id);
  // A nonce made of what it is for is never used for anything else, whoever encrypts, and needs no chance.
  const auto drawn = hmac(view(with.nonce), {place, std::string_view("\0", 1), plain});
  std::string out = fmt::format("{}{}:", prefix, id);
  out.append(view(drawn).substr(0, nonce_size));
  const auto at = out.size();
  out.resize(at + plain.size() + tag_size);
  auto* to = reinterpret_cast<std::uint8_t*>(out.data()) + at;
  const auto context = new_context();
  int size = 0, last = 0;
  if (!context ||
      EVP_EncryptInit_ex(context.get(), fetched_aes_gcm(), nullptr, with.encryption.data(), drawn.data()) != 1 ||
      EVP_EncryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())) != 1 ||
      EVP_EncryptUpdate(context.get(), to, &size, bytes(plain), static_cast<int>(plain.size())) != 1 ||
      EVP_EncryptFinal_ex(context.get(), to + size, &last) != 1 ||
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, tag_size, to + plain.size()) != 1)
    throw std::runtime_error("AES-256-GCM failed");
  return out;
}

error_or<std::string> cipher::open(std::string_view place, std::string_view value) const {
  const auto id = key_of(value);
  if (id.empty()) return tl::make_unexpected(std::string("the value is not encrypted"));
  const auto with = keys_of(id);
  const auto nonce = value.substr(head_size, nonce_size);
  const auto body = value.substr(head_size + nonce_size, value.size() - head_size - nonce_size - tag_size);
  std::array<std::uint8_t, tag_size> tag{};
  std::memcpy(tag.data(), value.data() + value.size() - tag_size, tag_size);
  std::string out(body.size(), '\0');
  auto* to = reinterpret_cast<std::uint8_t*>(out.data());
  const auto context = new_context();
  int size = 0, last = 0;
  if (!context ||
      EVP_DecryptInit_ex(context.get(), fetched_aes_gcm(), nullptr, with.encryption.data(), bytes(nonce)) != 1 ||
      EVP_DecryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())) != 1 ||
      EVP_DecryptUpdate(context.get(), to, &size, bytes(body), static_cast<int>(body.size())) != 1 ||
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, tag_size, tag.data()) != 1 ||
      EVP_DecryptFinal_ex(context.get(), to + size, &last) != 1) {
    const std::shared_lock lock(mutex_);
    for (const auto& earlier : former_)
      if (auto plain = earlier->open(place, value)) return plain;
    return tl::make_unexpected(fmt::format("{} can't be decrypted with the keys of this cluster", place));
  }
  return out;
}

} // namespace troupe::storage::encryption
