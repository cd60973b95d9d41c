#include "actors/apiserver/handlers/commit.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/interface/storage_migration.hpp"
#include "policies/apiserver/pipeline/growth.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include "policies/framework/election/term.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/tracing/workload_wait.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "policies/text/json_equality.hpp"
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

void add_side_write(mvcc::txn_request& txn, const value_encoder& with, const side_write& side) {
  const auto key = api::storage_key(side.type, side.key);
  txn.compares.push_back(unchanged(key, side.expected_revision));
  txn.success.emplace_back(with.put(side.type, key, side.body));
}

/// `home`: the namespace that must not change meanwhile; empty for none.
mvcc::txn_request transaction(const value_encoder& with, const api::group_resource& type, const write_intent& intent,
                              const std::vector<side_write>& also, const std::string& home) {
  auto key = api::storage_key(type, intent.key);
  mvcc::txn_request txn;
  if (!home.empty()) {
    txn.compares.reserve(2);
    txn.failure.reserve(2);
  }
  txn.compares.push_back(unchanged(key, intent.expected_revision));
  if (intent.body) {
    txn.success.emplace_back(with.put(type, key, *intent.body));
  } else {
    mvcc::delete_range_request del;
    del.keys = {key, {}};
    txn.success.emplace_back(std::move(del));
  }
  if (!home.empty()) txn.compares.push_back(unchanged(home, intent.namespace_revision));
  for (auto& side : also)
    add_side_write(txn, with, side);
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

/// These milestones do not depend on a scheduler or kubelet, so a trace waits for a pod even if those are slow.
void trace_pod_write(const operation& op, const write_intent& intent) {
  if (!tracing::is_active() || op.type->storage != api::group_resource{"", "pods"}) return;
  const auto pod = intent.key.text();
  if (!intent.body) return tracing::milestone("pod deleted", pod);
  if (!intent.before) return tracing::milestone("pod created", pod);
  const corev1::pod written(*intent.body);
  if (op.sub && op.sub->name == "binding")
    tracing::milestone("pod scheduled", pod + " on " + std::string(written.spec().node_name()));
  else if (!intent.before->deleting() && written.metadata().deletion_timestamp())
    tracing::milestone("pod terminating", pod + " on " + std::string(written.spec().node_name()));
}

/// Lets a trace wait for a workload while its controller is slow or in a backoff.
void trace_workload_write(const operation& op, const write_intent& intent, std::int64_t revision) {
  if (!tracing::is_active()) return;
  const auto type = op.type->storage.text();
  if (!tracing::is_workload_type(type)) return;
  const bool is_update = intent.before && intent.body;
  if (is_update && !op.sub && intent.before->generation() == api::int_at(*intent.body, {"metadata", "generation"}))
    return;
  const auto subject = type + "/" + intent.key.text();
  const auto reason = intent.body ? tracing::workload_wait(type, *intent.body) : std::string_view();
  const tracing::scope written(tracing::current(), tracing::workload_written, tracing::category::handler);
  tracing::set_detail(subject + "@" + std::to_string(revision) + " " + std::string(reason));
  if (is_update && reason.empty() && tracing::workload_wait(type, intent.before->body()) == tracing::min_ready_wait)
    tracing::milestone("minReadySeconds ended", subject);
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

void begin_store_phase(const operation& op, const write_intent& intent) {
  if (op.record) op.record->set_name(intent.key.name);
  op.enter(request_phase::store);
  if (!tracing::is_active()) return;
  tracing::resume(tracing::current(), "store write", tracing::category::handler);
  if (op.record) tracing::set_detail(op.record->summary());
}

policies::pipeline::proposed_write proposal_of(const operation& op, const write_intent& intent) {
  return {.type = op.type->storage,
          .key = intent.key,
          .body = *intent.body,
          .old_body = intent.before ? &intent.before->body() : nullptr,
          .subresource = op.what->subresource,
          .user = op.what->who.name,
          .in_process = !op.advise,
          .deletes = op.evicts || op.what->what == verb::remove || op.what->what == verb::remove_collection};
}

/// A dry run sends no transaction, which would find the existing object.
task<> require_unused_name(cache_client& caches, const operation& op, const api::object_key& key) {
  if (op.what->what != verb::create) co_return;
  co_await caches.start(op.type->storage);
  const auto found = co_await caches.latest(op.type->storage, key);
  if (found) throw status_error{api::already_exists(op.type->resource, key.name)};
}

/// Whether the conversion to the storage version has undone an update, for example by dropping a default. Writing it
/// would trigger the controller that sent it again, endlessly.
task<bool> is_already_stored(cache_client& caches, const operation& op, const write_intent& intent) {
  if (!intent.before || intent.before->generation() != api::int_at(*intent.body, {"metadata", "generation"}) ||
      policies::pipeline::is_storage_migration(op.what->who.name, op.manager))
    co_return false;
  const auto stored = co_await caches.latest(op.type->storage, intent.key);
  const auto proposed = api::object::make(*intent.body, intent.expected_revision);
  const bool same = stored && text::equal_json(stored->body(), proposed->body());
  co_return same;
}

/// Throws if a host has no room for the write.
task<> require_capacity(const memory_budget& budget, cache_client& caches, const operation& op,
                        const write_intent& intent) {
  const auto restrictions = budget.restrictions();
  if (!restrictions) co_return;
  const auto existing = budget.data_of(op.type->storage.text(), intent.key.ns);
  const auto allowed = check_capacity(proposal_of(op, intent), existing.stored_bytes, *restrictions);
  if (allowed) co_return;
  // Clients that create their objects at every start expect AlreadyExists, which the transaction reports.
  if (!intent.before && !op.generated_name) {
    const auto found = co_await caches.latest(op.type->storage, intent.key);
    if (found) co_return;
  }
  throw status_error{allowed.error()};
}

} // namespace

struct committer::commitment {
  const operation_ptr& op;
  const write_intent& intent;
  std::chrono::steady_clock::time_point until; ///< The deadline for retries while the type moves.
  std::uint32_t shard = 0;                     ///< Receives the transaction in flight.
  std::optional<std::size_t> side{}; ///< The index in `op->also`, if that transaction is a side write to another shard.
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

task<std::optional<std::int64_t>> committer::commit(const operation_ptr& op, write_intent& intent) {
  if (intent.body) value_or_throw(check_object_size(proposal_of(*op, intent)));
  const auto& budget = *env_.config().env->memory();
  if (intent.body && !op->dry_run && budget.restrictions()) co_await require_capacity(budget, caches_, *op, intent);
  invariant(intent.expected_revision == (intent.before ? intent.before->revision() : 0),
            "a write is conditional on the version that it was computed from");
  commitment c{op, intent, env_.steady_now() + move_timeout};
  if (op->type->custom && intent.body && !op->type->storage_version) {
    co_await convert_to_storage_version(*op, intent);
    const bool is_no_op = co_await is_already_stored(caches_, *op, intent);
    if (is_no_op) co_return intent.expected_revision;
  }
  if (intent.body) {
    const auto storable = api::check_storable(*intent.body, intent.before ? &intent.before->body() : nullptr);
    if (!storable) throw status_error{api::bad_request("the object cannot be stored: " + storable.error().message())};
  }
  if (op->dry_run) {
    if (!intent.before && !op->generated_name) co_await require_unused_name(caches_, *op, intent.key);
    co_return 0;
  }
  const auto term = query(*op->what, policies::election::term_option);
  begin_store_phase(*op, intent);
  std::int64_t revision = 0;
  bool may_be_stored = false; // A member went away before it responded.
  for (;;) {
    if (const auto unavailable = choose_target(c)) {
      co_await await_move(c, unavailable);
      continue;
    }
    if (!term.empty()) c.term = fence_.condition(term, c.shard);
    if (!term.empty() && !c.term) {
      co_await fence_.verify(*op, c.shard);
      continue;
    }
    const auto pending = stores_.txn(stores_.member(c.shard), next_transaction(c));
    const auto response = co_await pending.or_error();
    if (!response) {
      may_be_stored |= store::reason_of(response.error()) != mvcc::errc::moved;
      co_await await_move(c, response.error());
    } else if (may_be_stored && !(*response)->succeeded) { // The conflict may be with that attempt.
      addresses_.invalidate(op->type->storage);
      throw request_error(make_error(errc::may_have_happened, "the store member went away"));
    } else if (c.term_failed(**response)) {
      fence_.revoke(c.term.value());
      co_await back_off(*op, op->collisions);
    } else if (!(*response)->succeeded) {
      co_await on_conflict(c, **response);
      co_return std::nullopt;
    } else {
      revision = (*response)->header_revision;
      if (!c.side) break;
      cache_side_write(op->also[*c.side], revision);
      op->also.erase(op->also.begin() + static_cast<std::ptrdiff_t>(c.side.value()));
    }
  }
  on_success(c, revision);
  if (intent.namespace_revision > 0 && !c.compares_namespace) {
    const bool confirmed = co_await confirm_namespace(c, revision);
    if (!confirmed) co_return std::nullopt;
  }
  // Reply only after the registry has the new CRD, so the client's next request sees it.
  if (op->type->storage == policies::controllers::definitions_type) co_await await_definitions(revision);
  if (!term_fence::changes_term(*op, intent)) co_return revision;
  // An HTTP client, such as a stock kube-scheduler, acts as soon as it has the Lease, so its response waits. Troupe's
  // own leaders repeat the fencing, and report if it fails.
  auto fencing = fence_after_write(intent.key.name, op->advise);
  if (op->advise)
    co_await fencing;
  else
    start_task(std::move(fencing));
  co_return revision;
}

task<> committer::convert_to_storage_version(const operation& op, write_intent& intent) {
  const auto types = env_.types();
  const policies::schema::descriptor_ptr stored(types, types->find_stored(op.type->storage));
  if (!stored) throw status_error{api::unknown_resource()};
  std::vector<object_handle> objects(1, api::object::make(*intent.body));
  op.enter(request_phase::conversion);
  auto converted = co_await reader_.convert(stored, std::move(objects));
  const auto object = value_or_throw(std::move(converted)).front();
  intent.body = {object.pointer(), &object->body()};
}

task<object_handle> committer::convert_to_request_version(const operation& op, const write_intent& intent,
                                                          std::int64_t revision) {
  std::vector<object_handle> objects(1, api::object::make(*intent.body, revision));
  op.enter(request_phase::conversion);
  auto converted = co_await reader_.convert(op.type, std::move(objects));
  auto object = value_or_throw(std::move(converted)).front();
  co_return object;
}

/// Sets the `shard` and `side` of the next transaction. Returns an error if that shard is not available.
caf::error committer::choose_target(commitment& c) const {
  const auto& op = *c.op;
  c.shard = stores_.shard_of(op.type->storage);
  c.side.reset();
  for (std::size_t side = 0; side < op.also.size(); ++side) {
    const auto shard = stores_.shard_of(op.also[side].type);
    if (shard == c.shard) continue;
    c.shard = shard;
    c.side = side;
    return stores_.member(shard) ? caf::error() : make_error(errc::unavailable, "the store is not available");
  }
  // The shard map says which types are encrypted.
  if (!stores_.member(c.shard) || (env_.config().cipher && !stores_.map()))
    return make_error(errc::unavailable, policies::cluster::shard_problem(c.shard, "is not available"));
  const auto encryptable = shards::check_encryption_key(env_.config().cipher, stores_.map(), op.type->storage.text());
  if (c.intent.body && !encryptable) throw status_error{api::internal_error(encryptable.error().message())};
  return {};
}

mvcc::txn_request committer::next_transaction(commitment& c) {
  auto& op = *c.op;
  const auto& intent = c.intent;
  const value_encoder encoder{env_.config().cipher, stores_.map()};
  if (c.side) {
    mvcc::txn_request txn;
    add_side_write(txn, encoder, op.also[*c.side]);
    c.require_term(txn);
    term_fence::check(txn, op, nullptr, c.shard);
    return txn;
  }
  c.compares_namespace = intent.namespace_revision > 0 && stores_.shard_of(namespaces_type) == c.shard;
  const auto home = c.compares_namespace ? api::storage_key(namespaces_type, {"", intent.key.ns}) : std::string();
  auto txn = transaction(encoder, op.type->storage, intent, op.also, home);
  c.definition = same_definition(op, intent);
  if (txn.failure.empty() && (c.definition || c.term)) txn.failure.emplace_back(revision_of(txn.compares[0].keys.key));
  if (const auto& defined = c.definition) {
    txn.compares.push_back(*defined);
    txn.failure.emplace_back(revision_of(defined->keys.key));
  }
  if (!active(bug::unconditional_write)) c.require_term(txn);
  if (term_fence::changes_term(op, intent) && !active(bug::unannounced_term))
    txn.success.emplace_back(term_fence::invalidation(intent.key.name, c.shard));
  term_fence::check(txn, op, &intent, c.shard);
  if (op.attempts > 0 && active(bug::lost_update)) txn.compares.clear();
  op.sent = env_.now();
  return txn;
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

/// Reads the sender of the store's response, so no `co_await` may come between that response and this call.
void committer::on_success(const commitment& c, std::int64_t revision) {
  invariant(revision > c.intent.expected_revision, "a commit increases the revision of its object");
  c.op->confirm_result = nullptr; // The store has compared the revision.
  const auto* member = env_.self()->current_sender().get();
  const bool remote = member && member->node() != env_.self()->node();
  note_commit(*env_.config().env, *c.op, c.intent, revision, remote ? member : nullptr);
  trace_pod_write(*c.op, c.intent);
  trace_workload_write(*c.op, c.intent, revision);
  addresses_.on_commit(*c.op, c.intent, revision);
  for (auto& side : c.op->also)
    cache_side_write(side, revision);
}

/// The next write must see a charge before the informer delivers it.
void committer::cache_side_write(side_write& side, std::int64_t revision) {
  if (admission_view::follows(side.type)) view_.put(side.type, api::object::make(std::move(side.body), revision));
}

/// Checks the namespace of a new object, which is in another shard. If it was deleted during the write, deletes the
/// object again, restarts the operation and returns false.
task<bool> committer::confirm_namespace(const commitment& c, std::int64_t revision) {
  const api::object_key home{"", c.intent.key.ns};
  const auto found = co_await caches_.latest(namespaces_type, home);
  // The namespace controller lists the content only after the namespace is marked, so it will see the object.
  if (found && !found->deleting()) co_return true;
  const auto& type = c.op->type->storage;
  const auto member = stores_.of(type);
  if (!member) throw status_error{api::service_unavailable("the store is not available")};
  auto removal = transaction({env_.config().cipher, stores_.map()}, type, {c.intent.key, revision}, {}, "");
  addresses_.invalidate(type);
  co_await stores_.txn(member, std::move(removal));
  co_await on_namespace_conflict(c.op);
  co_return false;
}

task<> committer::fence_earlier_terms(operation_ptr op) {
  auto result = co_await fence_.fence_shards(op->what->name);
  op->finish(std::move(result));
}

task<> committer::fence_after_write(std::string lease, bool reports) {
  const auto result = co_await fence_.fence_shards(lease);
  if (reports && (!result.ok() || !result.warnings.empty()))
    spdlog::warn("apiserver: shard_not_fenced lease={}", lease);
}

/// Ends when this server has loaded the CRDs up to `revision`, or after about two seconds.
task<> committer::await_definitions(std::int64_t revision) {
  constexpr caf::timespan first_delay = std::chrono::microseconds(250), longest_delay = std::chrono::seconds(1);
  constexpr int attempts = 12;
  for (int attempt = 0; attempt < attempts && env_.types()->revision() < revision; ++attempt)
    co_await env_.sleep(policies::queueing::backoff_delay(first_delay, longest_delay, attempt));
}

/// Waits briefly if the error can come from a move of the type, and throws otherwise.
task<> committer::await_move(const commitment& c, const caf::error& error) {
  const auto& type = c.op->type->storage;
  const bool moved = store::reason_of(error) == mvcc::errc::moved;
  if ((!moved && stores_.of(type)) || env_.steady_now() >= c.until) {
    addresses_.invalidate(type);
    c.op->confirm_result = nullptr; // The write may have happened, so it must not be repeated.
    if (!moved) throw request_error(error);
    throw status_error{api::service_unavailable(type.text() + " is being moved to another shard of the store")};
  }
  co_await env_.sleep(moved_delay);
}

/// Counts a conflict and waits before the retry. Throws if the request has timed out.
task<> committer::back_off(const operation& op, int& conflicts) {
  ++conflicts;
  if (env_.steady_now() - op.begun >= policies::pipeline::retry_timeout(query(*op.what, "timeout")))
    throw status_error{api::timeout("request did not complete within the allotted timeout")};
  const auto immediate = tunable("apiserver.immediate_retries", 8, 0);
  const caf::timespan delay = policies::pipeline::conflict_backoff(conflicts, immediate, env_.random()());
  if (delay.count() != 0) co_await env_.sleep(delay);
}

task<> committer::on_conflict(const commitment& c, const mvcc::txn_response& done) {
  const auto& op = c.op;
  const auto& intent = c.intent;
  const bool object_unchanged = held(done, 0, intent.expected_revision);
  if (c.side) {
    co_await on_side_conflict(op);
  } else if (c.definition && !held(done, c.compares_namespace ? 2 : 1, c.definition->number)) {
    co_await on_definition_conflict(op);
  } else if (object_unchanged && c.compares_namespace && !held(done, 1, intent.namespace_revision)) {
    co_await on_namespace_conflict(op);
  } else if (object_unchanged) {
    invariant(!op->also.empty(), "a failed transaction has a false condition");
    co_await on_side_conflict(op);
  } else if (op->versioned && intent.before) {
    op->fail(api::conflict(op->type->resource, op->what->name));
  } else if (intent.before || op->what->what != verb::create) {
    // An apply or a PUT that lost a race to create the object is retried as an update.
    co_await back_off(*op, op->attempts);
    op->queue->start(op);
  } else if (op->generated_name && ++op->attempts < generated_names_max) {
    // A generated name that exists already is drawn again (API conventions, generateName).
    op->queue->start(op);
  } else {
    op->fail(api::already_exists(op->type->resource, intent.key.name));
  }
}

task<> committer::on_side_conflict(const operation_ptr& op) {
  addresses_.invalidate(op->type->storage);
  // A new IPAddress would lose every race against a stream of Services, so it takes a turn in their queue.
  if (op->type->storage == policies::strategy::addresses_type && op->order_key.empty()) {
    ++op->collisions;
    op->order_key = api::group_resource{"", "services"}.text();
    co_return op->queue->enqueue(op);
  }
  co_await back_off(*op, op->collisions);
  if (op->holds_quota) {
    const auto cache = caches_.require(quota_type.text());
    watch_cache::list_query in_namespace;
    in_namespace.where.ns = op->what->ns;
    const auto found = co_await caches_.list(cache, in_namespace);
    for (const auto& quota : found->items)
      view_.put(quota_type, quota);
  }
  op->queue->start(op);
}

/// The namespace of a new object has changed since admission.
task<> committer::on_namespace_conflict(const operation_ptr& op) {
  const api::object_key home{"", op->what->ns};
  co_await back_off(*op, op->attempts);
  const auto found = co_await caches_.latest(namespaces_type, home);
  found ? view_.put(namespaces_type, found) : view_.forget(namespaces_type, home);
  op->queue->start(op);
}

/// The CRD of a new object has changed since the operation started.
task<> committer::on_definition_conflict(const operation_ptr& op) {
  const auto outdated = policies::custom_resources::version_of(*op->type).definition().revision();
  co_await await_definitions(outdated + 1);
  co_await back_off(*op, op->attempts);
  auto current = type_of(env_.config(), op->what->group, op->what->version, op->what->resource);
  if (!current) co_return op->fail(api::unknown_resource());
  op->type = std::move(current);
  op->queue->start(op);
}

} // namespace troupe::actors::apiserver
