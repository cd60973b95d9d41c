#include "policies/runtime/interface/registry_login.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fnmatch.h>
#include <set>

namespace troupe::policies::oci {

namespace {

constexpr std::string_view docker_hub = "index.docker.io";

struct place_parts {
  std::string_view host, port, path;
};

place_parts split_place(std::string_view text) {
  auto slash = std::min(text.find('/'), text.size());
  place_parts out{text.substr(0, slash), {}, text.substr(slash)};
  if (auto colon = out.host.rfind(':'); colon != std::string_view::npos && !out.host.ends_with(']')) {
    out.port = out.host.substr(colon + 1);
    out.host = out.host.substr(0, colon);
  }
  return out;
}

/// A key of `auths` without scheme and version of the API.
std::string place_of(std::string_view key) {
  for (std::string_view scheme : {"https://", "http://"})
    if (key.starts_with(scheme)) key.remove_prefix(scheme.size());
  auto slash = std::min(key.find('/'), key.size());
  auto host = key.substr(0, slash), path = key.substr(slash);
  if (path.starts_with("/v1/") || path.starts_with("/v2/")) path.remove_prefix(3);
  return std::string(host) + (path == "/" ? "" : std::string(path));
}

/// Docker and the kubelet use Go's JSON decoder, which ignores the case of field names.
std::string_view login_field(const api::json::value& entry, std::string_view name) {
  if (!entry.is_object()) return {};
  for (const auto& field : entry.get_object())
    if (const std::string_view key = field.key(); text::iequals(key, name)) return api::string_at(entry, {key});
  return {};
}

bool labels_match(std::string_view pattern, std::string_view host) {
  return std::ranges::equal(text::split(pattern, '.'), text::split(host, '.'), [](auto wanted, auto label) {
    return ::fnmatch(std::string(wanted).c_str(), std::string(label).c_str(), 0) == 0;
  });
}

std::string_view default_port_suffix(std::string_view url) { return url.starts_with("http://") ? ":80" : ":443"; }

} // namespace

std::vector<registry_login> parse_logins(std::string_view json, login_file form) {
  std::vector<registry_login> out;
  auto document = api::parse_or_null(json);
  auto* entries = form == login_file::dockercfg ? document.if_object() : api::object_at(document, {"auths"});
  if (!entries) return out;
  for (auto& entry : *entries) {
    registry_login login{place_of(entry.key()), std::string(login_field(entry.value(), "username")),
                         std::string(login_field(entry.value(), "password"))};
    if (auto encoded = login_field(entry.value(), "auth"); !encoded.empty()) {
      auto both = text::decode_base64(encoded).value_or("");
      auto colon = both.find(':');
      if (colon == std::string::npos) continue;
      login.user = both.substr(0, colon);
      login.password = both.substr(colon + 1);
      // Docker fills its files up with zero bytes.
      login.password.erase(std::min(login.password.find('\0'), login.password.size()));
    }
    // With an identity token, `docker login` stores a user name without a password, which is not a usable login.
    const std::string token(login_field(entry.value(), "identitytoken"));
    if (!login.password.empty() || (!login.user.empty() && token.empty())) out.push_back(login);
    if (!token.empty()) out.push_back({login.place, "", token});
  }
  return out;
}

error_or<> check_login_file(std::string_view json, login_file form) {
  if (text::trim(json).empty()) return {};
  const auto document = api::parse_or_null(json);
  if (!document.is_object()) return failure("it is not a valid JSON object");
  const auto* entries = form == login_file::dockercfg ? &document : document.get_object().if_contains("auths");
  if (!entries || entries->is_null()) return {};
  if (!entries->is_object()) return failure("\"auths\" is not an object");
  for (const auto& entry : entries->get_object()) {
    const auto encoded = login_field(entry.value(), "auth");
    if (!entry.value().is_object() ||
        (!encoded.empty() && text::decode_base64(encoded).value_or("").find(':') == std::string::npos))
      return failure(place_of(entry.key()).append(" needs an \"auth\" field with USER:PASSWORD in base64"));
  }
  return {};
}

std::string name_on_mirror(std::string_view url, std::string_view repository) {
  auto name = place_of(std::string(url).append("/").append(repository));
  const auto port = default_port_suffix(url);
  if (split_place(name).port == port.substr(1)) name.erase(name.find('/') - port.size(), port.size());
  return name;
}

const registry_login* mirror_login(const std::vector<registry_login>& all, std::string_view url,
                                   std::string_view repository) {
  const auto name = name_on_mirror(url, repository);
  // The default port is optional in the login too.
  const auto port = default_port_suffix(url);
  const auto with_port = split_place(name).port.empty() ? std::string(name).insert(name.find('/'), port) : name;
  const registry_login* best = nullptr;
  for (const auto& each : all)
    if ((covers(each.place, name) || covers(each.place, with_port)) && (!best || each.place > best->place))
      best = &each;
  return best;
}

bool covers(std::string_view place, std::string_view image) {
  auto pattern = split_place(place), name = split_place(image);
  return pattern.port == name.port && name.path.starts_with(pattern.path) && labels_match(pattern.host, name.host);
}

std::vector<registry_login> logins_for(std::vector<registry_login> all, std::string_view image) {
  auto ref = parse_reference(image);
  if (!ref) return {};
  auto keep = [&](auto&& fits) {
    std::vector<registry_login> out;
    std::copy_if(all.begin(), all.end(), std::back_inserter(out), fits);
    std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return a.place > b.place; });
    return out;
  };
  auto out = keep([&](auto& login) { return covers(login.place, ref->name()); });
  if (out.empty() && ref->domain == "docker.io") out = keep([](auto& login) { return login.place == docker_hub; });
  return out;
}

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
