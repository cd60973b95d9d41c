#include "policies/apiserver/authentication/reviews.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::authentication {

namespace {

namespace json = api::json;

json::value parsed_answer(std::string_view answer) {
  boost::system::error_code unreadable;
  return json::parse(text::valid_utf8(answer), unreadable);
}

std::vector<std::string> texts_of(const json::value* list) {
  std::vector<std::string> out;
  if (list && list->is_array())
    for (auto& each : list->get_array())
      if (each.is_string()) out.emplace_back(each.get_string());
  return out;
}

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

tl::expected<admission::user, std::string> reviewed_user(std::string_view answer) {
  const auto review = parsed_answer(answer);
  auto* who = api::object_at(review, {"status", "user"});
  if (!api::bool_at(review, {"status", "authenticated"}) || !who || api::string_at(*who, {"username"}).empty())
    return tl::unexpected(std::string(api::string_at(review, {"status", "error"}, "invalid bearer token")));
  admission::user out{std::string(api::string_at(*who, {"username"})), texts_of(who->if_contains("groups")),
                      std::string(api::string_at(*who, {"uid"}))};
  if (std::ranges::count(out.groups, "system:authenticated") == 0) out.groups.emplace_back("system:authenticated");
  if (auto* extra = api::object_at(*who, {"extra"}))
    for (auto& member : *extra)
      out.extra.emplace(member.key(), texts_of(&member.value()));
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
  return review_of("authorization", version, "SubjectAccessReview", std::move(spec));
}

authorization::verdict reviewed_access(std::string_view answer) {
  const auto review = parsed_answer(answer);
  const bool allowed = api::bool_at(review, {"status", "allowed"}) && !api::bool_at(review, {"status", "denied"});
  return {allowed ? authorization::decision::allow : authorization::decision::deny,
          std::string(api::string_at(review, {"status", "reason"}))};
}

} // namespace troupe::policies::authentication
