#include "actors/apiserver/handlers/subresources.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/apiserver/strategy/binding.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/strategy/eviction.hpp"
#include "policies/apiserver/validation/options.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;

const api::group_resource pod_type{"", "pods"}, budget_type{"policy", "poddisruptionbudgets"};

/// The texts differ from those of a deletion (registry/core/pod, EvictionREST).
api::result<void> check_preconditions(const api::object& pod, const api::json::object& options) {
  auto uid = api::string_at(options, {"preconditions", "uid"});
  if (!uid.empty() && uid != pod.uid())
    return api::failure(
        api::conflict(pod_type, pod.name(),
                      fmt::format("the UID in the precondition ({}) does not match the UID in record ({}). "
                                  "The object might have been deleted and then recreated",
                                  uid, pod.uid())));
  auto revision = api::string_at(options, {"preconditions", "resourceVersion"});
  auto current = api::string_at(pod.metadata(), {"resourceVersion"});
  if (!revision.empty() && revision != current)
    return api::failure(api::conflict(pod_type, pod.name(),
                                      fmt::format("the ResourceVersion in the precondition ({}) does not match the "
                                                  "ResourceVersion in record ({}). The object might have been modified",
                                                  revision, current)));
  return {};
}

/// Kubernetes reports an invalid Binding as an internal error without a reason.
api::status invalid_binding(const api::field_errors& errors) {
  api::status out;
  out.code = 500;
  for (auto& error : errors)
    out.message += (out.message.empty() ? "" : ", ") + error.field + ": " + error.message();
  if (errors.size() > 1) out.message = "[" + out.message + "]";
  return out;
}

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

void subresource_handler::remove_evicted(const operation_ptr& op, const api::json::object& options) {
  // The deletion is an operation of its own; this one keeps its place in the order of the pod meanwhile.
  auto gone = std::make_shared<call>(*op->what);
  gone->what = verb::remove;
  gone->subresource.clear();
  gone->object = {};
  gone->body = api::json::serialize(options);
  gone->content_type = "application/json";
  auto deletion = std::make_shared<operation>();
  deletion->what = shared<call>{std::move(gone)};
  deletion->type = type_of(env_.config(), "", "v1", "pods");
  deletion->evicts = true;
  deletion->begun = op->begun;
  deletion->record = op->record;
  op->queue->track(*deletion);
  deletion->done = [op](reply r) { op->finish(r.ok() ? created() : std::move(r)); };
  run_task(deletion, deletions_.remove(deletion));
}

task<> subresource_handler::evict(operation_ptr op) {
  auto eviction = decode_body(env_.config(), *op);
  if (!eviction) co_return op->fail(eviction.error());
  if (auto ok = policies::validation::validate_eviction(*eviction, op->what->name); !ok) co_return op->fail(ok.error());
  api::json::object options;
  if (auto* given = api::object_at(*eviction, {"deleteOptions"})) options = *given;
  if (auto ok = policies::validation::validate_delete_options(options); !ok) co_return op->fail(ok.error());
  if (auto* dry = api::array_at(options, {"dryRun"}); dry && !dry->empty()) op->dry_run = true;
  watch_cache::list_query in_namespace;
  in_namespace.where.ns = op->what->ns;
  const auto& budget_cache = caches_.require(budget_type.text());
  const auto budgets = co_await caches_.list(budget_cache, in_namespace);
  const auto& pod_cache = caches_.require("pods");
  const auto pod = co_await caches_.get(pod_cache, op->what->ns, op->what->name);
  if (!pod) co_return op->fail(api::not_found(pod_type, op->what->name));
  co_await writes_.admit_posted(op, std::move(*eviction), pod);

  if (auto ok = check_preconditions(*pod, options); !ok) co_return op->fail(ok.error());
  const std::vector<api::object_ptr> candidates(budgets->items.begin(), budgets->items.end());
  auto plan = strategy::plan_eviction(*pod, candidates, env_.now());
  if (!plan) co_return op->fail(plan.error());
  if (op->dry_run) co_return op->finish(created());
  if (!plan->pod) co_return remove_evicted(op, options);
  if (plan->budget) {
    auto budget = api::object::make(std::move(plan->budget.value()));
    op->also.push_back({budget_type, budget->key(), budget->revision(), budget->body()});
  }
  write_intent mark{pod->key(), pod->revision(), std::make_shared<api::json::object>(std::move(plan->pod.value())),
                    pod};
  const auto revision = co_await commits_.commit(op, mark);
  if (!revision) co_return;
  // This request added the mark, so the precondition must refer to the marked revision.
  if (!api::string_at(options, {"preconditions", "resourceVersion"}).empty())
    api::set_at(options, {"preconditions", "resourceVersion"}, api::json::value(std::to_string(*revision)));
  remove_evicted(op, options);
}

task<> subresource_handler::bind(operation_ptr op) {
  if (op->what->subresource.empty()) {
    // An earlier attempt may have changed the type. Admission must see the resource that the client named.
    op->type = type_of(env_.config(), "", "v1", "bindings");
    op->sub = nullptr;
  }
  auto binding = decode_body(env_.config(), *op);
  if (!binding) co_return op->fail(binding.error());
  if (op->what->name.empty()) {
    // The older form, POST …/bindings, names the pod in the binding.
    auto with_name = std::make_shared<call>(*op->what);
    with_name->name = api::string_at(*binding, {"metadata", "name"});
    op->what = shared<call>{std::move(with_name)};
  }
  if (auto errors = policies::validation::validate_binding(*binding); !errors.empty())
    co_return op->fail(invalid_binding(errors));
  const auto& pods = caches_.require("pods");
  const auto pod = co_await caches_.get(pods, op->what->ns, op->what->name);
  if (!pod) co_return op->fail(api::not_found(pod_type, op->what->name));
  const auto admitted = co_await writes_.admit_posted(op, std::move(*binding), pod);
  auto bound = strategy::bind_pod(*pod, admitted, env_.now());
  if (!bound) co_return op->fail(bound.error());
  if (!op->sub) {
    // A commit writes an object of the operation's type.
    op->type = type_of(env_.config(), "", "v1", "pods");
    op->sub = op->type->find_subresource("binding");
  }
  write_intent intent{pod->key(), pod->revision(), std::make_shared<api::json::object>(std::move(*bound)), pod};
  const auto revision = co_await commits_.commit(op, intent);
  if (revision) op->finish(created());
}

task<> subresource_handler::issue_token(operation_ptr op) {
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
    bound = co_await caches_.latest(*type, key);
    if (!bound) co_return op->fail(api::not_found(*type, key.name));
    if (type->resource == "pods") pod = bound;
  }
  auto admitted = co_await writes_.admit_posted(op, std::move(*request), pod);
  co_await sign_token(op, account, bound, std::move(admitted));
}

task<> subresource_handler::sign_token(operation_ptr op, object_handle account, object_handle bound,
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
