#include "net/certificates/jwt.hpp"
#include "net/certificates/openssl.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <boost/json.hpp>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

namespace troupe::net::certificates {

namespace json = boost::json;

namespace {

constexpr std::size_t token_max = 16UL * 1024;
/// R and S of P-256, one after the other (RFC 7518 section 3.4).
constexpr int half = 32;
constexpr std::chrono::seconds leeway{60};

using signature_ptr = std::unique_ptr<ECDSA_SIG, releaser<ECDSA_SIG_free>>;

std::string_view algorithm(const key& with) { return with.type() == key::kind::ec_p256 ? "ES256" : "RS256"; }

const unsigned char* raw(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

tl::unexpected<error> bad_token(std::string_view why) {
  return failure(error_code::invalid_argument, std::string(why));
}

/// OpenSSL's ECDSA signatures are DER, those of JWS are two plain numbers.
std::string to_fixed(std::string_view der) {
  const auto* at = raw(der);
  const signature_ptr parts(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())));
  std::string out(2UL * half, '\0');
  if (!parts) return {};
  auto* into = reinterpret_cast<unsigned char*>(out.data());
  BN_bn2binpad(ECDSA_SIG_get0_r(parts.get()), into, half);
  BN_bn2binpad(ECDSA_SIG_get0_s(parts.get()), into + half, half);
  return out;
}

std::string to_der(std::string_view fixed, int width) {
  if (std::ssize(fixed) != 2L * width) return {};
  const signature_ptr parts(ECDSA_SIG_new());
  ECDSA_SIG_set0(parts.get(), BN_bin2bn(raw(fixed), width, nullptr), BN_bin2bn(raw(fixed) + width, width, nullptr));
  unsigned char* der = nullptr;
  const auto size = i2d_ECDSA_SIG(parts.get(), &der);
  std::string out(reinterpret_cast<char*>(der), size > 0 ? static_cast<std::size_t>(size) : 0);
  OPENSSL_free(der);
  return out;
}

std::string number(const key& of, const char* which) {
  BIGNUM* value = nullptr;
  if (EVP_PKEY_get_bn_param(of.native(), which, &value) != 1) return {};
  const number_ptr owned(value);
  // Coordinates have a fixed width (RFC 7518 section 6.2.1.2), RSA numbers have none.
  const auto size = of.type() == key::kind::ec_p256 ? half : BN_num_bytes(value);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  BN_bn2binpad(value, reinterpret_cast<unsigned char*>(bytes.data()), size);
  return text::encode_base64url(bytes);
}

std::optional<json::object> parse_part(std::string_view part) {
  const auto text = text::decode_base64url_strict(part);
  if (!text) return {};
  boost::system::error_code error;
  auto value = json::parse(*text, error);
  if (error || !value.is_object()) return {};
  return std::move(value.as_object());
}

} // namespace

std::string_view string_member(const json::object& of, std::string_view name) {
  const auto* value = of.if_contains(name);
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::optional<json::object> token_parts::claims() const {
  return parse_part(signed_text.substr(signed_text.find('.') + 1));
}

error_or<token_parts> split_token(std::string_view token) {
  if (token.size() > token_max) return bad_token("the token is too long");
  const auto first = token.find('.');
  const auto last = token.rfind('.');
  if (first == std::string_view::npos || first == last || token.find('.', first + 1) != last)
    return bad_token("the token does not have three parts");
  auto header = parse_part(token.substr(0, first));
  auto signature = text::decode_base64url_strict(token.substr(last + 1));
  if (!header || !signature) return bad_token("the token's header or signature cannot be read");
  return token_parts{std::move(*header), token.substr(0, last), std::move(*signature)};
}

bool is_signed_by(const token_parts& token, evp_pkey_st* key) {
  const auto name = string_member(token.header, "alg");
  const auto family = name.substr(0, 2), bits = name.substr(family.size());
  const auto* hash = bits == "256"   ? EVP_sha256()
                     : bits == "384" ? EVP_sha384()
                     : bits == "512" ? EVP_sha512()
                                     : nullptr;
  const bool curve = EVP_PKEY_get_base_id(key) == EVP_PKEY_EC;
  if (!hash || (curve ? family != "ES" : family != "RS" && family != "PS")) return false;
  const auto form = curve ? to_der(token.signature, (EVP_PKEY_get_bits(key) + 7) / 8) : token.signature;
  const digest_ptr digest(EVP_MD_CTX_new());
  EVP_PKEY_CTX* how = nullptr;
  const bool ok =
      EVP_DigestVerifyInit(digest.get(), &how, hash, nullptr, key) == 1 &&
      (family != "PS" || EVP_PKEY_CTX_set_rsa_padding(how, RSA_PKCS1_PSS_PADDING) == 1) &&
      EVP_DigestVerify(digest.get(), raw(form), form.size(), raw(token.signed_text), token.signed_text.size()) == 1;
  ERR_clear_error();
  return ok;
}

error_or<std::string> sign_token(const json::object& claims, const key& signer) {
  const json::object header{{"alg", algorithm(signer)}, {"kid", signer.id()}};
  auto token = text::encode_base64url(json::serialize(header)) + "." + text::encode_base64url(json::serialize(claims));
  const digest_ptr digest(EVP_MD_CTX_new());
  std::size_t size = 0;
  if (EVP_DigestSignInit(digest.get(), nullptr, EVP_sha256(), nullptr, signer.native()) != 1 ||
      EVP_DigestSign(digest.get(), nullptr, &size, raw(token), token.size()) != 1)
    return crypto_failure("sign a token");
  std::string signature(size, '\0');
  if (EVP_DigestSign(digest.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, raw(token),
                     token.size()) != 1)
    return crypto_failure("sign a token");
  signature.resize(size);
  if (signer.type() == key::kind::ec_p256) signature = to_fixed(signature);
  return token + "." + text::encode_base64url(signature);
}

key_set::key_set(std::vector<key> keys) {
  for (auto& each : keys)
    keys_.push_back({each.id(), std::move(each)});
}

error_or<json::object> key_set::verify_token(std::string_view token) const {
  const auto parts = split_token(token);
  if (!parts) return failure(parts.error());
  const auto id = string_member(parts->header, "kid");
  for (const auto& each : keys_) {
    if ((!id.empty() && id != each.id) || string_member(parts->header, "alg") != algorithm(each.key)) continue;
    if (!is_signed_by(*parts, each.key.native())) continue;
    auto claims = parts->claims();
    if (!claims) return bad_token("the token's claims cannot be read");
    return std::move(*claims);
  }
  return failure(error_code::untrusted, "the token is not signed by a known key");
}

json::object key_set::document() const {
  json::array all;
  for (const auto& each : keys_) {
    json::object one{{"use", "sig"}, {"kid", each.id}, {"alg", algorithm(each.key)}};
    if (each.key.type() == key::kind::ec_p256) {
      one["kty"] = "EC";
      one["crv"] = "P-256";
      one["x"] = number(each.key, OSSL_PKEY_PARAM_EC_PUB_X);
      one["y"] = number(each.key, OSSL_PKEY_PARAM_EC_PUB_Y);
    } else {
      one["kty"] = "RSA";
      one["n"] = number(each.key, OSSL_PKEY_PARAM_RSA_N);
      one["e"] = number(each.key, OSSL_PKEY_PARAM_RSA_E);
    }
    all.push_back(std::move(one));
  }
  return {{"keys", std::move(all)}};
}

error_or<> check_times(const json::object& claims, std::chrono::system_clock::time_point now) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  const auto at = [&](std::string_view name) -> std::optional<double> {
    const auto* value = claims.if_contains(name);
    if (value == nullptr || !value->is_number()) return {};
    return value->to_number<double>();
  };
  const auto current = static_cast<double>(seconds), slack = static_cast<double>(leeway.count());
  if (const auto exp = at("exp"); exp && current > *exp + slack)
    return failure(error_code::expired, "service account token has expired");
  for (const auto* name : {"nbf", "iat"})
    if (const auto from = at(name); from && current < *from - slack)
      return failure(error_code::expired, "service account token is not valid yet");
  return {};
}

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
