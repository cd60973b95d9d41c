#include "actors/apiserver/auth/review.hpp"
#include "policies/api/schema/disabled.hpp"
#include "policies/apiserver/authorization/access_review.hpp"
#include "policies/apiserver/validation/access_review.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::actors::apiserver {

namespace {

api::json::object user_document(const user& who) {
  api::json::object out{{"username", who.name}};
  if (!who.uid.empty()) out["uid"] = who.uid;
  if (!who.groups.empty()) out["groups"] = api::json::array(who.groups.begin(), who.groups.end());
  api::json::object extra;
  for (auto& [name, values] : who.extra)
    extra[name] = api::json::array(values.begin(), values.end());
  if (!extra.empty()) out["extra"] = std::move(extra);
  return out;
}

api::result<api::json::object> review_rules(const user& sender, const api::json::object& review,
                                            const authorization::authorization_view& rights) {
  auto ns = api::string_at(review, {"spec", "namespace"});
  if (ns.empty()) return api::failure(api::bad_request("no namespace on request"));
  return authorization::rules_status(authorization::rules_for({sender.name, sender.uid, sender.groups}, ns, rights));
}

api::json::object token_accepted(const user& who, const std::vector<std::string>& audiences) {
  return {{"authenticated", true},
          {"user", user_document(who)},
          {"audiences", api::json::array(audiences.begin(), audiences.end())}};
}

api::json::object token_rejected(std::string_view reason) { return {{"error", reason}, {"user", api::json::object{}}}; }

} // namespace

task<api::json::object> review_handler::review_access(const operation& op, const api::json::object& body) {
  auto& kind = op.type->gvk.kind;
  if (auto errors = policies::validation::validate_access_review(kind, body); !errors.empty())
    throw status_error{api::invalid("authorization.k8s.io", "", "", errors)};
  auto& spec = *api::object_at(body, {"spec"});
  const bool own = kind == "SelfSubjectAccessReview";
  auto who = own ? op.what->who : user{};
  const auto wanted = authorization::asked_by(spec, own ? authorization::user{who.name, who.uid, who.groups}
                                                        : authorization::subject_of(spec));
  auto verdict = authorization::authorize(wanted, authorizer_.rules());
  if (verdict.outcome != authorization::decision::allow && providers_.knows_rights()) {
    for (auto& member : api::object_or_empty(spec, {"extra"}))
      for (const auto value : policies::validation::strings_in(member.value().if_array()))
        who.extra[std::string(member.key())].emplace_back(value);
    verdict = co_await providers_.authorize(wanted, who);
  }
  auto status = authorization::review_status(verdict);
  if (const auto errors = authorization::selector_errors(spec); !errors.empty()) status["evaluationError"] = errors;
  co_return status;
}

task<api::json::object> review_handler::review_token(const api::json::object& body) {
  std::vector<std::string> wanted;
  for (auto& a : api::list_at(body, {"spec", "audiences"}))
    if (auto* text = a.if_string()) wanted.emplace_back(*text);
  const auto token = api::string_at(body, {"spec", "token"});
  const auto& authority = env_.config().tokens;
  const auto found = authority ? authority->verify(token, wanted, env_.now()) : std::nullopt;
  if (found) {
    const auto state = co_await tokens_.validate(*found);
    if (state == token_state::unknown) throw status_error{token_unknown()};
    if (state == token_state::valid) co_return token_accepted(found->who, found->audiences);
    co_return token_rejected("[invalid bearer token, service account token has been invalidated]");
  }
  // The API server is the only audience of other tokens.
  const std::vector<std::string> own(1, authority ? authority->issuer() : std::string());
  if (!wanted.empty() && std::ranges::count(wanted, own[0]) == 0) co_return token_rejected("invalid bearer token");
  const auto bootstrap = policies::authentication::parse_bootstrap_token(token);
  if (bootstrap) {
    user who;
    const auto state = co_await tokens_.identify(*bootstrap, who);
    if (state == token_state::unknown) throw status_error{token_unknown()};
    if (state == token_state::valid) co_return token_accepted(who, own);
  }
  if (!providers_.knows_users()) co_return token_rejected("invalid bearer token");
  const auto external = co_await providers_.identify(token);
  if (!external) co_return token_rejected(external.error().message());
  co_return token_accepted(*external, own);
}

task<> review_handler::review(operation_ptr op) {
  auto& kind = op->type->gvk.kind;
  auto body = value_or_throw(decode_body(env_.config(), *op));
  for (const auto& path : policies::schema::drop_disabled(op->type->gvk, body, nullptr))
    op->notes.warnings.push_back(policies::schema::disabled_field_warning(path));
  api::json::object status;
  if (kind == "SelfSubjectReview") {
    status["userInfo"] = user_document(op->what->who);
  } else if (kind == "TokenReview") {
    status = co_await review_token(body);
  } else {
    if (auto given = api::string_at(body, {"metadata", "namespace"}); op->type->namespaced && given != op->what->ns) {
      if (!given.empty())
        co_return op->fail(api::bad_request("the namespace of the provided object does not match the namespace sent on "
                                            "the request"));
      api::set_at(body, {"metadata", "namespace"}, api::json::value(op->what->ns));
    }
    // Clients cache a denial.
    if (!authorizer_.has_rules())
      co_return op->fail(api::service_unavailable("RBAC rules are not loaded yet; retry in a moment"));
    if (kind == "SelfSubjectRulesReview")
      status = value_or_throw(review_rules(op->what->who, body, authorizer_.rules()));
    else
      status = co_await review_access(*op, body);
  }
  body["status"] = std::move(status);
  api::set_at(body, {"metadata", "creationTimestamp"}, api::json::value());
  op->finish(succeeded(api::object::make(std::move(body)), 201));
}

} // namespace troupe::actors::apiserver
