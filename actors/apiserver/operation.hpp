#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/request_record.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/task.hpp"
#include "policies/api/notes.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include "policies/framework/queueing/serial_queues.hpp"
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace troupe::actors::apiserver {

/// An object that is written in the same transaction as the operation's own, under the condition that nobody else has
/// written it since: the quota that is charged, the budget that pays for an eviction.
struct side_write {
  api::group_resource type;
  api::object_key key;
  std::int64_t expected_revision = 0; ///< 0: must not exist
  api::json::object body;
};

/// What a write ends with: the key's new value, or its removal, with the condition that nobody else wrote meanwhile.
struct write_intent {
  api::object_key key;
  std::int64_t expected_revision = 0;              ///< 0: the key must not exist
  std::shared_ptr<const api::json::object> body{}; ///< null: remove
  object_handle before;                            ///< what is there now; null on create
  /// On create: the revision of its namespace that admission saw, and that must not have changed since. 0: in none.
  std::int64_t namespace_revision = 0;
};

class operation_queue;

/// One call in progress in a worker. It ends with exactly one call of `finish` or `fail`.
struct operation {
  void finish(reply result);
  void fail(const api::status& status);
  void fail_not_found() { fail(api::not_found(type->resource, what->name)); }
  void enter(request_phase next) const {
    if (record) record->enter(next);
  }
  /// The namespace of the object, or an empty string for a cluster-scoped type.
  [[nodiscard]] std::string ns() const { return type->namespaced ? what->ns : std::string(); }

  operation_queue* queue = nullptr; ///< Set by `operation_queue::track`.
  shared<call> what;
  policies::schema::descriptor_ptr type;
  const policies::schema::subresource* sub = nullptr; ///< null for the main resource
  std::function<void(reply)> done;                    ///< to be called once
  std::function<void()> release_seats;                ///< frees its seats while it waits for a webhook; may be empty
  bool dry_run = false;
  bool advise = false;                 ///< its sender reads warnings
  audit::trail_ptr trail;              ///< gets the annotations; null where nobody logs it
  bool generated_name = false;         ///< the object came with generateName only
  std::int64_t namespace_revision = 0; ///< as admission of a new object saw it; 0: it is in none
  int attempts = 0;                    ///< repetitions after a conflict
  int collisions = 0;                  ///< repetitions because of a side write
  std::vector<side_write> also;        ///< what the commit writes besides; drawn up anew at each attempt
  bool holds_quota = false;            ///< it is its turn among the charged writes of its namespace
  bool versioned = false;              ///< an update that names the version that it changes
  api::time_point sent{};              ///< its transaction, to the store
  std::string manager;                 ///< owns the fields that it changes
  bool evicts = false;                 ///< a deletion that is the last step of an eviction
  bool outdated = false;               ///< its object is stored in a version that is left behind
  bool owners_noted = false;           ///< its body says already who owns what
  std::string order_key;               ///< calls with the same key are worked on one after another
  std::string left_order;              ///< that key, while it lets others by
  std::function<void()> resume;        ///< goes on when it is its turn again
  api::notes notes;                    ///< of the present attempt: warnings, audit annotations
  bool returns_scale = false;          ///< `done` converts the object to a Scale.
  /// When the worker accepted the request. Conflicts are retried until its timeout has passed.
  std::chrono::steady_clock::time_point begun;
  request_record_ptr record{}; ///< Null for a part of another request
  /// Another request can start the operation, so it keeps its own trace.
  tracing::context cause = tracing::current();
  bool tried_cached_object = false; ///< Later attempts read the latest version.
  /// Set while the attempt relies on a version that may be outdated. `finish` then passes the result to it.
  std::function<void(reply)> confirm_result{};
};
using operation_ptr = std::shared_ptr<operation>;

/// Counts the operations in progress, and runs those with the same `order_key` one at a time.
class operation_queue {
public:
  explicit operation_queue(std::function<void(const operation_ptr&)> dispatch) : dispatch_(std::move(dispatch)) {}

  /// Counts the operation until it ends.
  void track(operation& op);
  /// Starts the operation after the earlier ones with its key have ended.
  void enqueue(const operation_ptr& op);
  /// Starts the operation now, or restarts it after a conflict.
  void start(const operation_ptr& op);
  /// Releases the operation's seats and its place in a type's queue while it waits for a webhook.
  void yield_turn(const operation_ptr& op);
  /// Continues when it is the operation's turn again.
  task<> regain_turn(const operation_ptr& op);
  void finish(operation& op, reply result);

  [[nodiscard]] std::uint64_t in_progress() const { return in_progress_; }
  [[nodiscard]] api::json::value describe() const;

private:
  void start_next(const std::string& key);

  std::function<void(const operation_ptr&)> dispatch_;
  policies::queueing::serial_queues<operation_ptr> queues_;
  std::uint64_t in_progress_ = 0;
};

/// Thrown in a task to fail its operation.
struct status_error {
  api::status status;
};
template <class T> T value_or_throw(api::result<T> result) {
  if (!result) throw status_error{std::move(result.error())};
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}
/// The Status for a failed request to the store or a cache.
[[nodiscard]] api::status status_of(const caf::error& error);
/// Runs `steps`, and fails the operation if they throw `status_error` or `request_error`.
void run_task(operation_ptr op, task<> steps);

/// The decoded query option, or an empty text.
[[nodiscard]] std::string_view query(const call& c, const std::string& name);
/// A stored object in the version that the type is served in; null stays null. Conversions that need a webhook are in
/// `object_reader`.
[[nodiscard]] object_handle served(const policies::schema::descriptor& type, const object_handle& stored);
using policies::pipeline::method_refused;
/// 503 of a server that has just started.
[[nodiscard]] api::status types_unread();
[[nodiscard]] api::status webhooks_unread();
/// 422 about the body of a subresource.
[[nodiscard]] api::status invalid_payload(const operation& op, const api::field_errors& errors);
/// Decodes the body of the request into the stored version of its type.
[[nodiscard]] api::result<api::json::object> decode_body(const server_context& context, operation& op);
/// The success `Status` of a binding or an eviction.
[[nodiscard]] reply created();
/// `Status` failure as a reply.
[[nodiscard]] reply failed(const api::status& s);
/// The object as a reply with that code.
[[nodiscard]] reply succeeded(object_handle object, int code = 200);
/// `Status` with status "Success" about a removed object.
[[nodiscard]] reply removed(const policies::schema::descriptor& type, const api::object& object);

} // namespace troupe::actors::apiserver
