#include "actors/apiserver/registry.hpp"
#include "actors/apiserver/pool.hpp"
#include "policies/apiserver/flow_control/in_progress_limit.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

namespace {

namespace pipeline = policies::pipeline;

bool is_write(verb v) { return v == verb::create || v == verb::update || v == verb::patch || v == verb::remove; }

policies::schema::verb schema_verb(verb v) {
  switch (v) {
  case verb::get:
    return policies::schema::verb::get;
  case verb::list:
    return policies::schema::verb::list;
  case verb::watch:
    return policies::schema::verb::watch;
  case verb::create:
    return policies::schema::verb::create;
  case verb::update:
    return policies::schema::verb::update;
  case verb::patch:
    return policies::schema::verb::patch;
  case verb::remove:
    return policies::schema::verb::remove;
  case verb::remove_collection:
    return policies::schema::verb::delete_collection;
  case verb::connect:
    break;
  }
  return policies::schema::verb::get;
}

/// One queue per object, or per type.
std::string order_key(const operation& op) {
  if (!is_write(op.what->what)) return {};
  auto type = op.type->storage.text();
  if (writes_in_one_order(op.type->storage.group, op.type->storage.resource)) return type;
  if (op.what->name.empty()) return {};
  type.reserve(type.size() + op.what->ns.size() + op.what->name.size() + 2);
  type.append("/").append(op.what->ns).append("/").append(op.what->name);
  return type;
}

api::result<void> check_verb(const operation& op) {
  auto& c = *op.what;
  auto wanted = schema_verb(c.what);
  auto& verbs = op.sub ? op.sub->verbs : op.type->verbs;
  // A deletecollection must not span namespaces.
  bool everywhere = c.what == verb::remove_collection && op.type->namespaced && c.ns.empty();
  if (!verbs.has(wanted) || everywhere) return api::failure(method_refused());
  using pipeline::write_verb;
  switch (c.what) {
  case verb::list:
    return pipeline::check_list_query(c.query, false);
  case verb::create:
    return pipeline::check_write_query(c.query, write_verb::create);
  case verb::update:
    return pipeline::check_write_query(c.query, write_verb::update);
  case verb::patch:
    return pipeline::check_write_query(c.query, write_verb::patch, c.content_type);
  case verb::remove:
  case verb::remove_collection:
    return pipeline::check_write_query(c.query, write_verb::remove);
  default:
    return {};
  }
}

} // namespace

resource_registry::resource_registry(worker_env& env, const dependencies& needs, const store_client& stores,
                                     cache_client& caches, remote_client& remote, authorizer& access,
                                     review_handler& reviews)
    : env_(env), stores_(stores), caches_(caches), remote_(remote), reviews_(reviews),
      operations_([this](const operation_ptr& op) { dispatch(op); }), reader_(env, stores, caches, remote),
      addresses_(env, stores, caches), commits_(env, stores, caches, reader_, view_, addresses_),
      admission_(env, caches, remote, reader_, access, view_),
      writes_(env, caches, access, view_, admission_, addresses_, commits_, stores),
      updates_(env, access, reader_, writes_),
      deletions_(env, stores, access, reader_, admission_, writes_, commits_),
      subresources_(env, caches, writes_, commits_, deletions_), computed_(env, needs, caches) {}

bool resource_registry::ready() const {
  // Clients of a new cluster write to "default" at once, and it is the last initial namespace to be created.
  return stores_.first() && admitters().complete() && env_.types()->complete() &&
         view_.find(namespaces_type, {"", "default"}) && caches_.ready();
}

void resource_registry::execute(shared<call> request, std::function<void(reply)> done, bool advise,
                                audit::trail_ptr trail, callback release_seats, request_record_ptr record) {
  auto op = std::make_shared<operation>();
  op->trail = std::move(trail);
  op->release_seats = std::move(release_seats);
  op->record = std::move(record);
  op->advise = advise;
  op->begun = env_.steady_now();
  op->what = std::move(request);
  op->done = std::move(done);
  auto& c = *op->what;
  const auto types = env_.types();
  if (auto* remote = types->remote(c.group, c.version)) return start_task(remote_.forward(*remote, op));
  op->type = policies::schema::registry::hold(types, c.group, c.version, c.resource);
  if (!op->type) return op->done(failed(types->complete() ? api::unknown_resource() : types_unread()));
  if (!c.subresource.empty()) {
    op->sub = op->type->find_subresource(c.subresource);
    if (!op->sub) return op->done(failed(api::unknown_resource()));
  }
  if (auto ok = check_verb(*op); !ok) return op->done(failed(ok.error()));
  if (operations_.in_progress() >= policies::flow_control::in_progress_limit(c.who.groups, env_.config().waiting_max))
    return op->done(failed(api::too_many_requests("too many requests, please try again later")));
  // A single Event would load the cache of all Events, for which a recovering host has no room.
  if (env_.config().env->memory()->controllers_paused() && op->type->storage.text() == "events" &&
      (c.what == verb::create || c.what == verb::update || c.what == verb::patch))
    return op->done(failed(api::forbidden(c.type(), c.name, "this node is recovering from a shortage of memory")));
  op->dry_run = query(c, "dryRun") == "All";
  op->manager = policies::managed_fields::stored_manager(query(c, "fieldManager"));
  if (op->manager.empty()) op->manager = policies::managed_fields::manager_of_component(c.who.name);
  op->order_key = order_key(*op);
  operations_.track(*op);
  if (!op->type->stored()) return operations_.enqueue(op);
  op->enter(request_phase::cache);
  caches_.when_ready(op->type->storage, [this, op] { operations_.enqueue(op); });
}

/// Runs once for each attempt.
void resource_registry::dispatch(const operation_ptr& op) {
  const bool changes_store = is_write(op->what->what) && (op->type->stored() || op->type->gvk.kind == "Binding");
  // A deletion waits later, so that an unreadable webhook configuration can be deleted.
  if (changes_store && op->what->what != verb::remove && admission_.defers(op)) return;
  op->also.clear();
  op->notes = {};
  op->owners_noted = false;
  op->confirm_result = nullptr;
  if (op->type->gvk.kind == "ComponentStatus" && !op->type->custom) return run_task(op, computed_.component_status(op));
  if (!op->type->stored() && !op->sub) {
    if (op->type->verbs.has(policies::schema::verb::get)) return run_task(op, computed_.read_metrics(op));
    return run_task(op, op->type->gvk.kind == "Binding" ? subresources_.bind(op) : reviews_.review(op));
  }
  constexpr auto needs_connection = "this request requires a dedicated connection";
  if (op->sub) {
    const auto& name = op->sub->name;
    if (name == "scale") return start_task(updates_.scale(op));
    if (name == "binding") return run_task(op, subresources_.bind(op));
    if (name == "eviction") return run_task(op, subresources_.evict(op));
    if (name == "token") return run_task(op, subresources_.issue_token(op));
    if (name != "status" && name != "finalize" && name != "approval" && name != "ephemeralcontainers" &&
        name != "resize")
      return op->fail(api::bad_request(needs_connection));
  }
  switch (op->what->what) {
  case verb::get:
    return start_task(term_fence::is_requested(*op) ? commits_.fence_earlier_terms(op) : reader_.get(op));
  case verb::list:
    return start_task(reader_.list(op));
  case verb::create:
    return updates_.create(op);
  case verb::update:
    return start_task(updates_.update(op));
  case verb::patch:
    return start_task(updates_.patch(op));
  case verb::remove:
    return run_task(op, deletions_.remove(op));
  case verb::remove_collection:
    op->enter(request_phase::store);
    return run_task(op, deletions_.remove_collection(op, [this](call one) { return execute_nested(std::move(one)); }));
  case verb::watch:
  case verb::connect:
    return op->fail(api::bad_request(needs_connection));
  }
}

task<reply> resource_registry::execute_nested(call request) {
  completion<reply> finished;
  execute(share(std::move(request)), finished.callback());
  auto result = co_await finished;
  co_return result;
}

task<> resource_registry::admit_connect(operation_ptr op) {
  operations_.track(*op);
  admission_input input{
      policies::admission::operation::connect, policies::webhooks::connect_options(*op->sub, op->what->query), {}};
  co_await admission_.admit(op, input);
  op->finish({});
}

} // namespace troupe::actors::apiserver
