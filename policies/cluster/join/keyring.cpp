#include "policies/cluster/join/keyring.hpp"
#include "policies/api/json.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

constexpr std::string_view keyring_block = "TROUPE KEYRING";
constexpr std::int64_t keyring_format = 1;

std::vector<std::string> strings_at(const json::value& document, std::string_view name) {
  std::vector<std::string> out;
  if (const auto* items = api::array_at(document, {name}))
    for (const auto& item : *items)
      if (item.is_string()) out.emplace_back(item.get_string());
  return out;
}

} // namespace

std::string keyring_pem(const keyring& keys) {
  if (keys == keyring{}) return {};
  json::array secrets;
  for (const auto& secret : keys.encryption_secrets)
    secrets.emplace_back(text::encode_base64(secret));
  const json::object document{
      {"format", keyring_format},
      {"version", keys.version.number},
      {"step", keys.version.step},
      {"otherAuthorityKey", keys.other_authority_key},
      {"otherServiceAccountKey", keys.other_service_account_key},
      {"crossCertificates", json::array(keys.cross_certificates.begin(), keys.cross_certificates.end())},
      {"encryptionSecrets", std::move(secrets)},
      {"legacyEncryptionRoot", text::encode_base64(keys.legacy_encryption_root)}};
  return trust::encode_pem(keyring_block, json::serialize(document));
}

tl::expected<keyring, std::string> find_keyring(std::string_view pem) {
  if (pem.find(keyring_block) == std::string_view::npos) return keyring{};
  const tl::unexpected<std::string> damaged("its keyring is damaged; copy the file from another API server host");
  const auto blocks = trust::parse_pem(pem);
  const auto block = std::ranges::find(blocks, keyring_block, &trust::pem_block::type);
  if (block == blocks.end()) return damaged;
  boost::system::error_code error;
  const auto document = json::parse(block->der, error);
  if (error) return damaged;
  if (api::int_at(document, {"format"}) != keyring_format)
    return tl::make_unexpected("its keyring has a format that this version does not support");
  const auto text_at = [&](std::string_view name) { return std::string(api::string_at(document, {name})); };
  const auto root = text::decode_base64(text_at("legacyEncryptionRoot"));
  if (!root) return damaged;
  keyring out{.version = {api::int_at(document, {"version"}), text_at("step")},
              .other_authority_key = text_at("otherAuthorityKey"),
              .other_service_account_key = text_at("otherServiceAccountKey"),
              .cross_certificates = strings_at(document, "crossCertificates"),
              .encryption_secrets = {},
              .legacy_encryption_root = *root};
  for (const auto& encoded : strings_at(document, "encryptionSecrets")) {
    auto secret = text::decode_base64(encoded);
    if (!secret) return damaged;
    out.encryption_secrets.push_back(std::move(*secret));
  }
  return out;
}

} // namespace troupe::policies::joining
