#include "actors/apiserver/handlers/commit.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <caf/actor_clock.hpp>

namespace troupe::actors::apiserver {

namespace {

namespace mvcc = store::mvcc;
using policies::mutations::bug;

/// All writers in a namespace compete for its side writes, so they get more retries.
constexpr int collisions_max = 64;
/// How long a write waits for a type that moves to another shard, and how often it retries.
constexpr std::chrono::seconds move_timeout{5};
constexpr caf::timespan moved_delay{std::chrono::milliseconds(20)};

mvcc::compare unchanged(const std::string& key, std::int64_t revision) {
  mvcc::compare out;
  out.keys = {key, {}};
  out.number = revision;
  return out;
}

struct value_encoder {
  const shards::cipher_ptr& cipher;
  const shards::shard_map* map;

  [[nodiscard]] mvcc::put_request put(const api::group_resource& type, const std::string& key,
                                      const api::json::object& body) const {
    mvcc::put_request out;
    out.key = key;
    out.value = shards::value_of(cipher, map, type.text(), key, api::stored_text(body));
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
mvcc::txn_request transaction(const value_encoder& with, const api::group_resource& type, const write_intent& intent,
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
  // These reads show which condition failed.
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

/// Records the write in the object's timeline. `remote` is the store member if it is on another node.
void note_commit(environment& env, const operation& op, const write_intent& intent, std::int64_t revision,
                 const caf::actor_control_block* remote) {
  using policies::inspection::stage;
  auto key = api::storage_key(op.type->storage, intent.key);
  auto detail = op.what->who.name;
  auto written = !intent.body ? stage::removed : intent.expected_revision == 0 ? stage::created : stage::written;
  if (written == stage::written) detail = (op.sub ? op.sub->name : std::string("change")) + " for " + detail;
  env.steps().note(key, op.sent, written, revision, "apiserver", detail);
  bool binds = intent.body && op.sub && op.sub->name == "binding";
  using policies::inspection::remote_store_prefix;
  const auto who = remote ? std::string(remote_store_prefix) + to_string(remote->node()) : "store";
  env.steps().note(key, env.now(), binds ? stage::bound : stage::committed, revision, who,
                   binds ? api::string_at(*intent.body, {"spec", "nodeName"}) : std::string_view());
}

void on_conflict(const operation_ptr& op) {
  if (op->versioned || ++op->attempts >= attempts_max)
    return op->fail(api::conflict(op->type->resource, op->what->name));
  op->queue->start(op);
}

} // namespace

struct committer::commitment {
  operation_ptr op;
  write_intent intent;
  on_written then;
  std::chrono::steady_clock::time_point until; ///< The deadline for retries while the type moves.
};

void committer::on_side_conflict(const operation_ptr& op) {
  addresses_.invalidate(op->type->storage);
  auto& side = op->also.front();
  if (++op->collisions >= collisions_max) return op->fail(api::conflict(side.type, side.key.name));
  // A new IPAddress would lose every race against a stream of Services, so it takes a turn in their queue.
  if (op->type->storage == policies::strategy::addresses_type && op->order_key.empty()) {
    op->order_key = api::group_resource{"", "services"}.text();
    return op->queue->enqueue(op);
  }
  if (!op->holds_quota) return op->queue->start(op);
  auto& cache = caches_[quota_type.text()];
  if (!cache) return op->fail(cache_not_ready(quota_type.text()));
  caches_.list(cache, {{op->what->ns, ""}, -1})
      .then(
          [=, this](const shared<watch_cache::list_result>& found) {
            for (auto& quota : found->items)
              view_.put(quota_type, quota);
            op->queue->start(op);
          },
          [=](caf::error& e) { op->fail(e); });
}

/// The namespace of a new object has changed since admission.
void committer::on_namespace_conflict(const operation_ptr& op) {
  const api::object_key home{"", op->what->ns};
  if (++op->attempts >= attempts_max) return op->fail(api::conflict(namespaces_type, home.name));
  reader_.fetch(op, namespaces_type, home, -1, [=, this](const object_handle& found) {
    found ? view_.put(namespaces_type, found) : view_.forget(namespaces_type, home);
    op->queue->start(op);
  });
}

/// A new object must not outlive its CRD or miss a change to it. If they are in different shards, the CRD's
/// finalizer makes the last check.
std::optional<mvcc::compare> committer::same_definition(const operation& op, const write_intent& intent) {
  using policies::controllers::definitions_type;
  if (!op.type->custom || intent.before || stores_.shard_of(definitions_type) != stores_.shard_of(op.type->storage))
    return std::nullopt;
  auto& definition = policies::custom_resources::version_of(*op.type).definition();
  return unchanged(api::storage_key(definitions_type, definition.key()), definition.revision());
}

/// The CRD of a new object has changed since the operation started.
void committer::on_definition_conflict(const operation_ptr& op) {
  if (++op->attempts >= attempts_max)
    return op->fail(api::service_unavailable("the CustomResourceDefinition is being updated; retry in a moment"));
  await_definitions(policies::custom_resources::version_of(*op->type).definition().revision() + 1, [=, this] {
    // Several changes may be on their way.
    env_.after(moved_delay * (op->attempts - 1), [=, this] {
      auto now = type_of(env_.config(), op->what->group, op->what->version, op->what->resource);
      if (!now) return op->fail(api::unknown_resource());
      op->type = std::move(now);
      op->queue->start(op);
    });
  });
}

/// Deletes a new object again if its namespace, which is in another shard, was deleted during the write.
void committer::confirm_namespace(const commitment_ptr& c, std::int64_t revision) {
  auto& op = c->op;
  auto& key = c->intent.key;
  reader_.fetch(op, namespaces_type, {"", key.ns}, -1, [=, this](const object_handle& found) {
    // The namespace controller lists the content only after the namespace is marked, so it will see the object.
    if (found && !found->deleting()) return c->then(revision);
    auto to = stores_.of(c->op->type->storage);
    if (!to) return c->op->fail(api::service_unavailable("the store is not available"));
    auto name = api::storage_key(c->op->type->storage, c->intent.key);
    mvcc::txn_request txn;
    txn.compares.push_back(unchanged(name, revision));
    mvcc::delete_range_request del;
    del.keys = {name, {}};
    txn.success.emplace_back(std::move(del));
    addresses_.invalidate(c->op->type->storage);
    env_.self()
        ->request(to, env_.config().store_timeout, write_atom::value, share(std::move(txn)))
        .then([=, this](const shared<mvcc::txn_response>&) { on_namespace_conflict(c->op); },
              [=](caf::error& e) { c->op->fail(e); });
  });
}

void committer::on_error(const commitment_ptr& c, const caf::error& e) {
  auto& type = c->op->type->storage;
  const bool moving = store::reason_of(e) == mvcc::errc::moved || !stores_.of(type);
  if (moving && env_.steady_now() < c->until) return env_.after(moved_delay, [=, this] { attempt(c); });
  addresses_.invalidate(type);
  if (store::reason_of(e) == mvcc::errc::moved)
    return c->op->fail(api::service_unavailable(type.text() + " is being moved to another shard of the store"));
  c->op->fail(e);
}

/// The next write must see a charge before the informer delivers it.
void committer::cache_side_write(side_write& side, std::int64_t revision) {
  if (admission_view::follows(side.type)) view_.put(side.type, api::object::make(std::move(side.body), revision));
}

void committer::write_other_shard(const commitment_ptr& c, std::size_t side) {
  auto& what = c->op->also[side];
  auto to = stores_.of(what.type);
  if (!to) return on_error(c, make_error(errc::unavailable, "the store is not available"));
  auto key = api::storage_key(what.type, what.key);
  mvcc::txn_request txn;
  txn.compares.push_back(unchanged(key, what.expected_revision));
  txn.success.emplace_back(value_encoder{env_.config().cipher, stores_.map()}.put(what.type, key, what.body));
  env_.self()
      ->request(to, env_.config().store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<mvcc::txn_response>& done) {
            if (!done->succeeded) return on_side_conflict(c->op);
            cache_side_write(c->op->also[side], done->header_revision);
            c->op->also.erase(c->op->also.begin() + static_cast<std::ptrdiff_t>(side));
            attempt(c);
          },
          [=, this](caf::error& e) { on_error(c, e); });
}

void committer::on_success(const commitment_ptr& c, std::int64_t revision) {
  const auto* member = env_.self()->current_sender().get();
  const bool remote = member && member->node() != env_.self()->node();
  note_commit(*env_.config().env, *c->op, c->intent, revision, remote ? member : nullptr);
  addresses_.on_commit(*c->op, c->intent, revision);
  for (auto& side : c->op->also)
    cache_side_write(side, revision);
}

void committer::attempt(const commitment_ptr& c) {
  auto& [op, intent, then, until] = *c;
  if (intent.body) {
    const auto error = api::storage_error(*intent.body, intent.before ? &intent.before->body() : nullptr);
    if (!error.empty()) return op->fail(api::bad_request("the object cannot be stored: " + error));
  }
  auto shard = stores_.shard_of(op->type->storage);
  for (std::size_t side = 0; side < op->also.size(); ++side)
    if (stores_.shard_of(op->also[side].type) != shard) return write_other_shard(c, side);
  auto to = stores_.of(op->type->storage);
  // The shard map says which types are encrypted.
  if (!to || (env_.config().cipher && !stores_.map()))
    return on_error(c, make_error(errc::unavailable, policies::cluster::shard_problem(shard, "is not available")));
  const bool housed = intent.namespace_revision > 0, together = housed && stores_.shard_of(namespaces_type) == shard;
  auto home = together ? api::storage_key(namespaces_type, {"", intent.key.ns}) : std::string();
  auto txn = transaction({env_.config().cipher, stores_.map()}, op->type->storage, intent, op->also, home);
  const auto defined = same_definition(*op, intent);
  if (defined) {
    txn.compares.push_back(*defined);
    if (txn.failure.empty()) txn.failure.emplace_back(revision_of(api::storage_key(op->type->storage, intent.key)));
    txn.failure.emplace_back(revision_of(defined->keys.key));
  }
  if (op->attempts > 0 && active(bug::lost_update)) txn.compares.clear();
  op->sent = env_.now();
  env_.self()
      ->request(to, env_.config().store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<mvcc::txn_response>& done) {
            auto& x = c->intent;
            if (done->succeeded) {
              on_success(c, done->header_revision);
              if (housed && !together) return confirm_namespace(c, done->header_revision);
              return c->then(done->header_revision);
            }
            if (defined && !held(*done, together ? 2 : 1, defined->number)) return on_definition_conflict(c->op);
            if (held(*done, 0, x.expected_revision)) {
              if (together && !held(*done, 1, x.namespace_revision)) return on_namespace_conflict(c->op);
              return on_side_conflict(c->op);
            }
            // An apply that lost a race to create the object is retried as an update.
            if (x.expected_revision != 0 || c->op->what->what == verb::patch) return on_conflict(c->op);
            // A generated name that exists already is drawn again (API conventions, generateName).
            if (c->op->generated_name && ++c->op->attempts < attempts_max) return c->op->queue->start(c->op);
            c->op->fail(api::already_exists(c->op->type->resource, x.key.name));
          },
          [=, this](caf::error& e) { on_error(c, e); });
}

/// Continues when this server has loaded the CRDs up to `revision`, or after about two seconds.
void committer::await_definitions(std::int64_t revision, const callback& then, caf::timespan backoff) {
  constexpr caf::timespan backoff_max = std::chrono::seconds(1);
  if (env_.types()->revision() >= revision || backoff > backoff_max) return then();
  env_.after(backoff, [=, this] { await_definitions(revision, then, backoff * 2); });
}

void committer::commit(const operation_ptr& op, write_intent intent, on_written then) {
  auto until = env_.steady_now() + move_timeout;
  // Reply only after the registry has the new CRD, so the client's next request sees it.
  if (op->type->storage == policies::controllers::definitions_type)
    then = [this, next = std::move(then)](std::int64_t revision) {
      await_definitions(revision, [=] { next(revision); });
    };
  auto c = std::make_shared<commitment>(commitment{op, std::move(intent), std::move(then), until});
  if (!op->type->custom || !c->intent.body || op->type->storage_version) return attempt(c);
  auto types = env_.types();
  const policies::schema::descriptor_ptr stored(types, types->find_stored(op->type->storage));
  if (!stored) return op->fail(api::unknown_resource());
  reader_.convert(op, stored, {api::object::make(*c->intent.body)}, [c, this](const std::vector<object_handle>& one) {
    c->intent.body = {one[0].pointer(), &one[0]->body()};
    attempt(c);
  });
}

} // namespace troupe::actors::apiserver
