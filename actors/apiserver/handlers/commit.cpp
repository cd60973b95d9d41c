#include "actors/apiserver/handlers/commit.hpp"
#include "actors/apiserver/type_hooks.hpp"
#include "actors/apiserver/versions.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/framework/mutations.hpp"
#include <caf/actor_clock.hpp>

/// The transaction that every write ends with.
namespace troupe::actors::apiserver {

namespace {

namespace mvcc = store::mvcc;
using policies::mutations::bug;

/// Side writes are shared by many writers of a namespace, each of whom may be faster some times.
constexpr int collisions_max = 64;
/// A write waits so long for a type that moves to another shard, and looks so often.
constexpr std::chrono::seconds moved_patience{5};
constexpr caf::timespan moved_delay{std::chrono::milliseconds(20)};

/// The bytes of the store carry no resourceVersion: the store's own revision is that.
std::string stored_text(const api::json::object& body) {
  if (!api::find(body, {"metadata", "resourceVersion"})) return api::json::serialize(body);
  auto copy = body;
  api::erase_at(copy, {"metadata", "resourceVersion"});
  return api::json::serialize(copy);
}

mvcc::compare unchanged(const std::string& key, std::int64_t revision) {
  mvcc::compare out;
  out.keys = {key, {}};
  out.number = revision;
  return out;
}

/// How values are written.
struct scribe {
  const shards::cipher_ptr& cipher;
  const shards::shard_map* map;

  [[nodiscard]] mvcc::put_request put(const api::group_resource& type, const std::string& key,
                                      const api::json::object& body) const {
    mvcc::put_request out;
    out.key = key;
    out.value = shards::value_of(cipher, map, type.text(), key, stored_text(body));
    return out;
  }
};

mvcc::range_request revision_of(const std::string& key) {
  mvcc::range_request out;
  out.keys = {key, {}};
  out.keys_only = true;
  return out;
}

/// `home`: the namespace that must not change meanwhile; empty for none.
mvcc::txn_request transaction(const scribe& with, const api::group_resource& type, const write_intent& intent,
                              const std::vector<side_write>& also, const std::string& home) {
  auto key = api::storage_key(type, intent.key);
  mvcc::txn_request txn;
  txn.compares.push_back(unchanged(key, intent.expected_revision));
  if (intent.body) {
    txn.success.emplace_back(with.put(type, key, *intent.body));
  } else {
    mvcc::delete_range_request del;
    del.keys = {key, {}};
    txn.success.emplace_back(std::move(del));
  }
  if (!home.empty()) txn.compares.push_back(unchanged(home, intent.namespace_revision));
  for (auto& side : also) {
    auto side_key = api::storage_key(side.type, side.key);
    txn.compares.push_back(unchanged(side_key, side.expected_revision));
    txn.success.emplace_back(with.put(side.type, side_key, side.body));
  }
  // Tells whose condition it was that failed.
  if (!also.empty() || !home.empty()) txn.failure.emplace_back(revision_of(key));
  if (!home.empty()) txn.failure.emplace_back(revision_of(home));
  return txn;
}

/// After a failed transaction with more than one condition: whether this one held.
bool held(const mvcc::txn_response& done, std::size_t condition, std::int64_t expected) {
  if (done.responses.size() <= condition) return false;
  auto* found = std::get_if<mvcc::range_response>(&done.responses[condition]);
  return (!found || found->kvs.empty() ? 0 : found->kvs.front()->mod_revision) == expected;
}

/// For who follows the way of the object.
void note_commit(environment& env, const operation& op, const write_intent& intent, std::int64_t revision) {
  using policies::inspection::stage;
  auto key = api::storage_key(op.type->storage, intent.key);
  auto detail = op.what->who.name;
  auto written = !intent.body ? stage::removed : intent.expected_revision == 0 ? stage::created : stage::written;
  if (written == stage::written) detail = (op.sub ? op.sub->name : std::string("change")) + " for " + detail;
  env.steps().note(key, op.sent, written, revision, "apiserver", detail);
  bool binds = intent.body && op.sub && op.sub->name == "binding";
  env.steps().note(key, env.now(), binds ? stage::bound : stage::committed, revision, "store",
                   binds ? api::string_at(*intent.body, {"spec", "nodeName"}) : std::string_view());
}

/// What is to be written, and who waits for it.
struct commitment {
  operation_ptr op;
  write_intent intent;
  on_written then;
  std::chrono::steady_clock::time_point until; ///< what failed because its type is moving is tried again until then
};
using commitment_ptr = std::shared_ptr<commitment>;

void attempt(worker_state& w, const commitment_ptr& c);

void lost_race(worker_state& w, const operation_ptr& op) {
  if (op->versioned || ++op->attempts >= attempts_max)
    return w.fail(op, api::conflict(op->type->resource, op->what->name));
  w.start(op);
}

void lost_side_race(worker_state& w, const operation_ptr& op) {
  if (auto forget = hooks_of(op->type->storage).uncertain) forget(w);
  auto& side = op->also.front();
  if (++op->collisions >= collisions_max) return w.fail(op, api::conflict(side.type, side.key.name));
  if (!op->holds_quota) return w.start(op);
  auto& cache = w.caches[quota_type.text()];
  if (!cache) return w.fail(op, api::service_unavailable("the cache of resourcequotas is not ready"));
  w.self
      ->request(cache, w.context->read_timeout, list_atom::value,
                share(watch_cache::list_query{{op->what->ns, ""}, -1}))
      .then(
          [=, &w](const shared<watch_cache::list_result>& found) {
            for (auto& quota : found->items)
              w.view.put(quota_type, quota);
            w.start(op);
          },
          [=, &w](caf::error& e) { w.fail(op, e); });
}

/// The namespace of a new object is not as admission saw it.
void lost_namespace(worker_state& w, const operation_ptr& op) {
  const api::object_key home{"", op->what->ns};
  if (++op->attempts >= attempts_max) return w.fail(op, api::conflict(namespaces_type, home.name));
  w.fetch(op, namespaces_type, home, -1, [=, &w](const object_handle& found) {
    found ? w.view.put(namespaces_type, found) : w.view.forget(namespaces_type, home);
    w.start(op);
  });
}

/// A new object must not outlive its definition, nor miss a change of it. Elsewhere than in its shard, the finalizer
/// of the definition has the last look.
std::optional<mvcc::compare> same_definition(const worker_state& w, const operation& op, const write_intent& intent) {
  using policies::controllers::definitions_type;
  if (!op.type->custom || intent.before || w.shard_of(definitions_type) != w.shard_of(op.type->storage))
    return std::nullopt;
  auto& definition = policies::custom_resources::version_of(*op.type).definition();
  return unchanged(api::storage_key(definitions_type, definition.key()), definition.revision());
}

/// The definition of a new object is not as the operation saw it.
void lost_definition(worker_state& w, const operation_ptr& op) {
  if (++op->attempts >= attempts_max)
    return w.fail(op, api::service_unavailable("the CustomResourceDefinition is being updated; retry in a moment"));
  await_definitions(w, policies::custom_resources::version_of(*op->type).definition().revision() + 1, [=, &w] {
    // Several changes may be on their way.
    w.after(moved_delay * (op->attempts - 1), [=, &w] {
      auto now = type_of(*w.context, op->what->group, op->what->version, op->what->resource);
      if (!now) return w.fail(op, api::unknown_resource());
      op->type = std::move(now);
      w.start(op);
    });
  });
}

/// For an object in another shard than its namespace: takes it back if the namespace went meanwhile.
void confirm_namespace(worker_state& w, const commitment_ptr& c, std::int64_t revision) {
  auto& op = c->op;
  auto& key = c->intent.key;
  w.fetch(op, namespaces_type, {"", key.ns}, -1, [=, &w](const object_handle& found) {
    // Who empties the namespace looks for content after it was marked, and that comes later than the object.
    if (found && !found->deleting()) return c->then(revision);
    auto to = w.store_of(c->op->type->storage);
    if (!to) return w.fail(c->op, api::service_unavailable("the store is not available"));
    auto name = api::storage_key(c->op->type->storage, c->intent.key);
    mvcc::txn_request txn;
    txn.compares.push_back(unchanged(name, revision));
    mvcc::delete_range_request del;
    del.keys = {name, {}};
    txn.success.emplace_back(std::move(del));
    if (auto forget = hooks_of(c->op->type->storage).uncertain) forget(w);
    w.self->request(to, w.context->store_timeout, write_atom::value, share(std::move(txn)))
        .then([=, &w](const shared<mvcc::txn_response>&) { lost_namespace(w, c->op); },
              [=, &w](caf::error& e) { w.fail(c->op, e); });
  });
}

void failed_commit(worker_state& w, const commitment_ptr& c, const caf::error& e) {
  auto& type = c->op->type->storage;
  const bool moving = store::reason_of(e) == mvcc::errc::moved || !w.store_of(type);
  if (moving && w.self->clock().now() < c->until) return w.after(moved_delay, [=, &w] { attempt(w, c); });
  if (auto forget = hooks_of(type).uncertain) forget(w);
  if (store::reason_of(e) == mvcc::errc::moved)
    return w.fail(c->op, api::service_unavailable(type.text() + " is being moved to another shard of the store"));
  w.fail(c->op, e);
}

/// What was charged is known at once, whatever the informers show.
void note_side(worker_state& w, side_write& side, std::int64_t revision) {
  if (admission_view::follows(side.type)) w.view.put(side.type, api::object::make(std::move(side.body), revision));
}

/// A side write of a type in another shard.
void write_aside(worker_state& w, const commitment_ptr& c, std::size_t side) {
  auto& what = c->op->also[side];
  auto to = w.store_of(what.type);
  if (!to) return failed_commit(w, c, make_error(errc::unavailable, "the store is not available"));
  auto key = api::storage_key(what.type, what.key);
  mvcc::txn_request txn;
  txn.compares.push_back(unchanged(key, what.expected_revision));
  txn.success.emplace_back(scribe{w.context->cipher, w.map.pointer().get()}.put(what.type, key, what.body));
  w.self->request(to, w.context->store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, &w](const shared<mvcc::txn_response>& done) {
            if (!done->succeeded) return lost_side_race(w, c->op);
            note_side(w, c->op->also[side], done->header_revision);
            c->op->also.erase(c->op->also.begin() + static_cast<std::ptrdiff_t>(side));
            attempt(w, c);
          },
          [=, &w](caf::error& e) { failed_commit(w, c, e); });
}

void succeeded_commit(worker_state& w, const commitment_ptr& c, std::int64_t revision) {
  note_commit(*w.context->env, *c->op, c->intent, revision);
  if (auto tell = hooks_of(c->op->type->storage).written) tell(w, c->intent, *c->op, revision);
  for (auto& side : c->op->also)
    note_side(w, side, revision);
}

void attempt(worker_state& w, const commitment_ptr& c) {
  auto& [op, intent, then, until] = *c;
  auto shard = w.shard_of(op->type->storage);
  for (std::size_t side = 0; side < op->also.size(); ++side)
    if (w.shard_of(op->also[side].type) != shard) return write_aside(w, c, side);
  auto to = w.store_of(op->type->storage);
  // Without the map nobody knows what must be encrypted.
  if (!to || (w.context->cipher && !w.map))
    return failed_commit(w, c, make_error(errc::unavailable, "the store is not available"));
  const bool housed = intent.namespace_revision > 0, together = housed && w.shard_of(namespaces_type) == shard;
  auto home = together ? api::storage_key(namespaces_type, {"", intent.key.ns}) : std::string();
  auto txn = transaction({w.context->cipher, w.map.pointer().get()}, op->type->storage, intent, op->also, home);
  const auto defined = same_definition(w, *op, intent);
  if (defined) {
    txn.compares.push_back(*defined);
    if (txn.failure.empty()) txn.failure.emplace_back(revision_of(api::storage_key(op->type->storage, intent.key)));
    txn.failure.emplace_back(revision_of(defined->keys.key));
  }
  if (op->attempts > 0 && active(bug::lost_update)) txn.compares.clear();
  op->sent = w.context->env->now();
  w.self->request(to, w.context->store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, &w](const shared<mvcc::txn_response>& done) {
            auto& x = c->intent;
            if (done->succeeded) {
              succeeded_commit(w, c, done->header_revision);
              if (housed && !together) return confirm_namespace(w, c, done->header_revision);
              return c->then(done->header_revision);
            }
            if (defined && !held(*done, together ? 2 : 1, defined->number)) return lost_definition(w, c->op);
            if (held(*done, 0, x.expected_revision)) {
              if (together && !held(*done, 1, x.namespace_revision)) return lost_namespace(w, c->op);
              return lost_side_race(w, c->op);
            }
            // Who applies wants the object to be there, whoever made it.
            if (x.expected_revision != 0 || c->op->what->what == verb::patch) return lost_race(w, c->op);
            // A generated name that exists already is drawn again (API conventions, generateName).
            if (c->op->generated_name && ++c->op->attempts < attempts_max) return w.start(c->op);
            w.fail(c->op, api::already_exists(c->op->type->resource, x.key.name));
          },
          [=, &w](caf::error& e) { failed_commit(w, c, e); });
}

} // namespace

void commit(worker_state& w, const operation_ptr& op, write_intent intent, on_written then) {
  auto until = w.self->clock().now() + moved_patience;
  // Who has changed a definition meets it with the next request.
  if (op->type->storage == policies::controllers::definitions_type)
    then = [&w, next = std::move(then)](std::int64_t revision) {
      await_definitions(w, revision, [=] { next(revision); });
    };
  auto c = std::make_shared<commitment>(commitment{op, std::move(intent), std::move(then), until});
  if (!op->type->custom || !c->intent.body || op->type->storage_version) return attempt(w, c);
  auto types = w.context->env->types();
  const policies::schema::descriptor_ptr stored(types, types->find_stored(op->type->storage));
  if (!stored) return w.fail(op, api::unknown_resource());
  convert(w, op, stored, {api::object::make(*c->intent.body)}, [c, &w](const std::vector<object_handle>& one) {
    c->intent.body = {one[0].pointer(), &one[0]->body()};
    attempt(w, c);
  });
}

} // namespace troupe::actors::apiserver
