#include "actors/apiserver/handlers/commit.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/pipeline/conflict_retry.hpp"
#include "policies/framework/election/term.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

namespace {

namespace mvcc = store::mvcc;
using policies::mutations::bug;

/// How many names are generated for one object before the request fails.
constexpr int generated_names_max = 8;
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

} // namespace

struct committer::commitment {
  operation_ptr op;
  write_intent intent;
  on_written then;
  std::chrono::steady_clock::time_point until; ///< The deadline for retries while the type moves.
  // The optional conditions of the transaction in flight.
  bool compares_namespace = false;
  std::optional<mvcc::compare> definition{}, term{};

  /// Adds the last condition.
  void require_term(mvcc::txn_request& txn) const {
    if (!term) return;
    txn.compares.push_back(*term);
    txn.failure.emplace_back(revision_of(term->keys.key));
  }
  [[nodiscard]] bool term_failed(const mvcc::txn_response& done) const {
    return !done.succeeded && term && !held(done, done.responses.size() - 1, term->number);
  }
};

void committer::retry(const operation_ptr& op, int conflicts, const callback& again) {
  if (env_.steady_now() - op->begun >= policies::pipeline::retry_timeout(query(*op->what, "timeout")))
    return op->fail(api::timeout("request did not complete within the allotted timeout"));
  const auto immediate = tunable("apiserver.immediate_retries", 8, 0);
  const auto delay = policies::pipeline::conflict_backoff(conflicts, immediate, env_.random()());
  delay.count() == 0 ? again() : env_.after(delay, again);
}

void committer::restart(const operation_ptr& op, int conflicts) {
  retry(op, conflicts, [op] { op->queue->start(op); });
}

/// Returns false if the sender's term must be verified first. The commit then starts over.
bool committer::obtain_term_condition(const commitment_ptr& c, std::uint32_t shard) {
  const auto term = query(*c->op->what, policies::election::term_option);
  if (term.empty()) return true;
  c->term = fence_.condition(term, shard);
  if (c->term) return true;
  fence_.verify(c->op, shard, [c, this] { attempt(c); });
  return false;
}

void committer::on_term_conflict(const commitment_ptr& c) {
  if (c->term) fence_.revoke(*c->term);
  retry(c->op, ++c->op->collisions, [c, this] { attempt(c); });
}

void committer::fence_earlier_terms(const operation_ptr& op) {
  start_task(fence_.fence_shards(op->what->name, [op](reply result) { op->finish(std::move(result)); }));
}

/// An HTTP client, such as a stock kube-scheduler, acts as soon as it has the Lease, so its response waits.
committer::on_written committer::after_fencing(const operation& op, const std::string& lease, on_written then) {
  return [this, lease, waits = op.advise, then = std::move(then)](std::int64_t revision) {
    start_task(fence_.fence_shards(lease, [=](const reply& result) {
      if (!waits) return; // Troupe's own leaders repeat the fencing, and report if it fails.
      if (!result.ok() || !result.warnings.empty()) spdlog::warn("apiserver: shard_not_fenced lease={}", lease);
      then(revision);
    }));
    if (!waits) then(revision);
  };
}

void committer::on_side_conflict(const operation_ptr& op) {
  addresses_.invalidate(op->type->storage);
  ++op->collisions;
  // A new IPAddress would lose every race against a stream of Services, so it takes a turn in their queue.
  if (op->type->storage == policies::strategy::addresses_type && op->order_key.empty()) {
    op->order_key = api::group_resource{"", "services"}.text();
    return op->queue->enqueue(op);
  }
  if (!op->holds_quota) return restart(op, op->collisions);
  retry(op, op->collisions, [op, this] { run_task(op, reload_quotas(op)); });
}

task<> committer::reload_quotas(operation_ptr op) {
  const auto cache = caches_.require(quota_type.text());
  watch_cache::list_query in_namespace;
  in_namespace.where.ns = op->what->ns;
  const auto found = co_await caches_.list(cache, in_namespace);
  for (const auto& quota : found->items)
    view_.put(quota_type, quota);
  op->queue->start(op);
}

/// The namespace of a new object has changed since admission.
void committer::on_namespace_conflict(const operation_ptr& op) {
  const api::object_key home{"", op->what->ns};
  retry(op, ++op->attempts, [=, this] {
    reader_.fetch(op, namespaces_type, home, -1, [=, this](const object_handle& found) {
      found ? view_.put(namespaces_type, found) : view_.forget(namespaces_type, home);
      op->queue->start(op);
    });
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
  await_definitions(policies::custom_resources::version_of(*op->type).definition().revision() + 1, [=, this] {
    retry(op, ++op->attempts, [=, this] {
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
  if (!obtain_term_condition(c, stores_.shard_of(what.type))) return;
  auto key = api::storage_key(what.type, what.key);
  mvcc::txn_request txn;
  txn.compares.push_back(unchanged(key, what.expected_revision));
  txn.success.emplace_back(value_encoder{env_.config().cipher, stores_.map()}.put(what.type, key, what.body));
  c->require_term(txn);
  env_.self()
      ->request(to, env_.config().store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<mvcc::txn_response>& done) {
            if (c->term_failed(*done)) return on_term_conflict(c);
            if (!done->succeeded) return on_side_conflict(c->op);
            cache_side_write(c->op->also[side], done->header_revision);
            c->op->also.erase(c->op->also.begin() + static_cast<std::ptrdiff_t>(side));
            attempt(c);
          },
          [=, this](caf::error& e) { on_error(c, e); });
}

void committer::on_success(const commitment_ptr& c, std::int64_t revision) {
  invariant(revision > c->intent.expected_revision, "a commit increases the revision of its object");
  const auto* member = env_.self()->current_sender().get();
  const bool remote = member && member->node() != env_.self()->node();
  note_commit(*env_.config().env, *c->op, c->intent, revision, remote ? member : nullptr);
  addresses_.on_commit(*c->op, c->intent, revision);
  for (auto& side : c->op->also)
    cache_side_write(side, revision);
}

void committer::on_failure(const commitment_ptr& c, const mvcc::txn_response& done) {
  const auto& op = c->op;
  const auto& intent = c->intent;
  if (c->term_failed(done)) return on_term_conflict(c);
  if (c->definition && !held(done, c->compares_namespace ? 2 : 1, c->definition->number))
    return on_definition_conflict(op);
  if (held(done, 0, intent.expected_revision)) {
    if (c->compares_namespace && !held(done, 1, intent.namespace_revision)) return on_namespace_conflict(op);
    invariant(!op->also.empty(), "a failed transaction has a false condition");
    return on_side_conflict(op);
  }
  if (op->versioned && intent.before) return op->fail(api::conflict(op->type->resource, op->what->name));
  // An apply or a PUT that lost a race to create the object is retried as an update.
  if (intent.before || op->what->what != verb::create) return restart(op, ++op->attempts);
  // A generated name that exists already is drawn again (API conventions, generateName).
  if (op->generated_name && ++op->attempts < generated_names_max) return op->queue->start(op);
  op->fail(api::already_exists(op->type->resource, intent.key.name));
}

void committer::attempt(const commitment_ptr& c) {
  const auto& op = c->op;
  const auto& intent = c->intent;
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
  const auto encryptable = shards::check_encryption_key(env_.config().cipher, stores_.map(), op->type->storage.text());
  if (intent.body && !encryptable) return op->fail(api::internal_error(encryptable.error()));
  if (!obtain_term_condition(c, shard)) return;
  const bool housed = intent.namespace_revision > 0, together = housed && stores_.shard_of(namespaces_type) == shard;
  auto home = together ? api::storage_key(namespaces_type, {"", intent.key.ns}) : std::string();
  auto txn = transaction({env_.config().cipher, stores_.map()}, op->type->storage, intent, op->also, home);
  c->compares_namespace = together;
  c->definition = same_definition(*op, intent);
  if (txn.failure.empty() && (c->definition || c->term))
    txn.failure.emplace_back(revision_of(txn.compares[0].keys.key));
  if (const auto& defined = c->definition) {
    txn.compares.push_back(*defined);
    txn.failure.emplace_back(revision_of(defined->keys.key));
  }
  c->require_term(txn);
  if (term_fence::changes_term(*op, intent)) txn.success.emplace_back(term_fence::invalidation(intent.key.name, shard));
  if (op->attempts > 0 && active(bug::lost_update)) txn.compares.clear();
  op->sent = env_.now();
  env_.self()
      ->request(to, env_.config().store_timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<mvcc::txn_response>& done) {
            if (!done->succeeded) return on_failure(c, *done);
            on_success(c, done->header_revision);
            if (housed && !together) return confirm_namespace(c, done->header_revision);
            c->then(done->header_revision);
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
  invariant(intent.expected_revision == (intent.before ? intent.before->revision() : 0),
            "a write is conditional on the version that it was computed from");
  if (term_fence::changes_term(*op, intent)) then = after_fencing(*op, intent.key.name, std::move(then));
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
