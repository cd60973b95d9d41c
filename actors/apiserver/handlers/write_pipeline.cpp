#include "actors/apiserver/handlers/write.hpp"
#include "actors/apiserver/handlers/commit.hpp"
#include "actors/apiserver/type_hooks.hpp"
#include "net/certificates/base64.hpp"
#include "net/certificates/key_pair.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include <filesystem>

namespace troupe::actors::apiserver {

namespace {

namespace pipeline = policies::pipeline;
using pipeline::update_outcome;

/// Controllers read the zones of their host. One without the database cannot tell which there are.
bool knows_zone(std::string_view name) {
  const std::string all = "/usr/share/zoneinfo/";
  std::error_code none;
  return name == "UTC" || !std::filesystem::is_directory(all, none) ||
         std::filesystem::is_regular_file(all + std::string(name), none);
}

std::string pair_complaint(std::string_view certificate, std::string_view key) {
  namespace certificates = net::certificates;
  auto bytes = [](std::string_view text) { return certificates::base64_decode(text).value_or(""); };
  return certificates::pair_complaint(bytes(certificate), bytes(key));
}

/// Fails the operation, or goes on.
void conclude(worker_state& w, const write_ptr& x, const api::result<void>& ok) {
  ok ? proceed(w, x) : w.fail(x->op, ok.error());
}

void begin(worker_state& w, const write_ptr& x) {
  conclude(w, x, pipeline::begin(x->context, *x->body, x->current.pointer().get()));
}

void mutate(worker_state& w, const write_ptr& x) {
  auto ok = pipeline::mutate(x->context, *x->body, x->current.pointer().get());
  // A new object must not outlive its namespace: the store compares with what admission saw.
  if (!x->current && x->op->type->namespaced)
    if (auto home = x->found.find(namespaces_type, {"", x->op->what->ns})) x->op->namespace_revision = home->revision();
  conclude(w, x, ok);
}

void prepare(worker_state& w, const write_ptr& x) {
  pipeline::prepare(x->context, *x->body, x->current.pointer().get());
  proceed(w, x);
}

/// What the type does before its objects are validated.
void prepare_type(worker_state& w, const write_ptr& x) {
  auto act = x->op->sub ? nullptr : hooks_of(x->op->type->storage).prepare;
  act ? act(w, x) : proceed(w, x);
}

void check(worker_state& w, const write_ptr& x) {
  if (!x->current) x->context.name = api::string_at(*x->body, {"metadata", "name"});
  auto outcome = pipeline::check(x->context, *x->body, x->current.pointer().get());
  if (!outcome) return w.fail(x->op, outcome.error());
  x->outcome = *outcome;
  conclude(w, x, policies::admission::check_optional(w.context->admission_plugins, *x->context.asked));
}

/// Objects come into a new storage version by being written as they are.
void skip_unchanged(worker_state& w, const write_ptr& x) {
  if (x->outcome != update_outcome::unchanged || x->op->outdated) return proceed(w, x);
  w.finish(x->op, succeeded(served(*x->op->type, x->current)));
}

/// What the type does with a valid object.
void finish_type(worker_state& w, const write_ptr& x) {
  auto act = x->op->sub || x->outcome == update_outcome::remove ? nullptr : hooks_of(x->op->type->storage).finish;
  act ? act(w, x) : proceed(w, x);
}

void store(worker_state& w, const write_ptr& x) {
  auto& op = x->op;
  const int code = x->current ? 200 : 201;
  auto answer = [x, code, &w](std::int64_t revision) {
    w.finish(x->op, succeeded(served(*x->op->type, api::object::make(std::move(*x->body), revision)), code));
  };
  if (op->dry_run) return answer(0);
  write_intent intent;
  intent.key =
      x->current ? x->current->key() : api::object_key{op->type->namespaced ? op->what->ns : "", x->context.name};
  intent.expected_revision = x->current ? x->current->revision() : 0;
  if (x->outcome != update_outcome::remove) intent.body = x->body;
  intent.before = x->current;
  intent.namespace_revision = x->current ? 0 : op->namespace_revision;
  commit(w, op, std::move(intent), answer);
}

void admit(worker_state& w, const write_ptr& x) { conclude(w, x, pipeline::admit(x->context, *x->body)); }

constexpr stage of_objects[] = {begin, look_up, mutate, ask_mutating_webhooks, prepare, prepare_type, check,
                                ask_validating_webhooks, skip_unchanged, finish_type, charge_quota, store};
constexpr stage of_posted[] = {look_up, admit, ask_about_posted};

pipeline::write_context context_of(worker_state& w, operation& op, const looked_up& found) {
  auto& c = *op.what;
  auto may = [&w, call = op.what.pointer().get()](auto verb, auto& type, auto ns, auto object) {
    policies::authorization::attributes wanted;
    wanted.who = {call->who.name, call->who.uid, call->who.groups};
    wanted.verb = verb;
    wanted.api_group = type.group;
    wanted.resource = type.resource;
    wanted.ns = ns;
    wanted.name = object;
    return w.allow(wanted).has_value();
  };
  return {*op.type,
          op.sub ? op.sub->name : std::string{},
          op.type->namespaced ? c.ns : std::string{},
          c.name,
          {c.who.name, c.who.groups, c.who.uid, c.who.extra},
          op.dry_run,
          w.context->env->now(),
          w.draw,
          found,
          &op.notes,
          std::move(may),
          {knows_zone, pair_complaint},
          op.advise,
          op.owners_noted ? std::string() : op.manager};
}

} // namespace

api::object_ptr looked_up::find(const api::group_resource& type, const api::object_key& key) const {
  for (auto& [of, object] : own_)
    if (of == type && object->key() == key) return object;
  return shown_.find(type, key);
}

write::write(worker_state& w, operation_ptr o, object_handle now, api::json::object b)
    : op(std::move(o)), current(std::move(now)), body(std::make_shared<api::json::object>(std::move(b))), found(w.view),
      context(context_of(w, *op, found)) {}

void proceed(worker_state& w, const write_ptr& x) {
  if (x->left.empty()) return x->done ? std::exchange(x->done, {})() : void();
  auto next = x->left.front();
  x->left = x->left.subspan(1);
  next(w, x);
}

void write_object(worker_state& w, const operation_ptr& op, const object_handle& current, api::json::object body) {
  auto x = std::make_shared<write>(w, op, current, std::move(body));
  x->left = of_objects;
  proceed(w, x);
}

void admit_posted(worker_state& w, const operation_ptr& op, api::json::object body, const object_handle& about,
                  std::function<void(api::json::object)> then) {
  auto x = std::make_shared<write>(w, op, object_handle{}, std::move(body));
  // No informer shows pods to admission.
  if (about) x->found.add(policies::admission::types::pods, about.pointer());
  x->left = of_posted;
  x->done = [body = x->body, then = std::move(then)] { then(std::move(*body)); };
  proceed(w, x);
}

} // namespace troupe::actors::apiserver
