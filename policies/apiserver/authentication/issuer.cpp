#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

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

// Reads strictly: a rule with a slip in its name would let in whom it is to keep out.

namespace {

api::field_error wrong_field(std::string field, std::string detail) {
  return {api::field_error_type::forbidden, std::move(field), {}, std::move(detail)};
}

/// The fields that an entry may have; a list shows the form of its items.
const json::value& form_of_entry() {
  static const auto form = json::parse(R"({
    "issuer": {"url": "", "discoveryURL": "", "certificateAuthority": "", "audiences": [""], "audienceMatchPolicy": ""},
    "claimValidationRules": [{"claim": "", "requiredValue": "", "expression": "", "message": ""}],
    "claimMappings": {"username": {"claim": "", "prefix": "", "expression": ""}, "uid": {"claim": "", "expression": ""},
      "groups": {"claim": "", "prefix": "", "expression": ""}, "extra": [{"key": "", "valueExpression": ""}]},
    "userValidationRules": [{"expression": "", "message": ""}]})");
  return form;
}

cel::type_ptr user_type() {
  const auto text = cel::string_type(), texts = cel::list_of(text);
  return cel::object_type("kubernetes.UserInfo",
                          {{"username", text}, {"uid", text}, {"groups", texts}, {"extra", cel::map_of(text, texts)}});
}

bool is_reserved(std::string_view extra_key) {
  const auto domain = fmt::format(".{}", extra_key.substr(0, extra_key.find('/')));
  return domain.ends_with(".k8s.io") || domain.ends_with(".kubernetes.io");
}

struct entry_reader {
  std::map<std::string, cel::program, std::less<>> programs;
  api::field_errors errors;
  bool name_from_email = false, looks_at_verified = false;

  void visit(const json::value& given, const json::value& form, const std::string& at) {
    if (given.kind() != form.kind())
      return errors.push_back(wrong_field(at, fmt::format("must be of type {}", std::string(to_string(form.kind())))));
    if (auto* items = given.if_array())
      for (std::size_t i = 0; i < items->size(); ++i)
        visit((*items)[i], form.at(0), fmt::format("{}[{}]", at, i));
    if (at.ends_with("xpression") && !given.get_string().empty()) compile(given.get_string(), at);
    auto* members = given.if_object();
    if (!members) return;
    for (auto& member : *members) {
      const auto below = at + (at.empty() ? "" : ".") + std::string(member.key());
      if (auto* known = form.get_object().if_contains(member.key()))
        visit(member.value(), *known, below);
      else
        errors.push_back(wrong_field(below, "unknown field"));
    }
    check_source(*members, form.get_object(), at);
  }

  void compile(std::string_view source, const std::string& at) {
    const bool of_user = at.starts_with("userValidationRules"), is_rule = !at.starts_with("claimMappings");
    const cel::variable about[] = {{of_user ? "user" : "claims", of_user ? user_type() : cel::dyn_type()}};
    auto made = cel::compile(source, about);
    if (!made) return errors.push_back(wrong_field(at, "compilation failed: " + made.error().message()));
    if (const auto gives = made->result_type().kind; is_rule && gives != cel::kind::boolean && gives != cel::kind::dyn)
      errors.push_back(wrong_field(at, "must evaluate to bool"));
    const bool of_name = at.starts_with("claimMappings.username");
    name_from_email |= of_name && made->selects("claims", "email");
    if (is_rule || of_name || at.starts_with("claimMappings.extra"))
      looks_at_verified |= made->selects("claims", "email_verified");
    programs.emplace(source, std::move(*made));
  }

  /// Rules and mappings take a claim or an expression.
  void check_source(const json::object& given, const json::object& form, const std::string& at) {
    auto has = [&](std::string_view member) { return !api::string_at(given, {member}).empty(); };
    if (!form.contains("expression") && !form.contains("valueExpression")) return;
    if (has("claim") == (has("expression") || has("valueExpression")))
      errors.push_back(wrong_field(at, form.contains("claim") ? "exactly one of claim and expression is required"
                                                              : "an expression is required"));
    else if (form.contains("prefix") && has("claim") != given.contains("prefix"))
      errors.push_back(
          wrong_field(at + ".prefix", "is required when claim is set, and not allowed otherwise; it may be \"\""));
    else if (has("requiredValue") && has("expression"))
      errors.push_back(wrong_field(at + ".requiredValue", "may not be specified when expression is set"));
  }

  void check_issuer(const json::object& declared) {
    for (std::string_view member : {"url", "discoveryURL"}) {
      const auto url = api::string_at(declared, {"issuer", member}, member == "url" ? "" : "https://");
      const auto at = fmt::format("issuer.{}", member);
      if (!url.starts_with("https://"))
        errors.push_back(wrong_field(at, "must be a URL that begins with https://"));
      else if (url.find_first_of("?#") != url.npos || url.find('@') < url.find('/', sizeof "https:/"))
        errors.push_back(wrong_field(at, "URL must not contain a username, a password, a query or a fragment"));
    }
    auto& audiences = api::list_at(declared, {"issuer", "audiences"});
    if (audiences.empty() || api::has_text(declared, {"issuer", "audiences"}, ""))
      errors.push_back(wrong_field("issuer.audiences", "at least one is required, and none may be empty"));
    const auto policy = api::string_at(declared, {"issuer", "audienceMatchPolicy"});
    if (policy != "MatchAny" && (audiences.size() > 1 || !policy.empty()))
      errors.push_back(wrong_field("issuer.audienceMatchPolicy", "must be MatchAny, or empty for a single audience"));
  }

  void check_mappings(const json::object& declared) {
    if (!api::find(declared, {"claimMappings", "username"}))
      errors.push_back(wrong_field("claimMappings.username", "is required"));
    // Anybody can claim an address.
    if (name_from_email && !looks_at_verified)
      errors.push_back(wrong_field("claimMappings.username.expression",
                                   "claims.email_verified must be used in claimMappings.username.expression or "
                                   "claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when "
                                   "claims.email is used in claimMappings.username.expression"));
    std::set<std::string_view> keys;
    auto& extra = api::list_at(declared, {"claimMappings", "extra"});
    for (std::size_t i = 0; i < extra.size(); ++i) {
      const auto key = api::string_at(extra[i], {"key"});
      auto refuse = [&](const char* why) {
        errors.push_back(wrong_field(fmt::format("claimMappings.extra[{}].key", i), why));
      };
      if (key.empty() || !validation::is_domain_prefixed_path(key).empty())
        refuse(R"(must be a domain-prefixed path (such as "acme.io/foo"))");
      if (std::ranges::any_of(key, [](char c) { return c >= 'A' && c <= 'Z'; })) refuse("must be lowercase");
      // The cluster believes these keys: they say which node or pod a token is bound to.
      if (is_reserved(key)) refuse("k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use");
      if (!keys.insert(key).second) refuse("is a duplicate");
    }
  }
};

} // namespace

tl::expected<issuer, api::field_error> issuer::read(const json::object& declared) {
  entry_reader reader;
  reader.visit(declared, form_of_entry(), "");
  reader.check_issuer(declared);
  reader.check_mappings(declared);
  if (!reader.errors.empty()) return tl::unexpected(reader.errors.front());
  issuer out;
  out.declared_ = json::object(declared, json::storage_ptr());
  out.programs_ = std::move(reader.programs);
  return out;
}

error_or<std::vector<issuer>> read_issuers(std::string_view text) {
  auto document = documents::document::read(text);
  if (!document) return tl::unexpected(document.error().text());
  auto wrong = [&](const std::string& field, std::string_view detail) {
    return tl::unexpected(document->wrong(field, fmt::format("{}: {}", field, detail)).text());
  };
  auto& root = document->value();
  if (api::string_at(root, {"kind"}) != "AuthenticationConfiguration" ||
      !api::string_at(root, {"apiVersion"}).starts_with("apiserver.config.k8s.io/"))
    return wrong("kind", "must be AuthenticationConfiguration of apiserver.config.k8s.io/v1");
  for (auto& member : root.as_object())
    if (member.key() != "kind" && member.key() != "apiVersion" && (member.key() != "jwt" || !member.value().is_array()))
      return wrong(std::string(member.key()), "only the jwt field is supported");
  std::vector<issuer> out;
  for (auto& entry : api::list_at(root, {"jwt"})) {
    const auto at = fmt::format("jwt[{}]", out.size());
    if (!entry.is_object()) return wrong(at, "must be an object");
    auto one = issuer::read(entry.get_object());
    if (!one) return wrong(at + "." + one.error().field, one.error().detail);
    if (std::ranges::find(out, one->url(), &issuer::url) != out.end())
      return wrong(at + ".issuer.url", "is a duplicate");
    out.push_back(std::move(*one));
  }
  return out;
}

error_or<issuer> issuer_of(const oidc_flags& flags, std::string_view authorities) {
  if (flags.issuer_url.empty() || flags.client_id.empty())
    return failure("--oidc-issuer-url and --oidc-client-id must be specified together");
  // Names of different issuers must not meet each other, nor those of the cluster.
  const auto prefix = flags.username_prefix == "-"                                       ? ""
                      : flags.username_prefix.empty() && flags.username_claim != "email" ? flags.issuer_url + "#"
                                                                                         : flags.username_prefix;
  json::object entry;
  entry["issuer"] = json::object{{"url", flags.issuer_url},
                                 {"audiences", json::array(1, json::value(flags.client_id))},
                                 {"certificateAuthority", authorities}};
  api::set_at(entry, {"claimMappings", "username"}, json::object{{"claim", flags.username_claim}, {"prefix", prefix}});
  if (!flags.groups_claim.empty())
    api::set_at(entry, {"claimMappings", "groups"},
                json::object{{"claim", flags.groups_claim}, {"prefix", flags.groups_prefix}});
  auto& rules = entry["claimValidationRules"].emplace_array();
  for (auto& pair : flags.required_claims) {
    const auto cut = pair.find('=');
    if (cut == pair.npos) return failure(fmt::format("--oidc-required-claim {}: must be key=value", pair));
    rules.push_back(json::object{{"claim", pair.substr(0, cut)}, {"requiredValue", pair.substr(cut + 1)}});
  }
  return issuer::read(entry).map_error([](auto&& e) { return fmt::format("--oidc-…: {}: {}", e.field, e.detail); });
}

} // namespace troupe::policies::authentication
