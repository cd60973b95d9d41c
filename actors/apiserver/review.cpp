#include "actors/apiserver/verbs.hpp"
#include "policies/authorization/access_review.hpp"
#include "policies/validation/access_review.hpp"

/// Kinds that are asked, not stored: access, rules, token and self reviews, and the older form of bindings.
namespace troupe::actors::apiserver {

namespace {

api::json::object user_document(const user& who) {
  api::json::object out{{"username", who.name}};
  if (!who.uid.empty()) out["uid"] = who.uid;
  if (!who.groups.empty()) out["groups"] = api::json::array(who.groups.begin(), who.groups.end());
  api::json::object extra;
  for (auto& [name, values] : who.extra) extra[name] = api::json::array(values.begin(), values.end());
  if (!extra.empty()) out["extra"] = std::move(extra);
  return out;
}

api::result<api::json::object> review_rules(const user& sender, const api::json::object& review,
                                            const authorization::authorization_view& rights) {
  auto ns = api::string_at(review, {"spec", "namespace"});
  if (ns.empty()) return api::failure(api::bad_request("no namespace on request"));
  return authorization::rules_status(authorization::rules_for({sender.name, sender.uid, sender.groups}, ns, rights));
}

api::result<api::json::object> review_access(const std::string& kind, const user& sender,
                                             const api::json::object& review,
                                             const authorization::authorization_view& rights) {
  if (auto errors = policies::validation::validate_access_review(kind, review); !errors.empty())
    return api::failure(api::invalid("authorization.k8s.io", "", "", errors));
  auto& spec = *api::object_at(review, {"spec"});
  auto who = kind == "SelfSubjectAccessReview" ? authorization::user{sender.name, sender.uid, sender.groups}
                                               : authorization::subject_of(spec);
  return authorization::review_status(authorization::authorize(authorization::asked_by(spec, std::move(who)), rights));
}

void review_token(worker_state& w, const operation_ptr& op, api::json::object body) {
  std::vector<std::string> wanted;
  if (auto* given = api::array_at(body, {"spec", "audiences"}))
    for (auto& a : *given)
      if (auto* text = a.if_string()) wanted.emplace_back(*text);
  auto token = api::string_at(body, {"spec", "token"});
  auto found = w.context->tokens ? w.context->tokens->verify(token, wanted, w.context->env->now()) : std::nullopt;
  auto conclude = [=, &w](api::json::object status) {
    auto answer = body;
    answer["status"] = std::move(status);
    api::set_at(answer, {"metadata", "creationTimestamp"}, api::json::value());
    w.finish(op, succeeded(api::object::make(std::move(answer)), 201));
  };
  if (!found) return conclude({{"error", "invalid bearer token"}, {"user", api::json::object{}}});
  check_token(w, *found, [=, &w, identity = *found](token_state state) {
    if (state == token_state::unknown) return w.finish(op, failed(token_unknown()));
    if (state == token_state::ended)
      return conclude({{"error", "[invalid bearer token, service account token has been invalidated]"},
                       {"user", api::json::object{}}});
    api::json::array audiences(identity.audiences.begin(), identity.audiences.end());
    conclude({{"authenticated", true}, {"user", user_document(identity.who)}, {"audiences", std::move(audiences)}});
  });
}

} // namespace

void verbs::review(worker_state& w, const operation_ptr& op) {
  auto& kind = op->type->gvk.kind;
  if (kind == "Binding") return verbs::bind(w, op);
  auto decoded = decode_body(*w.context, op);
  if (!decoded) return w.fail(op, decoded.error());
  auto body = std::move(*decoded);
  auto& sender = op->what->who;
  if (kind == "SelfSubjectReview") {
    body["status"] = {{"userInfo", user_document(sender)}};
  } else if (kind == "TokenReview") {
    return review_token(w, op, std::move(body));
  } else {
    if (auto given = api::string_at(body, {"metadata", "namespace"}); op->type->namespaced && given != op->what->ns) {
      if (!given.empty())
        return w.fail(op, api::bad_request("the namespace of the provided object does not match the namespace sent on "
                                           "the request"));
      api::set_at(body, {"metadata", "namespace"}, api::json::value(op->what->ns));
    }
    auto status = kind == "SelfSubjectRulesReview" ? review_rules(sender, body, w.rights())
                                                   : review_access(kind, sender, body, w.rights());
    if (!status) return w.fail(op, status.error());
    body["status"] = std::move(*status);
  }
  auto& metadata = api::ensure_object(body, {"metadata"});
  metadata["creationTimestamp"] = nullptr;
  w.finish(op, succeeded(api::object::make(std::move(body)), 201));
}

} // namespace troupe::actors::apiserver
