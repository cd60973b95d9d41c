#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::oci {

namespace {

constexpr std::int64_t nanoseconds = 1'000'000'000;

std::int64_t seconds_of(std::string_view duration, std::int64_t otherwise) {
  auto parsed = duration.empty() ? std::nullopt : text::parse_duration(duration);
  return parsed ? parsed->count() / nanoseconds : otherwise;
}

error_or<token_attributes> parse_token_attributes(const api::json::value& given, std::string_view api_version) {
  if (api_version != "credentialprovider.kubelet.k8s.io/v1")
    return failure("apiVersion must be credentialprovider.kubelet.k8s.io/v1");
  token_attributes out{.audience = std::string(api::string_at(given, {"serviceAccountTokenAudience"}))};
  if (out.audience.empty()) return failure("serviceAccountTokenAudience is required");
  const auto cache_type = api::string_at(given, {"cacheType"});
  out.caches_by_token = cache_type == "Token";
  if (!out.caches_by_token && cache_type != "ServiceAccount")
    return failure("cacheType must be ServiceAccount or Token");
  const auto* required = api::find(given, {"requireServiceAccount"});
  if (!required || !required->is_bool()) return failure("requireServiceAccount must be true or false");
  out.requires_account = required->get_bool();
  std::set<std::string> seen;
  for (const auto& member : given.as_object()) {
    const std::string_view field = member.key();
    if (field == "serviceAccountTokenAudience" || field == "cacheType" || field == "requireServiceAccount") continue;
    const bool is_required = field == "requiredServiceAccountAnnotationKeys";
    if (!is_required && field != "optionalServiceAccountAnnotationKeys")
      return failure(fmt::format("unknown field \"{}\"", field));
    if (!member.value().is_null() && !member.value().is_array())
      return failure(fmt::format("{} must be a list", field));
    for (const auto& item : api::list_at(given, {field})) {
      const auto key = item.is_string() ? std::string(item.get_string()) : std::string();
      if (!validation::is_qualified_name(text::lower(key)).empty())
        return failure(fmt::format("{} is not a valid annotation key", api::json::serialize(item)));
      if (!seen.insert(key).second) return failure(fmt::format("the annotation key \"{}\" is listed twice", key));
      (is_required ? out.required_annotations : out.optional_annotations).push_back(key);
    }
  }
  if (!out.requires_account && !out.required_annotations.empty())
    return failure("requiredServiceAccountAnnotationKeys needs requireServiceAccount: true");
  return out;
}

api::json::object annotations_as_json(const provider_token& sent) {
  api::json::object out;
  for (const auto& [key, value] : sent.annotations)
    out[key] = value;
  return out;
}

} // namespace

error_or<std::vector<credential_provider>> parse_credential_providers(const api::json::object& config) {
  std::vector<credential_provider> out;
  auto* list = api::array_at(config, {"providers"});
  if (!list || list->empty()) return failure("at least 1 item in plugins is required");
  for (auto& each : *list) {
    credential_provider p{.name = std::string(api::string_at(each, {"name"})),
                          .api_version = std::string(api::string_at(each, {"apiVersion"})),
                          .images = api::strings_at(each, {"matchImages"}),
                          .args = api::strings_at(each, {"args"})};
    if (p.name.empty() || p.name.find('/') != std::string::npos || p.name == "." || p.name == "..")
      return failure(fmt::format("provider name \"{}\" is not a valid executable name", p.name));
    if (p.images.empty()) return failure(fmt::format("provider {} has no matchImages", p.name));
    if (!p.api_version.starts_with("credentialprovider.kubelet.k8s.io/"))
      return failure(fmt::format("provider {} has an unsupported apiVersion \"{}\"", p.name, p.api_version));
    for (auto& e : api::list_at(each, {"env"}))
      p.env.emplace_back(api::string_at(e, {"name"}), api::string_at(e, {"value"}));
    p.cache_seconds = seconds_of(api::string_at(each, {"defaultCacheDuration"}), 0);
    if (const auto* given = api::find(each, {"tokenAttributes"}); given && !given->is_null()) {
      auto attributes = parse_token_attributes(*given, p.api_version);
      if (!attributes)
        return failure(fmt::format("provider {} has invalid tokenAttributes", p.name), attributes.error());
      p.token = std::move(*attributes);
    }
    // Tokens are stored by the provider's name, so a second entry would receive the first one's token.
    if (std::ranges::any_of(out, [&](const auto& other) { return other.name == p.name && other.token && p.token; }))
      return failure(fmt::format("provider {} is listed twice", p.name));
    out.push_back(std::move(p));
  }
  return out;
}

bool knows_image(const credential_provider& p, std::string_view image) {
  return std::any_of(p.images.begin(), p.images.end(), [&](auto& place) { return covers(place, image); });
}

error_or<std::map<std::string, std::string>> provider_annotations(const token_attributes& attributes,
                                                                  const api::json::object& service_account) {
  const auto& all = api::object_or_empty(service_account, {"metadata", "annotations"});
  std::map<std::string, std::string> out;
  for (const auto& key : attributes.required_annotations) {
    if (!all.contains(key)) return tl::unexpected(key);
    out[key] = api::string_at(all, {key});
  }
  for (const auto& key : attributes.optional_annotations)
    if (all.contains(key)) out[key] = api::string_at(all, {key});
  return out;
}

bool serves_account(const credential_provider& p, const pull_account& account) {
  if (!p.token) return true;
  return account.name.empty() ? !p.token->requires_account : token_for(p, account) != nullptr;
}

const provider_token* token_for(const credential_provider& p, const pull_account& account) {
  const auto found = account.tokens.find(p.name);
  return p.token && !account.uid.empty() && found != account.tokens.end() ? &found->second : nullptr;
}

std::string cache_owner(const credential_provider& p, const pull_account& account) {
  const auto* sent = token_for(p, account);
  if (!sent) return {};
  api::json::object owner{{"namespace", account.ns}, {"name", account.name}, {"uid", account.uid}};
  owner["annotations"] = annotations_as_json(*sent);
  if (p.token && p.token->caches_by_token) owner["token"] = sent->token;
  return api::json::serialize(owner);
}

std::string provider_request(const credential_provider& p, std::string_view image, const provider_token* sent) {
  api::json::object out{{"kind", "CredentialProviderRequest"}, {"apiVersion", p.api_version}, {"image", image}};
  if (sent) out["serviceAccountToken"] = sent->token;
  if (sent && !sent->annotations.empty()) out["serviceAccountAnnotations"] = annotations_as_json(*sent);
  return api::json::serialize(out);
}

error_or<provider_answer> parse_provider_answer(const credential_provider& p, std::string_view image,
                                                std::string_view output, const provider_token* sent) {
  auto document = api::parse_or_null(output);
  if (api::string_at(document, {"kind"}) != "CredentialProviderResponse")
    return failure(fmt::format("{} did not return a CredentialProviderResponse", p.name));
  provider_answer out;
  auto kind = api::string_at(document, {"cacheKeyType"});
  if (kind == "Image")
    out.valid_for = image;
  else if (kind == "Registry")
    out.valid_for = image.substr(0, image.find('/'));
  else if (kind != "Global")
    return failure(fmt::format("{} returned an invalid cacheKeyType \"{}\"", p.name, kind));
  out.cache_seconds = seconds_of(api::string_at(document, {"cacheDuration"}), p.cache_seconds);
  for (auto& [place, who] : api::object_or_empty(document, {"auth"}))
    out.logins.push_back({.place = std::string(place),
                          .user = std::string(api::string_at(who, {"username"})),
                          .password = std::string(api::string_at(who, {"password"}))});
  // The token is bound to one pod, so it must not be cached for others.
  if (sent && p.token && !p.token->caches_by_token &&
      std::ranges::count(out.logins, sent->token, &registry_login::password) > 0)
    return failure(fmt::format("{} returned the token as a password, which requires cacheType: Token", p.name));
  return out;
}

} // namespace troupe::policies::oci
