#include "policies/cluster/join/keyring.hpp"
#include "policies/api/list_at.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

constexpr std::string_view keyring_block = "TROUPE KEYRING";
constexpr std::int64_t keyring_format = 1;

json::array base64_list(const std::vector<std::string>& secrets) {
  json::array out;
  for (const auto& secret : secrets)
    out.emplace_back(text::encode_base64(secret));
  return out;
}

std::optional<std::vector<std::string>> secrets_at(const json::value& document, std::string_view name) {
  std::vector<std::string> out;
  for (const auto& encoded : api::strings_at(document, {name})) {
    auto secret = text::decode_base64(encoded);
    if (!secret) return std::nullopt;
    out.push_back(std::move(*secret));
  }
  return out;
}

} // namespace

std::string keyring_pem(const keyring& keys) {
  if (keys == keyring{}) return {};
  const json::object document{
      {"format", keyring_format},
      {"version", keys.version.number},
      {"step", keys.version.step},
      {"otherAuthorityKey", keys.other_authority_key},
      {"otherServiceAccountKey", keys.other_service_account_key},
      {"crossCertificates", json::array(keys.cross_certificates.begin(), keys.cross_certificates.end())},
      {"successions", json::array(keys.successions.begin(), keys.successions.end())},
      {"canceled", keys.canceled},
      {"encryptionSecrets", base64_list(keys.encryption_secrets)},
      {"formerEncryptionRoots", base64_list(keys.former_encryption_roots)}};
  return trust::encode_pem(keyring_block, json::serialize(document));
}

error_or<keyring> find_keyring(std::string_view pem) {
  if (pem.find(keyring_block) == std::string_view::npos) return keyring{};
  const tl::unexpected<error> damaged("its keyring is damaged; copy the file from another API server host");
  const auto blocks = trust::parse_pem(pem);
  const auto block = std::ranges::find(blocks, keyring_block, &trust::pem_block::type);
  if (block == blocks.end()) return damaged;
  boost::system::error_code error;
  const auto document = json::parse(block->der, error);
  if (error) return damaged;
  if (api::int_at(document, {"format"}) != keyring_format)
    return failure("its keyring has a format that this version does not support");
  const auto text_at = [&](std::string_view name) { return std::string(api::string_at(document, {name})); };
  const auto secrets = secrets_at(document, "encryptionSecrets"), roots = secrets_at(document, "formerEncryptionRoots");
  if (!secrets || !roots) return damaged;
  const auto chain = api::strings_at(document, {"crossCertificates"});
  const auto successions = api::strings_at(document, {"successions"});
  return keyring{.version = {api::int_at(document, {"version"}), text_at("step")},
                 .other_authority_key = text_at("otherAuthorityKey"),
                 .other_service_account_key = text_at("otherServiceAccountKey"),
                 .cross_certificates = {chain.begin(), chain.end()},
                 .encryption_secrets = *secrets,
                 .former_encryption_roots = *roots,
                 .successions = {successions.begin(), successions.end()},
                 .canceled = api::bool_at(document, {"canceled"})};
}

} // namespace troupe::policies::joining
