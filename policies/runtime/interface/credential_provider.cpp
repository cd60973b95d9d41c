#include "policies/runtime/interface/credential_provider.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::oci {

namespace {

constexpr std::int64_t nanoseconds = 1'000'000'000;

std::int64_t seconds_of(std::string_view duration, std::int64_t otherwise) {
  auto parsed = duration.empty() ? std::nullopt : text::parse_duration(duration);
  return parsed ? parsed->count() / nanoseconds : otherwise;
}

} // namespace

tl::expected<std::vector<credential_provider>, std::string>
parse_credential_providers(const api::json::object& config) {
  std::vector<credential_provider> out;
  auto* list = api::array_at(config, {"providers"});
  if (!list || list->empty()) return tl::unexpected(std::string("at least 1 item in plugins is required"));
  for (auto& each : *list) {
    credential_provider p{.name = std::string(api::string_at(each, {"name"})),
                          .api_version = std::string(api::string_at(each, {"apiVersion"})),
                          .images = api::strings_at(each, {"matchImages"}),
                          .args = api::strings_at(each, {"args"})};
    if (p.name.empty() || p.name.find('/') != std::string::npos || p.name == "." || p.name == "..")
      return tl::unexpected(fmt::format("provider name \"{}\" is not a valid executable name", p.name));
    if (p.images.empty()) return tl::unexpected(fmt::format("provider {} has no matchImages", p.name));
    if (!p.api_version.starts_with("credentialprovider.kubelet.k8s.io/"))
      return tl::unexpected(fmt::format("provider {} has an unsupported apiVersion \"{}\"", p.name, p.api_version));
    for (auto& e : api::list_at(each, {"env"}))
      p.env.emplace_back(api::string_at(e, {"name"}), api::string_at(e, {"value"}));
    p.cache_seconds = seconds_of(api::string_at(each, {"defaultCacheDuration"}), 0);
    out.push_back(std::move(p));
  }
  return out;
}

bool knows_image(const credential_provider& p, std::string_view image) {
  return std::any_of(p.images.begin(), p.images.end(), [&](auto& place) { return covers(place, image); });
}

std::string provider_request(const credential_provider& p, std::string_view image) {
  return api::json::serialize(
      api::json::object{{"kind", "CredentialProviderRequest"}, {"apiVersion", p.api_version}, {"image", image}});
}

tl::expected<provider_answer, std::string> parse_provider_answer(const credential_provider& p, std::string_view image,
                                                                 std::string_view output) {
  auto document = api::parse_or_null(output);
  if (api::string_at(document, {"kind"}) != "CredentialProviderResponse")
    return tl::unexpected(fmt::format("{} did not return a CredentialProviderResponse", p.name));
  provider_answer out;
  auto kind = api::string_at(document, {"cacheKeyType"});
  if (kind == "Image")
    out.valid_for = image;
  else if (kind == "Registry")
    out.valid_for = image.substr(0, image.find('/'));
  else if (kind != "Global")
    return tl::unexpected(fmt::format("{} returned an invalid cacheKeyType \"{}\"", p.name, kind));
  out.cache_seconds = seconds_of(api::string_at(document, {"cacheDuration"}), p.cache_seconds);
  for (auto& [place, who] : api::object_or_empty(document, {"auth"}))
    out.logins.push_back({.place = std::string(place),
                          .user = std::string(api::string_at(who, {"username"})),
                          .password = std::string(api::string_at(who, {"password"}))});
  return out;
}

} // namespace troupe::policies::oci
