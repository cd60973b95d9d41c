#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/apiserver/authentication/issuer_claim.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::authentication {

namespace {

/// For clocks that differ.
constexpr double not_before_leeway = 60;

std::optional<double> seconds_at(const json::value& claims, std::string_view name) {
  auto* found = api::find(claims, {name});
  return found && found->is_number() ? std::optional(found->to_number<double>()) : std::nullopt;
}

/// One string, or a list of them; nothing for any other value.
std::optional<std::vector<std::string>> strings_in(const json::value* value) {
  std::vector<std::string> out;
  if (!value || value->is_null()) return out;
  for (auto& each : value->is_array() ? value->get_array() : json::array(1, *value)) {
    if (!each.is_string()) return std::nullopt;
    if (!each.get_string().empty()) out.emplace_back(each.get_string());
  }
  return out;
}

} // namespace

std::string issuer::discovery_url() const {
  if (auto given = api::string_at(declared_, {"issuer", "discoveryURL"}); !given.empty()) return std::string(given);
  return fmt::format("{}/.well-known/openid-configuration", url().substr(0, url().size() - url().ends_with('/')));
}

cel::result issuer::evaluate(std::string_view source, const json::value& about) const {
  const cel::binding bindings[] = {{"claims", &about}, {"user", &about}};
  return cel::evaluate(programs_.find(source)->second, bindings);
}

std::string issuer::broken_rule(std::string_view list, const json::value& about) const {
  for (auto& rule : api::list_at(declared_, {list})) {
    const auto claim = api::string_at(rule, {"claim"}), source = api::string_at(rule, {"expression"});
    auto* found = claim.empty() ? nullptr : api::find(about, {claim});
    if (!claim.empty() && (!found || *found != json::value(api::string_at(rule, {"requiredValue"}))))
      return fmt::format("required claim {} is missing or has the wrong value", claim);
    if (claim.empty() && !evaluate(source, about).is_true())
      return fmt::format("validation expression '{}' failed: {}", source, api::string_at(rule, {"message"}));
  }
  return {};
}

std::string issuer::objection(const json::value& claims, api::time_point now) const {
  if (issuer_url_of(api::string_at(claims, {"iss"})) != url()) return "the token is from a different issuer";
  const auto seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
  if (seconds_at(claims, "exp").value_or(0) <= seconds) return "the token has expired";
  if (seconds_at(claims, "nbf").value_or(0) > seconds + not_before_leeway) return "the token is not valid yet";
  const auto given = strings_in(api::find(claims, {"aud"})).value_or(std::vector<std::string>());
  const auto wanted = strings_in(api::find(declared_, {"issuer", "audiences"})).value();
  if (std::ranges::find_first_of(given, wanted) == given.end()) return "the token is for a different audience";
  // Anybody can claim an address.
  if (auto* verified = api::find(claims, {"email_verified"});
      verified && *verified != json::value(true) &&
      api::string_at(declared_, {"claimMappings", "username", "claim"}) == "email")
    return "email not verified";
  return broken_rule("claimValidationRules", claims);
}

error_or<std::vector<std::string>> issuer::mapped(const json::object* mapping, const json::value& claims) const {
  if (!mapping) return {};
  const auto claim = api::string_at(*mapping, {"claim"});
  const auto source = api::string_at(*mapping, {"expression"}, api::string_at(*mapping, {"valueExpression"}));
  if (claim.empty() && source.empty()) return {};
  const auto computed = claim.empty() ? evaluate(source, claims) : cel::result{};
  if (claim.empty() && !computed.ok()) return tl::unexpected(fmt::format("'{}': {}", source, computed.error));
  auto out = strings_in(claim.empty() ? &computed.value : api::find(claims, {claim}));
  if (!out) return tl::unexpected(fmt::format("'{}{}' is not a string or a list of strings", claim, source));
  for (auto& each : *out)
    each.insert(0, api::string_at(*mapping, {"prefix"}));
  return std::move(*out);
}

error_or<user> issuer::user_of(const json::object& token_claims, api::time_point now) const {
  const json::value claims(token_claims);
  if (auto why = objection(claims, now); !why.empty()) return tl::unexpected("oidc: " + why);
  std::string failure;
  auto values = [&](const json::object* mapping) {
    auto found = mapped(mapping, claims);
    if (!found) failure = found.error().message();
    return found.value_or(std::vector<std::string>());
  };
  const auto names = values(api::object_at(declared_, {"claimMappings", "username"})),
             uids = values(api::object_at(declared_, {"claimMappings", "uid"}));
  user out{names.size() == 1 ? names[0] : "", values(api::object_at(declared_, {"claimMappings", "groups"})),
           uids.empty() ? "" : uids[0]};
  json::object extra;
  for (auto& each : api::list_at(declared_, {"claimMappings", "extra"}))
    if (auto found = values(each.if_object()); !found.empty()) {
      extra[api::string_at(each, {"key"})] = json::array(found.begin(), found.end());
      out.extra.emplace(api::string_at(each, {"key"}), std::move(found));
    }
  if (failure.empty() && out.name.empty())
    failure = fmt::format("the token has no user name in '{}{}'",
                          api::string_at(declared_, {"claimMappings", "username", "claim"}),
                          api::string_at(declared_, {"claimMappings", "username", "expression"}));
  if (failure.empty())
    failure =
        broken_rule("userValidationRules", json::object{{"username", out.name},
                                                        {"uid", out.uid},
                                                        {"groups", json::array(out.groups.begin(), out.groups.end())},
                                                        {"extra", extra}});
  if (!failure.empty()) return tl::unexpected("oidc: " + failure);
  out.groups.emplace_back("system:authenticated");
  return out;
}

} // namespace troupe::policies::authentication
