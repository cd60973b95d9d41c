#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include <fmt/format.h>

/// TokenRequest: a token of a service account, bound to an object on request.
namespace troupe::actors::apiserver {

namespace {

std::vector<std::string> audiences_of(const api::json::object& body, const token_authority& tokens) {
  std::vector<std::string> out;
  if (auto* given = api::array_at(body, {"spec", "audiences"}))
    for (auto& a : *given)
      if (auto* text = a.if_string()) out.emplace_back(*text);
  if (out.empty()) out.push_back(tokens.issuer());
  return out;
}

/// Type of the objects that a token may be bound to; null for others.
const api::group_resource* bindable(std::string_view api_version, std::string_view kind) {
  static const api::group_resource pods{"", "pods"}, secrets{"", "secrets"}, nodes{"", "nodes"};
  if (api_version.find('/') != std::string_view::npos) return nullptr;
  return kind == "Pod" ? &pods : kind == "Secret" ? &secrets : kind == "Node" ? &nodes : nullptr;
}

/// Checks and texts of registry/core/serviceaccount, TokenREST.
api::result<void> check_bound_object(const api::object& account, const api::json::object& reference,
                                     const api::object& bound) {
  auto kind = api::string_at(reference, {"kind"});
  if (kind == "Pod" && api::string_at(bound.spec(), {"serviceAccountName"}) != account.name())
    return api::failure(api::bad_request(
        fmt::format("cannot bind token for serviceaccount \"{}\" to pod running with different serviceaccount name.",
                    account.name())));
  auto uid = api::string_at(reference, {"uid"});
  if (!uid.empty() && uid != bound.uid())
    return api::failure(
        api::conflict({"", std::string(kind)}, bound.name(),
                      fmt::format("the UID in the bound object reference ({}) does not match the UID in "
                                  "record. The object might have been deleted and then recreated",
                                  uid)));
  return {};
}

/// A request for an account that was deleted and made anew is not for this one.
api::result<void> check_account(const api::object& account, const api::json::object& body) {
  auto uid = api::string_at(body, {"metadata", "uid"});
  if (uid.empty() || uid == account.uid()) return {};
  return api::failure(api::conflict({"authentication.k8s.io", "TokenRequest"}, account.name(),
                                    fmt::format("the UID in the token request ({}) does not match the UID of the "
                                                "service account ({})",
                                                uid, account.uid())));
}

std::string shown_kind(const api::json::object& reference) {
  auto version = std::string(api::string_at(reference, {"apiVersion"}));
  auto slash = version.find('/');
  auto group = slash == std::string::npos ? std::string{} : version.substr(0, slash);
  auto rest = slash == std::string::npos ? version : version.substr(slash + 1);
  return fmt::format("{}/{}, Kind={}", group, rest, api::string_at(reference, {"kind"}));
}

void grant_token(worker_state& w, const operation_ptr& op, const object_handle& account, api::json::object body,
                 const object_handle& bound, const object_handle& host = {}) {
  auto audiences = audiences_of(body, *w.context->tokens);
  auto seconds = api::int_at(body, {"spec", "expirationSeconds"}, 3600);
  auto* reference = api::object_at(body, {"spec", "boundObjectRef"});
  api::json::object claimed;
  if (reference) claimed = *reference;
  if (bound) claimed["uid"] = bound->uid();
  token_authority::node_claim node;
  if (bound && bound->kind() == "Pod") node.name = api::string_at(bound->spec(), {"nodeName"});
  if (host) node.uid = host->uid();
  auto now = w.context->env->now();
  auto grant = w.context->tokens->issue(*account, audiences, seconds, reference ? &claimed : nullptr, node, now);
  body["apiVersion"] = "authentication.k8s.io/v1";
  body["kind"] = "TokenRequest";
  api::set_at(body, {"metadata", "name"}, api::json::value(account->name()));
  api::set_at(body, {"metadata", "namespace"}, api::json::value(account->ns()));
  api::set_at(body, {"metadata", "uid"}, api::json::value(account->uid()));
  api::set_at(body, {"metadata", "creationTimestamp"}, api::json::value(api::format_time(now)));
  api::set_at(body, {"spec", "audiences"}, api::json::array(audiences.begin(), audiences.end()));
  api::set_at(body, {"spec", "expirationSeconds"}, seconds);
  body["status"] = {{"token", grant.token}, {"expirationTimestamp", api::format_time(grant.expires)}};
  w.finish(op, succeeded(api::object::make(std::move(body)), 201));
}

} // namespace

void verbs::issue_token(worker_state& w, const operation_ptr& op) {
  auto request = decode_body(*w.context, op);
  if (!request) return w.fail(op, request.error());
  if (!w.context->tokens)
    return w.fail(op, api::service_unavailable("no signing key for service account tokens is configured"));
  if (auto fill = policies::kinds::of(op->sub->kind).defaults) fill(*request);
  if (auto errors = policies::validation::validate_token_request(*request); !errors.empty())
    return w.fail(op, invalid_payload(*op, errors));
  auto body = std::make_shared<api::json::object>(std::move(*request));
  w.fetch_current(op, [=, &w](const object_handle& account) {
    if (auto ok = check_account(*account, *body); !ok) return w.fail(op, ok.error());
    auto* reference = api::object_at(*body, {"spec", "boundObjectRef"});
    if (!reference) {
      return admit_posted(w, op, std::move(*body), {}, [=, &w](api::json::object admitted) {
        grant_token(w, op, account, std::move(admitted), {});
      });
    }
    auto* type = bindable(api::string_at(*reference, {"apiVersion"}), api::string_at(*reference, {"kind"}));
    if (!type) return w.fail(op, api::bad_request("cannot bind token to object of type " + shown_kind(*reference)));
    auto object_name = std::string(api::string_at(*reference, {"name"}));
    api::object_key key{type->resource == "nodes" ? "" : op->what->ns, object_name};
    w.fetch(op, *type, key, -1, [=, &w](const object_handle& bound) {
      if (!bound) return w.fail(op, api::not_found(*type, object_name));
      auto about = type->resource == "pods" ? bound : object_handle{};
      admit_posted(w, op, std::move(*body), about, [=, &w](api::json::object admitted) {
        auto* named = api::object_at(admitted, {"spec", "boundObjectRef"});
        if (auto ok = check_bound_object(*account, *named, *bound); !ok) return w.fail(op, ok.error());
        auto node = std::string(type->resource == "pods" ? api::string_at(bound->spec(), {"nodeName"}) : "");
        if (node.empty()) return grant_token(w, op, account, std::move(admitted), bound);
        auto ready = std::make_shared<api::json::object>(std::move(admitted));
        w.fetch(op, {"", "nodes"}, {"", node}, -1, [=, &w](const object_handle& host) {
          grant_token(w, op, account, std::move(*ready), bound, host);
        });
      });
    });
  });
}

} // namespace troupe::actors::apiserver
