#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/pool.hpp"
#include "actors/apiserver/remote.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/apiserver/managed_fields/manager_name.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include <caf/actor_cast.hpp>

/// The way of a call through a worker: look up the type, keep order, dispatch, answer.
namespace troupe::actors::apiserver {

namespace {

namespace pipeline = policies::pipeline;

/// The first writes of a server wait until it has read the webhooks, and look so often.
constexpr caf::timespan first_look_delay{std::chrono::milliseconds(20)};
constexpr int first_looks_max = 50;

bool is_write(verb v) { return v == verb::create || v == verb::update || v == verb::patch || v == verb::remove; }

policies::schema::verb schema_verb(verb v) {
  switch (v) {
    case verb::get: return policies::schema::verb::get;
    case verb::list: return policies::schema::verb::list;
    case verb::watch: return policies::schema::verb::watch;
    case verb::create: return policies::schema::verb::create;
    case verb::update: return policies::schema::verb::update;
    case verb::patch: return policies::schema::verb::patch;
    case verb::remove: return policies::schema::verb::remove;
    case verb::remove_collection: return policies::schema::verb::delete_collection;
    case verb::connect: break;
  }
  return policies::schema::verb::get;
}

/// One queue per object, or per type.
std::string order_key(const operation& op) {
  if (!is_write(op.what->what)) return {};
  auto type = op.type->storage.text();
  if (writes_in_one_order(op.type->storage.group, op.type->storage.resource)) return type;
  if (op.what->name.empty()) return {};
  return type + "/" + op.what->ns + "/" + op.what->name;
}

api::result<void> check_verb(const operation& op) {
  auto& c = *op.what;
  auto wanted = schema_verb(c.what);
  auto& verbs = op.sub ? op.sub->verbs : op.type->verbs;
  // Nobody deletes all of a type in all namespaces by one request.
  bool everywhere = c.what == verb::remove_collection && op.type->namespaced && c.ns.empty();
  if (!verbs.has(wanted) || everywhere) return api::failure(method_refused());
  using pipeline::write_verb;
  switch (c.what) {
    case verb::list: return pipeline::check_list_query(c.query, false);
    case verb::create: return pipeline::check_write_query(c.query, write_verb::create);
    case verb::update: return pipeline::check_write_query(c.query, write_verb::update);
    case verb::patch: return pipeline::check_write_query(c.query, write_verb::patch, c.content_type);
    case verb::remove:
    case verb::remove_collection: return pipeline::check_write_query(c.query, write_verb::remove);
    default: return {};
  }
}

} // namespace

void worker_state::execute(shared<call> what, std::function<void(reply)> done, bool advise, audit::trail_ptr trail,
                           std::function<void()> steps_aside) {
  auto op = std::make_shared<operation>();
  op->trail = std::move(trail);
  op->steps_aside = std::move(steps_aside);
  op->advise = advise;
  op->what = std::move(what);
  op->done = std::move(done);
  auto& c = *op->what;
  const auto types = context->env->types();
  if (auto* remote = types->remote(c.group, c.version)) return call_remote(*this, *remote, c, std::move(op->done));
  op->type = policies::schema::registry::hold(types, c.group, c.version, c.resource);
  if (!op->type) return op->done(failed(types->complete() ? api::unknown_resource() : types_unread()));
  if (!c.subresource.empty()) {
    op->sub = op->type->find_subresource(c.subresource);
    if (!op->sub) return op->done(failed(api::unknown_resource()));
  }
  if (auto ok = check_verb(*op); !ok) return op->done(failed(ok.error()));
  if (in_progress >= context->waiting_max)
    return op->done(failed(api::too_many_requests("too many requests, please try again later")));
  op->dry_run = query(c, "dryRun") == "All";
  op->manager = query(c, "fieldManager");
  if (op->manager.empty()) op->manager = policies::managed_fields::manager_of_component(c.who.name);
  op->order_key = order_key(*op);
  ++in_progress;
  auto begin = [=, this] {
    if (op->order_key.empty()) return start(op);
    queues.add(op->order_key, op, [this](auto& next) { start(next); });
  };
  if (!op->type->stored()) return begin();
  follower.when_there(op->type->storage, begin);
}

void worker_state::step_aside(const operation_ptr& op) {
  if (op->steps_aside) op->steps_aside();
  // One that has lost a race for addresses keeps its turn, so that it comes to an end.
  if (op->order_key != op->type->storage.text() || op->collisions > 0) return;
  op->left_order = std::exchange(op->order_key, {});
  queues.end(op->left_order, [this](auto& next) { start(next); });
}

void worker_state::step_back(const operation_ptr& op, std::function<void()> then) {
  if (op->left_order.empty()) return then();
  op->resume = std::move(then);
  op->order_key = std::exchange(op->left_order, {});
  queues.add(op->order_key, op, [this](auto& next) { start(next); });
}

void worker_state::start(const operation_ptr& op) {
  if (op->resume) return std::exchange(op->resume, {})();
  if (is_write(op->what->what) && op->type->stored() && !hooks.complete()) {
    if (++op->collisions > first_looks_max) return fail(op, webhooks_unread());
    return after(first_look_delay, [=, this] { start(op); });
  }
  op->also.clear();
  op->notes = {};
  op->owners_noted = false;
  if (op->type->gvk.kind == "ComponentStatus" && !op->type->custom) return verbs::component_status(*this, op);
  if (!op->type->stored() && !op->sub)
    return op->type->verbs.has(policies::schema::verb::get) ? verbs::measured(*this, op) : verbs::review(*this, op);
  if (op->sub && op->sub->name != "status" && op->sub->name != "finalize" && op->sub->name != "approval" &&
      op->sub->name != "ephemeralcontainers" && op->sub->name != "resize")
    return verbs::subresource(*this, op);
  switch (op->what->what) {
  case verb::get:
    return verbs::get(*this, op);
  case verb::list:
    return verbs::list(*this, op);
  case verb::create:
    return verbs::create(*this, op);
  case verb::update:
    return verbs::update(*this, op);
  case verb::patch:
    return verbs::patch(*this, op);
  case verb::remove:
    return verbs::remove(*this, op);
  case verb::remove_collection:
    return verbs::remove_collection(*this, op);
  case verb::watch:
  case verb::connect:
    return fail(op, api::bad_request("this request requires a dedicated connection"));
  }
}

void worker_state::finish(const operation_ptr& op, reply r) {
  --in_progress;
  if (r.warnings.empty()) r.warnings = api::fit_warnings(std::move(op->notes.warnings));
  if (op->trail) op->trail->about().annotations.merge(op->notes.annotations);
  auto done = std::move(op->done);
  done(std::move(r));
  if (!op->order_key.empty()) queues.end(op->order_key, [this](auto& next) { start(next); });
}

void worker_state::fail(const operation_ptr& op, const caf::error& e) {
  switch (code_of(e)) {
    case errc::compacted: return fail(op, api::expired("The resourceVersion for the provided list is too old."));
    case errc::future_revision: {
      auto s = api::timeout("Too large resource version", 1);
      s.details.causes.push_back({"ResourceVersionTooLarge", "Too large resource version", ""});
      return fail(op, s);
    }
    case errc::may_have_happened: return fail(op, api::timeout("request did not complete within the allotted timeout"));
    case errc::overloaded: return fail(op, api::too_many_requests(text_of(e)));
    case errc::not_leader:
    case errc::did_not_happen:
    case errc::unavailable: return fail(op, api::service_unavailable(text_of(e)));
    default: break;
  }
  if (e == caf::sec::request_timeout)
    return fail(op, api::timeout("request did not complete within the allotted timeout"));
  fail(op, api::internal_error(text_of(e)));
}

void worker_state::after(caf::timespan delay, std::function<void()> then) {
  sleeping.emplace(++tickets, std::move(then));
  self->delayed_send(self, delay, retry_atom::value, tickets);
}

void worker_state::retry(std::uint64_t ticket) {
  auto found = sleeping.find(ticket);
  if (found == sleeping.end()) return;
  auto then = std::move(found->second);
  sleeping.erase(found);
  then();
}

void worker_state::follow_cache(const std::string& type) {
  dependencies(self, directory).watch("watch_cache/" + type, [this, type](const caf::strong_actor_ptr& provider) {
    caches[type] = caf::actor_cast<watch_cache::watch_cache_actor>(provider);
    if (provider) return follower.came(type);
    // The cache of a custom resource stops when its CRD is deleted.
    if (policies::schema::registry::builtin().find_stored(api::parse_group_resource(type)) || !follower.forget(type))
      return;
    caches.erase(type);
    meter.forget(type);
    dependencies(self, directory).forget("watch_cache/" + type);
  });
}

} // namespace troupe::actors::apiserver
