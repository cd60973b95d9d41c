#include "actors/apiserver/registry.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

/// Type of the objects that a token may be bound to; null for others.
const api::group_resource* bindable(std::string_view api_version, std::string_view kind) {
  static const api::group_resource pods{"", "pods"}, secrets{"", "secrets"}, nodes{"", "nodes"};
  if (api_version.find('/') != std::string_view::npos) return nullptr;
  return kind == "Pod" ? &pods : kind == "Secret" ? &secrets : kind == "Node" ? &nodes : nullptr;
}

/// Checks and texts of registry/core/serviceaccount, TokenREST.
api::result<void> check_bound_object(const api::object& account, authenticationv1::bound_object_reference reference,
                                     const api::object& bound) {
  auto kind = reference.kind();
  if (kind == "Pod" && corev1::pod(bound).spec().service_account_name() != account.name())
    return api::failure(api::bad_request(
        fmt::format("cannot bind token for serviceaccount \"{}\" to pod running with different serviceaccount name.",
                    account.name())));
  auto uid = reference.uid();
  if (!uid.empty() && uid != bound.uid())
    return api::failure(
        api::conflict({"", std::string(kind)}, bound.name(),
                      fmt::format("the UID in the bound object reference ({}) does not match the UID in "
                                  "record. The object might have been deleted and then recreated",
                                  uid)));
  return {};
}

/// Rejects a request for an earlier ServiceAccount with the same name.
api::result<void> check_account(const api::object& account, authenticationv1::token_request request) {
  auto uid = request.uid();
  if (uid.empty() || uid == account.uid()) return {};
  return api::failure(api::conflict({"authentication.k8s.io", "TokenRequest"}, account.name(),
                                    fmt::format("the UID in the token request ({}) does not match the UID of the "
                                                "service account ({})",
                                                uid, account.uid())));
}

std::string shown_kind(authenticationv1::bound_object_reference reference) {
  auto version = std::string(reference.api_version());
  auto slash = version.find('/');
  auto group = slash == std::string::npos ? std::string{} : version.substr(0, slash);
  auto rest = slash == std::string::npos ? version : version.substr(slash + 1);
  return fmt::format("{}/{}, Kind={}", group, rest, reference.kind());
}

} // namespace

task<> resource_registry::issue_token(operation_ptr op) {
  auto request = decode_body(env_.config(), *op);
  if (!request) co_return op->fail(request.error());
  if (!env_.config().tokens)
    co_return op->fail(api::service_unavailable("no signing key for service account tokens is configured"));
  if (auto fill = policies::kinds::of(op->sub->kind).defaults) fill(*request);
  if (auto errors = policies::validation::validate_token_request(*request); !errors.empty())
    co_return op->fail(invalid_payload(*op, errors));
  const auto& accounts = caches_.require(op->type->storage.text());
  const auto account = co_await caches_.get(accounts, op->what->ns, op->what->name);
  if (!account) co_return op->fail(api::not_found(op->type->resource, op->what->name));
  if (auto ok = check_account(*account, *request); !ok) co_return op->fail(ok.error());
  object_handle bound, pod;
  if (const auto reference = authenticationv1::token_request(*request).spec().bound_object_ref()) {
    const auto* type = bindable(reference.api_version(), reference.kind());
    if (!type) co_return op->fail(api::bad_request("cannot bind token to object of type " + shown_kind(reference)));
    const api::object_key key{type->resource == "nodes" ? "" : op->what->ns, std::string(reference.name())};
    const auto& cache = caches_.require(type->text());
    bound = co_await caches_.get(cache, key.ns, key.name);
    if (!bound) co_return op->fail(api::not_found(*type, key.name));
    if (type->resource == "pods") pod = bound;
  }
  writes_.admit_posted(op, std::move(*request), pod, [this, op, account, bound](api::json::object admitted) {
    run_task(op, sign_token(op, account, bound, std::move(admitted)));
  });
}

task<> resource_registry::sign_token(operation_ptr op, object_handle account, object_handle bound,
                                     api::json::object body) {
  const auto spec = authenticationv1::token_request(body).spec();
  const auto reference = spec.bound_object_ref();
  // The token must not lose its binding, even if a mutating webhook has removed the reference.
  if (bound && !reference) co_return op->fail(api::internal_error("an admission webhook removed spec.boundObjectRef"));
  auto claimed = reference.document();
  token_authority::node_claim node;
  object_handle host;
  if (bound) {
    if (auto ok = check_bound_object(*account, reference, *bound); !ok) co_return op->fail(ok.error());
    claimed["uid"] = bound->uid();
    if (bound->kind() == "Pod") node.name = corev1::pod(*bound).spec().node_name();
  }
  if (!node.name.empty()) {
    const api::object_key key{"", std::string(node.name)};
    const auto& nodes = caches_.require("nodes");
    host = co_await caches_.get(nodes, key.ns, key.name);
    if (host) node.uid = host->uid();
  }
  const auto& tokens = *env_.config().tokens;
  std::vector<std::string> audiences(spec.audiences().begin(), spec.audiences().end());
  if (audiences.empty()) audiences.push_back(tokens.issuer());
  const auto seconds = spec.expiration_seconds().value_or(3600);
  const auto now = env_.now();
  const auto grant = tokens.issue(*account, audiences, seconds, reference ? &claimed : nullptr, node, now);
  if (grant.token.empty()) co_return op->fail(api::internal_error("the token could not be signed"));
  body["apiVersion"] = "authentication.k8s.io/v1";
  body["kind"] = "TokenRequest";
  api::set_at(body, {"metadata", "name"}, api::json::value(account->name()));
  api::set_at(body, {"metadata", "namespace"}, api::json::value(account->ns()));
  api::set_at(body, {"metadata", "uid"}, api::json::value(account->uid()));
  api::set_at(body, {"metadata", "creationTimestamp"}, api::json::value(api::format_time(now)));
  api::set_at(body, {"spec", "audiences"}, api::json::array(audiences.begin(), audiences.end()));
  api::set_at(body, {"spec", "expirationSeconds"}, seconds);
  body["status"] = {{"token", grant.token}, {"expirationTimestamp", api::format_time(grant.expires)}};
  op->finish(succeeded(api::object::make(std::move(body)), 201));
}

} // namespace troupe::actors::apiserver
