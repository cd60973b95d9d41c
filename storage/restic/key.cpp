#include "storage/restic/key.hpp"
#include "policies/api/json.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "storage/restic/blob.hpp"
#include <memory>
#include <openssl/evp.h>
#include <openssl/rand.h>

namespace troupe::storage::restic {

namespace {

constexpr std::size_t iv_bytes = 16, mac_bytes = 16, key_material_bytes = 64;
constexpr std::size_t mac_cipher_key_offset = 32, mac_multiplier_offset = 48, mac_half_bytes = 16;
/// restic chooses parameters that need at most 60 MiB.
constexpr std::uint64_t scrypt_memory_bytes_max = std::uint64_t{128} << 20;

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* writable_bytes(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

void require_openssl(bool success) {
  if (!success) throw std::runtime_error("OpenSSL could not encrypt or decrypt a backup");
}

std::string run_cipher(const EVP_CIPHER* cipher, std::string_view secret, std::string_view iv, std::string_view input) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(EVP_CIPHER_CTX_new(),
                                                                                EVP_CIPHER_CTX_free);
  std::string output(input.size(), '\0');
  int written = 0;
  require_openssl(context &&
                  EVP_EncryptInit_ex(context.get(), cipher, nullptr, unsigned_bytes(secret), unsigned_bytes(iv)) == 1 &&
                  EVP_EncryptUpdate(context.get(), writable_bytes(output), &written, unsigned_bytes(input),
                                    static_cast<int>(input.size())) == 1 &&
                  written == std::ssize(input));
  return output;
}

std::string base64_at(const api::json::object& document, api::path where) {
  return text::decode_base64(api::string_at(document, where)).value_or("");
}

} // namespace

key::key(std::string material) : material_(std::move(material)) {
  if (material_.size() != key_material_bytes) throw damaged_repository("the repository's key is malformed");
}

std::optional<key> key::unlock(std::string_view key_file, std::string_view password) {
  const auto file = api::parse_or_empty(key_file);
  const auto parameter = [&](std::string_view name) { return static_cast<std::uint64_t>(api::int_at(file, {name})); };
  const auto salt = base64_at(file, {"salt"});
  std::string derived(key_material_bytes, '\0');
  if (api::string_at(file, {"kdf"}) != "scrypt") return std::nullopt;
  require_openssl(EVP_PBE_scrypt(password.data(), password.size(), unsigned_bytes(salt), salt.size(), parameter("N"),
                                 parameter("r"), parameter("p"), scrypt_memory_bytes_max, writable_bytes(derived),
                                 derived.size()) == 1);
  const auto plaintext = key(std::move(derived)).decrypt(base64_at(file, {"data"}));
  if (!plaintext) return std::nullopt;
  const auto master = api::parse_or_empty(*plaintext);
  return key(base64_at(master, {"encrypt"}) + base64_at(master, {"mac", "k"}) + base64_at(master, {"mac", "r"}));
}

std::string key::apply_keystream(std::string_view iv, std::string_view input) const {
  return run_cipher(EVP_aes_256_ctr(), material_, iv, input);
}

std::string key::mac_of(std::string_view iv, std::string_view ciphertext) const {
  // Poly1305 takes its multiplier, followed by a pad that is used only once.
  const auto pad = run_cipher(EVP_aes_128_ecb(), material_.substr(mac_cipher_key_offset, mac_half_bytes), {}, iv);
  const auto secret = material_.substr(mac_multiplier_offset) + pad;
  std::string mac(mac_bytes, '\0');
  require_openssl(EVP_Q_mac(nullptr, "POLY1305", nullptr, nullptr, nullptr, secret.data(), secret.size(),
                            unsigned_bytes(ciphertext), ciphertext.size(), writable_bytes(mac), mac.size(),
                            nullptr) != nullptr);
  return mac;
}

std::string key::encrypt(std::string_view plaintext) const {
  std::string iv(iv_bytes, '\0');
  require_openssl(RAND_bytes(writable_bytes(iv), static_cast<int>(iv.size())) == 1);
  const auto ciphertext = apply_keystream(iv, plaintext);
  std::string message;
  message.reserve(ciphertext.size() + overhead);
  message.append(iv).append(ciphertext).append(mac_of(iv, ciphertext));
  return message;
}

std::optional<std::string> key::decrypt(std::string_view message) const {
  if (message.size() < overhead) return std::nullopt;
  const auto iv = message.substr(0, iv_bytes), ciphertext = message.substr(iv_bytes, message.size() - overhead);
  if (!text::equal_secrets(mac_of(iv, ciphertext), message.substr(message.size() - mac_bytes))) return std::nullopt;
  return apply_keystream(iv, ciphertext);
}

} // namespace troupe::storage::restic
