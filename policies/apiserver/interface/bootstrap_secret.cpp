#include "policies/apiserver/interface/bootstrap_secret.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <openssl/crypto.h>
#include <set>

namespace troupe::policies::authentication {

namespace {

constexpr std::size_t token_id_size = 6, token_secret_size = 16, group_suffix_max = 256;

std::string secret_value(const api::object& secret, std::string_view key) {
  return text::decode_base64(corev1::secret(secret).data()[key]).value_or("");
}

/// The prefix keeps a token out of groups such as system:masters.
bool is_bootstrap_group(std::string_view group) {
  constexpr std::string_view prefix = "system:bootstrappers:";
  if (!group.starts_with(prefix)) return false;
  group.remove_prefix(prefix.size());
  return !group.empty() && group.size() <= group_suffix_max && text::is_lower_alnum(group.back()) &&
         std::ranges::all_of(group, [](char c) { return text::is_lower_alnum(c) || c == ':' || c == '-'; });
}

} // namespace

std::optional<bootstrap_token> parse_bootstrap_token(std::string_view text) {
  if (text.size() != token_id_size + 1 + token_secret_size || text[token_id_size] != '.') return std::nullopt;
  const auto id = text.substr(0, token_id_size), secret = text.substr(token_id_size + 1);
  if (!std::ranges::all_of(id, troupe::text::is_lower_alnum) ||
      !std::ranges::all_of(secret, troupe::text::is_lower_alnum))
    return std::nullopt;
  return bootstrap_token{std::string(id), std::string(secret)};
}

std::optional<bootstrap_token> token_in(const api::object& secret, std::string_view usage, api::time_point now) {
  if (secret.ns() != "kube-system" || secret.deleting() || api::secret_type(secret) != "bootstrap.kubernetes.io/token")
    return std::nullopt;
  if (secret_value(secret, "usage-bootstrap-" + std::string(usage)) != "true") return std::nullopt;
  if (const auto expiration = secret_value(secret, "expiration"); !expiration.empty())
    if (api::parse_time(expiration).value_or(now) <= now) return std::nullopt;
  bootstrap_token token{secret_value(secret, "token-id"), secret_value(secret, "token-secret")};
  if (token.id.size() != token_id_size || token.secret.empty() || token.secret_name() != secret.name())
    return std::nullopt;
  return token;
}

std::optional<bootstrap_user> bootstrap_user_of(const bootstrap_token& token, const api::object& secret,
                                                api::time_point now) {
  const auto stored = token_in(secret, "authentication", now);
  if (!stored || stored->id != token.id || stored->secret.size() != token.secret.size() ||
      CRYPTO_memcmp(stored->secret.data(), token.secret.data(), token.secret.size()) != 0)
    return std::nullopt;
  std::set<std::string> groups{"system:bootstrappers"};
  if (const auto extra = secret_value(secret, "auth-extra-groups"); !extra.empty())
    for (const auto group : text::split(extra, ',')) {
      if (!is_bootstrap_group(group)) return std::nullopt;
      groups.emplace(group);
    }
  bootstrap_user user{"system:bootstrap:" + token.id, {groups.begin(), groups.end()}};
  user.groups.emplace_back("system:authenticated");
  return user;
}

} // namespace troupe::policies::authentication
