#include "actors/apiserver/auth/service_tokens.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::apiserver {

token_verifier::claims_ptr token_verifier::verify(std::string_view token) {
  std::string key(token);
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = verified_.find(key); found != verified_.end()) return found->second;
  }
  auto verified = keys_.verify_token(token);
  if (!verified) return nullptr;
  auto claims = std::make_shared<const boost::json::object>(std::move(*verified));
  const std::lock_guard lock(mutex_);
  // Emptying the cache costs each active client one verification, so the order of use is not worth tracking.
  if (token_bytes_ + token.size() > token_bytes_max) {
    verified_.clear();
    token_bytes_ = 0;
  }
  if (verified_.emplace(std::move(key), claims).second) token_bytes_ += token.size();
  return claims;
}

namespace {

namespace certificates = net::certificates;
namespace json = api::json;

constexpr std::string_view subject_prefix = "system:serviceaccount:";
/// Tokens in Secrets have another issuer, claims of one level and no end.
constexpr std::string_view kept_issuer = "kubernetes/serviceaccount";
constexpr std::string_view namespace_claim = "kubernetes.io/serviceaccount/namespace",
                           secret_claim = "kubernetes.io/serviceaccount/secret.name",
                           account_claim = "kubernetes.io/serviceaccount/service-account.name",
                           uid_claim = "kubernetes.io/serviceaccount/service-account.uid";

/// The default token of a pod is requested with this lifetime. It stays valid for a year, or until the pod is deleted,
/// because some clients never reload it. The response states the requested lifetime, so the kubelet still renews it.
constexpr std::int64_t default_pod_token_seconds = 3607, extended_token_seconds = 365LL * 24 * 3600;

std::int64_t unix_seconds(api::time_point t) {
  return std::chrono::duration_cast<std::chrono::seconds>(t.time_since_epoch()).count();
}

std::vector<std::string> audiences_of(const json::object& claims) {
  auto* aud = claims.if_contains("aud");
  if (!aud) return {};
  return aud->is_string() ? std::vector{std::string(aud->get_string())} : api::strings_at(*aud, {});
}

void fill_user(token_identity& out, std::string_view subject) {
  out.who.name = subject;
  out.who.uid = out.service_account_uid;
  out.who.groups = {"system:serviceaccounts", "system:serviceaccounts:" + out.ns, "system:authenticated"};
}

/// They are for the API server alone.
std::optional<token_identity> identity_of_kept(const json::object& claims, std::string_view token,
                                               const std::vector<std::string>& audiences, const std::string& issuer) {
  if (!audiences.empty() && std::find(audiences.begin(), audiences.end(), issuer) == audiences.end())
    return std::nullopt;
  token_identity out;
  out.ns = api::string_at(claims, {namespace_claim});
  out.service_account = api::string_at(claims, {account_claim});
  out.service_account_uid = api::string_at(claims, {uid_claim});
  out.bound_type = "secrets";
  out.bound_name = api::string_at(claims, {secret_claim});
  out.audiences = {issuer};
  out.kept = token;
  auto subject = api::string_at(claims, {"sub"});
  if (out.bound_name.empty() || subject != fmt::format("{}{}:{}", subject_prefix, out.ns, out.service_account))
    return std::nullopt;
  fill_user(out, subject);
  return out;
}

} // namespace

service_tokens::service_tokens(std::string issuer, const certificates::key& signer,
                               std::vector<certificates::key> older, certificates::random_source random)
    : issuer_(std::move(issuer)), random_(std::move(random)) {
  reload(signer, std::move(older));
}

void service_tokens::reload(const certificates::key& signer, std::vector<certificates::key> older) {
  older.insert(older.begin(), signer);
  verifier_.set(std::make_shared<token_verifier>(std::move(older)));
  signer_.set(signer);
}

token_authority::grant service_tokens::issue(const api::object& account, const std::vector<std::string>& audiences,
                                             std::int64_t seconds, const json::object* bound, node_claim node,
                                             api::time_point now) const {
  json::object private_claims{{"namespace", account.ns()},
                              {"serviceaccount", {{"name", account.name()}, {"uid", account.uid()}}}};
  if (bound) {
    json::object reference{{"name", api::string_at(*bound, {"name"})}, {"uid", api::string_at(*bound, {"uid"})}};
    auto kind = api::string_at(*bound, {"kind"});
    private_claims[kind == "Pod" ? "pod" : kind == "Node" ? "node" : "secret"] = std::move(reference);
  }
  if (!node.name.empty()) {
    private_claims["node"] = {{"name", node.name}};
    if (!node.uid.empty()) private_claims["node"].as_object()["uid"] = node.uid;
  }
  auto issued = unix_seconds(now);
  const bool is_extended = seconds == default_pod_token_seconds && private_claims.contains("pod") &&
                           std::ranges::all_of(audiences, [&](const auto& audience) { return audience == issuer_; });
  if (is_extended) private_claims["warnafter"] = issued + seconds;
  json::object claims{{"aud", json::array(audiences.begin(), audiences.end())},
                      {"exp", issued + (is_extended ? extended_token_seconds : seconds)},
                      {"iat", issued},
                      {"iss", issuer_},
                      {"jti", certificates::random_uuid(random_)},
                      {"kubernetes.io", std::move(private_claims)},
                      {"nbf", issued},
                      {"sub", fmt::format("{}{}:{}", subject_prefix, account.ns(), account.name())}};
  auto token = certificates::sign_token(claims, signer_.get());
  return {token ? std::move(*token) : std::string{}, now + std::chrono::seconds(seconds)};
}

std::string service_tokens::keep(const api::object& account, std::string_view secret) const {
  json::object claims{
      {"iss", kept_issuer},       {namespace_claim, account.ns()},
      {secret_claim, secret},     {account_claim, account.name()},
      {uid_claim, account.uid()}, {"sub", fmt::format("{}{}:{}", subject_prefix, account.ns(), account.name())}};
  return certificates::sign_token(claims, signer_.get()).value_or(std::string());
}

std::optional<token_identity> service_tokens::verify(std::string_view token, const std::vector<std::string>& audiences,
                                                     api::time_point now) const {
  const auto claims = verifier_.get()->verify(token);
  if (claims && api::string_at(*claims, {"iss"}) == kept_issuer)
    return identity_of_kept(*claims, token, audiences, issuer_);
  if (!claims || api::string_at(*claims, {"iss"}) != issuer_ || !certificates::check_times(*claims, now))
    return std::nullopt;
  token_identity out;
  auto has = audiences_of(*claims);
  for (auto& wanted : audiences.empty() ? std::vector{issuer_} : audiences)
    if (std::find(has.begin(), has.end(), wanted) != has.end()) out.audiences.push_back(wanted);
  if (out.audiences.empty()) return std::nullopt;
  auto* own = api::object_at(*claims, {"kubernetes.io"});
  auto subject = api::string_at(*claims, {"sub"});
  if (!own || !subject.starts_with(subject_prefix)) return std::nullopt;
  out.ns = api::string_at(*own, {"namespace"});
  out.service_account = api::string_at(*own, {"serviceaccount", "name"});
  out.service_account_uid = api::string_at(*own, {"serviceaccount", "uid"});
  // The node in a token of a pod only tells where the pod runs.
  for (auto [claim, type] : {std::pair{"node", "nodes"}, {"secret", "secrets"}, {"pod", "pods"}})
    if (auto uid = api::string_at(*own, {claim, "uid"}); !uid.empty()) {
      out.bound_type = type;
      out.bound_name = api::string_at(*own, {claim, "name"});
      out.bound_uid = uid;
    }
  fill_user(out, subject);
  out.who.extra["authentication.kubernetes.io/credential-id"] = {"JTI=" +
                                                                 std::string(api::string_at(*claims, {"jti"}))};
  if (out.bound_type == "pods") {
    out.who.extra["authentication.kubernetes.io/pod-name"] = {out.bound_name};
    out.who.extra["authentication.kubernetes.io/pod-uid"] = {out.bound_uid};
  }
  if (auto node = api::string_at(*own, {"node", "name"}); !node.empty())
    out.who.extra["authentication.kubernetes.io/node-name"] = {std::string(node)};
  if (auto uid = api::string_at(*own, {"node", "uid"}); !uid.empty())
    out.who.extra["authentication.kubernetes.io/node-uid"] = {std::string(uid)};
  return out;
}

std::string service_tokens::key_set() const { return json::serialize(verifier_.get()->keys().document()); }

std::string service_tokens::discovery_document() const {
  auto algorithm = signer_.get().type() == certificates::key::kind::rsa ? "RS256" : "ES256";
  return json::serialize(json::object{{"issuer", issuer_},
                                      {"jwks_uri", issuer_ + "/openid/v1/jwks"},
                                      {"response_types_supported", json::array{"id_token"}},
                                      {"subject_types_supported", json::array{"public"}},
                                      {"id_token_signing_alg_values_supported", json::array{algorithm}}});
}

} // namespace troupe::actors::apiserver
