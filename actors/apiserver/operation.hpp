#pragma once
#include "actors/apiserver/audit/trail.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "policies/api/notes.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include <functional>
#include <optional>
#include <memory>
#include <string>

namespace troupe::actors::apiserver {

/// An object that is written in the same transaction as the operation's own, under the condition that nobody else has
/// written it since: the quota that is charged, the budget that pays for an eviction.
struct side_write {
  api::group_resource type;
  api::object_key key;
  std::int64_t expected_revision = 0;                  ///< 0: must not exist
  api::json::object body;
};

/// What a write ends with: the key's new value, or its removal, with the condition that nobody else wrote meanwhile.
struct write_intent {
  api::object_key key;
  std::int64_t expected_revision = 0; ///< 0: the key must not exist
  std::shared_ptr<const api::json::object> body{}; ///< null: remove
  object_handle before;                    ///< what is there now; null on create
  /// On create: the revision of its namespace that admission saw, and that must not have changed since. 0: in none.
  std::int64_t namespace_revision = 0;
};

/// How often an operation starts again before its sender hears of the conflict.
inline constexpr int attempts_max = 8;

/// One call in progress in a worker.
struct operation {
  shared<call> what;
  policies::schema::descriptor_ptr type;
  const policies::schema::subresource* sub = nullptr;  ///< null for the main resource
  std::function<void(reply)> done;                     ///< to be called once
  std::function<void()> steps_aside;                   ///< frees its seats while it waits for a webhook; may be empty
  bool dry_run = false;
  bool advise = false;                                 ///< its sender reads warnings
  audit::trail_ptr trail;                              ///< gets the annotations; null where nobody logs it
  bool generated_name = false;                         ///< the object came with generateName only
  std::int64_t namespace_revision = 0;                 ///< as admission of a new object saw it; 0: it is in none
  int attempts = 0;                                    ///< repetitions after a conflict
  int collisions = 0;                                  ///< repetitions because of a side write
  std::vector<side_write> also; ///< what the commit writes besides; drawn up anew at each attempt
  bool holds_quota = false;                            ///< it is its turn among the charged writes of its namespace
  bool versioned = false;                              ///< an update that names the version that it changes
  api::time_point sent{};                              ///< its transaction, to the store
  std::string manager;                                 ///< owns the fields that it changes
  bool evicts = false;                                 ///< a deletion that is the last step of an eviction
  bool outdated = false;                               ///< its object is stored in a version that is left behind
  bool owners_noted = false;                           ///< its body says already who owns what
  std::string order_key;                               ///< calls with the same key are worked on one after another
  std::string left_order;                              ///< that key, while it lets others by
  std::function<void()> resume;                        ///< goes on when it is its turn again
  api::notes notes;                                    ///< of the present attempt: warnings, audit annotations
};
using operation_ptr = std::shared_ptr<operation>;

/// The decoded query option, or an empty text.
[[nodiscard]] std::string_view query(const call& c, const std::string& name);
/// A stored object in the version that the type is served in; null stays null. For what needs a webhook see
/// versions.hpp.
[[nodiscard]] object_handle served(const policies::schema::descriptor& type, const object_handle& stored);
using policies::pipeline::method_refused;
/// 503 of a server that has just started.
[[nodiscard]] api::status types_unread();
[[nodiscard]] api::status webhooks_unread();
/// 422 about the body of a subresource.
[[nodiscard]] api::status invalid_payload(const operation& op, const api::field_errors& errors);
/// `Status` failure as a reply.
[[nodiscard]] reply failed(const api::status& s);
/// The object as a reply with that code.
[[nodiscard]] reply succeeded(object_handle object, int code = 200);
/// `Status` with status "Success" about a removed object.
[[nodiscard]] reply removed(const policies::schema::descriptor& type, const api::object& object);

} // namespace troupe::actors::apiserver
