#include "net/certificates/published_keys.hpp"
#include "net/certificates/openssl.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <openssl/core_names.h>
#include <openssl/param_build.h>

namespace troupe::net::certificates {

namespace {

std::string jwk_bytes(const boost::json::object& jwk, std::string_view name) {
  return text::decode_base64url_strict(string_member(jwk, name)).value_or("");
}

number_ptr number_of(const std::string& bytes) {
  return number_ptr(
      BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()), nullptr));
}

/// Null if it is none.
std::shared_ptr<EVP_PKEY> key_of_jwk(const boost::json::object& jwk) {
  const std::string type(string_member(jwk, "kty")), curve(string_member(jwk, "crv"));
  if ((type != "RSA" && type != "EC") || string_member(jwk, "use") == "enc") return nullptr;
  const std::unique_ptr<OSSL_PARAM_BLD, releaser<OSSL_PARAM_BLD_free>> builder(OSSL_PARAM_BLD_new());
  const auto modulus = number_of(jwk_bytes(jwk, "n")), exponent = number_of(jwk_bytes(jwk, "e"));
  const auto point = "\x04" + jwk_bytes(jwk, "x") + jwk_bytes(jwk, "y");
  if (type == "RSA") {
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  } else {
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  }
  const std::unique_ptr<OSSL_PARAM, releaser<OSSL_PARAM_free>> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const std::unique_ptr<EVP_PKEY_CTX, releaser<EVP_PKEY_CTX_free>> maker(
      EVP_PKEY_CTX_new_from_name(nullptr, type.c_str(), nullptr));
  EVP_PKEY* made = nullptr;
  if (parameters && EVP_PKEY_fromdata_init(maker.get()) == 1)
    EVP_PKEY_fromdata(maker.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get());
  ERR_clear_error();
  return made ? std::shared_ptr<EVP_PKEY>(made, EVP_PKEY_free) : nullptr;
}

} // namespace

published_keys::published_keys(const boost::json::value& document) {
  const auto* all = document.is_object() ? document.get_object().if_contains("keys") : nullptr;
  if (!all || !all->is_array()) return;
  for (auto& each : all->get_array())
    if (auto made = each.is_object() ? key_of_jwk(each.get_object()) : nullptr)
      keys_.emplace_back(string_member(each.get_object(), "kid"), std::move(made));
}

bool published_keys::have_signed(const token_parts& token, std::span<const std::string> algorithms) const {
  if (!algorithms.empty() && std::ranges::count(algorithms, string_member(token.header, "alg")) == 0) return false;
  const auto id = string_member(token.header, "kid");
  return std::ranges::any_of(
      keys_, [&](auto& each) { return (id.empty() || id == each.first) && is_signed_by(token, each.second.get()); });
}

} // namespace troupe::net::certificates
