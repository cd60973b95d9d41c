#include "actors/apiserver/auth/review.hpp"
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

void conclude_review(const operation_ptr& op, api::json::object body, api::json::object status) {
  body["status"] = std::move(status);
  api::set_at(body, {"metadata", "creationTimestamp"}, api::json::value());
  op->finish(succeeded(api::object::make(std::move(body)), 201));
}

} // namespace

void review_handler::review_access(const operation_ptr& op, const api::json::object& review) {
  auto& kind = op->type->gvk.kind;
  if (auto errors = policies::validation::validate_access_review(kind, review); !errors.empty())
    return op->fail(api::invalid("authorization.k8s.io", "", "", errors));
  auto& spec = *api::object_at(review, {"spec"});
  const bool own = kind == "SelfSubjectAccessReview";
  auto who = own ? op->what->who : user{};
  const auto wanted = authorization::asked_by(spec, own ? authorization::user{who.name, who.uid, who.groups}
                                                        : authorization::subject_of(spec));
  const auto verdict = authorization::authorize(wanted, authorizer_.rules());
  if (verdict.outcome == authorization::decision::allow || !providers_.knows_rights())
    return conclude_review(op, review, authorization::review_status(verdict));
  if (auto* extra = api::object_at(spec, {"extra"}))
    for (auto& member : *extra)
      for (const auto value : policies::validation::strings_in(member.value().if_array()))
        who.extra[std::string(member.key())].emplace_back(value);
  providers_.authorize(wanted, who, [=](const authorization::verdict& said) {
    conclude_review(op, review, authorization::review_status(said));
  });
}

void review_handler::review_token(const operation_ptr& op, api::json::object body) {
  std::vector<std::string> wanted;
  if (auto* given = api::array_at(body, {"spec", "audiences"}))
    for (auto& a : *given)
      if (auto* text = a.if_string()) wanted.emplace_back(*text);
  auto token = api::string_at(body, {"spec", "token"});
  auto found = env_.config().tokens ? env_.config().tokens->verify(token, wanted, env_.now()) : std::nullopt;
  auto conclude = [=](api::json::object status) { conclude_review(op, body, std::move(status)); };
  auto refuse = [=](std::string_view why) { conclude({{"error", why}, {"user", api::json::object{}}}); };
  // Tokens of others are for the API server alone.
  const auto own = env_.config().tokens ? env_.config().tokens->issuer() : std::string();
  if (!found) {
    if (!wanted.empty() && std::ranges::count(wanted, own) == 0) return refuse("invalid bearer token");
    auto accept = [=](const user& who) {
      conclude({{"authenticated", true},
                {"user", user_document(who)},
                {"audiences", api::json::array(1, api::json::value(own))}});
    };
    auto ask_providers = [this, accept, refuse, text = std::string(token)] {
      if (!providers_.knows_users()) return refuse("invalid bearer token");
      providers_.identify(text, [=](const auto& who) { who ? accept(*who) : refuse(who.error()); });
    };
    const auto bootstrap = policies::authentication::parse_bootstrap_token(token);
    if (!bootstrap) return ask_providers();
    return tokens_.identify(*bootstrap, [=](token_state state, const user& who) {
      if (state == token_state::unknown) return op->finish(failed(token_unknown()));
      state == token_state::valid ? accept(who) : ask_providers();
    });
  }
  tokens_.validate(*found, [=, identity = *found](token_state state) {
    if (state == token_state::unknown) return op->finish(failed(token_unknown()));
    if (state == token_state::revoked)
      return refuse("[invalid bearer token, service account token has been invalidated]");
    api::json::array audiences(identity.audiences.begin(), identity.audiences.end());
    conclude({{"authenticated", true}, {"user", user_document(identity.who)}, {"audiences", std::move(audiences)}});
  });
}

void review_handler::review(const operation_ptr& op) {
  auto& kind = op->type->gvk.kind;
  auto decoded = decode_body(env_.config(), *op);
  if (!decoded) return op->fail(decoded.error());
  auto body = std::move(*decoded);
  auto& sender = op->what->who;
  if (kind == "SelfSubjectReview") return conclude_review(op, std::move(body), {{"userInfo", user_document(sender)}});
  if (kind == "TokenReview") return review_token(op, std::move(body));
  if (auto given = api::string_at(body, {"metadata", "namespace"}); op->type->namespaced && given != op->what->ns) {
    if (!given.empty())
      return op->fail(api::bad_request("the namespace of the provided object does not match the namespace sent on "
                                       "the request"));
    api::set_at(body, {"metadata", "namespace"}, api::json::value(op->what->ns));
  }
  // Clients cache a denial.
  if (!authorizer_.has_rules())
    return op->fail(api::service_unavailable("RBAC rules are not loaded yet; retry in a moment"));
  if (kind != "SelfSubjectRulesReview") return review_access(op, body);
  auto status = review_rules(sender, body, authorizer_.rules());
  status ? conclude_review(op, std::move(body), std::move(*status)) : op->fail(status.error());
}

} // namespace troupe::actors::apiserver
