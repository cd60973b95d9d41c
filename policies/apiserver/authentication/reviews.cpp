#include "policies/apiserver/authentication/reviews.hpp"
#include "policies/apiserver/authorization/access_review.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::authentication {

namespace {

namespace json = api::json;

std::string review_of(std::string_view group, std::string_view version, std::string_view kind, json::object spec) {
  return text::valid_utf8(json::serialize(
      json::object{{"apiVersion", fmt::format("{}.k8s.io/{}", group, version)}, {"kind", kind}, {"spec", spec}}));
}

} // namespace

std::string token_review(std::string_view token, std::string_view version) {
  json::object spec;
  spec["token"] = token;
  return review_of("authentication", version, "TokenReview", std::move(spec));
}

error_or<admission::user> reviewed_user(std::string_view answer) {
  const auto review = api::parse_or_null(text::valid_utf8(answer));
  auto* who = api::object_at(review, {"status", "user"});
  if (!api::bool_at(review, {"status", "authenticated"}) || !who || api::string_at(*who, {"username"}).empty())
    return failure(std::string(api::string_at(review, {"status", "error"}, "invalid bearer token")));
  admission::user out{std::string(api::string_at(*who, {"username"})),
                      api::strings_at(review, {"status", "user", "groups"}),
                      std::string(api::string_at(*who, {"uid"}))};
  if (std::ranges::count(out.groups, "system:authenticated") == 0) out.groups.emplace_back("system:authenticated");
  for (auto& member : api::object_or_empty(*who, {"extra"}))
    out.extra.emplace(member.key(), api::strings_at(member.value(), {}));
  return out;
}

std::string access_review(const authorization::attributes& wanted,
                          const std::map<std::string, std::vector<std::string>>& extra, std::string_view version) {
  json::object spec{
      {"user", wanted.who.name},
      {version == "v1" ? "groups" : "group", json::array(wanted.who.groups.begin(), wanted.who.groups.end())}};
  if (!wanted.who.uid.empty()) spec["uid"] = wanted.who.uid;
  for (auto& [key, values] : extra)
    api::set_at(spec, {"extra", key}, json::array(values.begin(), values.end()));
  const std::pair<std::string_view, std::string_view> members[] = {{"namespace", wanted.ns},
                                                                   {"verb", wanted.verb},
                                                                   {"group", wanted.api_group},
                                                                   {"resource", wanted.resource},
                                                                   {"subresource", wanted.subresource},
                                                                   {"name", wanted.name},
                                                                   {"path", wanted.path}};
  for (auto [member, value] : members)
    if (!value.empty())
      api::set_at(spec, {wanted.is_resource() ? "resourceAttributes" : "nonResourceAttributes", member},
                  json::string(value));
  if (wanted.is_resource()) {
    auto& resource = api::ensure_object(spec, {"resourceAttributes"});
    if (!wanted.api_version.empty()) resource["version"] = wanted.api_version;
    authorization::add_selectors(wanted, resource);
  }
  return review_of("authorization", version, "SubjectAccessReview", std::move(spec));
}

authorization::verdict reviewed_access(std::string_view answer) {
  const auto review = api::parse_or_null(text::valid_utf8(answer));
  const bool allowed = api::bool_at(review, {"status", "allowed"}) && !api::bool_at(review, {"status", "denied"});
  return {allowed ? authorization::decision::allow : authorization::decision::deny,
          std::string(api::string_at(review, {"status", "reason"}))};
}

} // namespace troupe::policies::authentication
