#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/apiserver/interface/resource_quota.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/apiserver/strategy/context.hpp"
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::pipeline {

/// What a write may draw on besides its documents. Documents are in the stored version of the type.
struct write_context {
  const schema::descriptor& type;
  std::string subresource;
  std::string ns, name; ///< from the URL; `name` is empty on create
  admission::user by;
  bool dry_run = false;
  api::time_point now;
  const strategy::random_source& random;
  const admission::lookup& view;
  api::notes* notes = nullptr;    ///< takes warnings and audit annotations; may be null
  admission::permission may = {}; ///< the sender's other rights; empty: none
  kinds::host_questions host = {};
  bool advise = false; ///< somebody reads the warnings: look for what they should know about the object
  /// Who owns the fields that the write changes; empty if that is noted in the body already.
  std::string manager = {};
  std::span<const std::string> disabled_plugins{};
  const hardening* profile = nullptr;
  admission::toleration_defaults tolerations{};
  std::size_t weight_max = SIZE_MAX; ///< See `text::json_weight`.
  /// The write as admission sees it, made by the first step that asks it; the steps of a write come one after another.
  mutable std::optional<admission::request> asked = {};
};

/// The namespace of the URL counts; a body may repeat it. What has none loses it.
[[nodiscard]] api::result<void> take_namespace(const schema::descriptor& type, std::string_view ns,
                                               api::json::object& metadata);

// A write takes these steps, one after another; `old` is null for a new object. `body` is a decoded document, and each
// step leaves it to the next. Failures are those that the client sees.

/// What the sender may not say, defaults, and whose fields the write changes. Checks uid and resourceVersion of a new
/// version if `body` has them: 409.
[[nodiscard]] api::result<void> begin(const write_context& ctx, api::json::object& body, const api::object* old);
/// What admission is going to look at by name. `body` may also be what is posted to a subresource.
[[nodiscard]] std::vector<admission::reference> references_of(const write_context& ctx, api::json::object& body,
                                                              const api::object* old);
/// What that leads to, as far as the context's view has it by now.
[[nodiscard]] std::vector<admission::reference> references_beyond(const write_context& ctx, api::json::object& body,
                                                                  const api::object* old);
/// The mutating half of admission.
[[nodiscard]] api::result<void> mutate(const write_context& ctx, api::json::object& body, const api::object* old);
/// The same once more for what a webhook has changed, which gets its defaults again and stays in its namespace.
[[nodiscard]] api::result<void> mutate_again(const write_context& ctx, api::json::object& body, const api::object* old);
/// System fields, and what the kind fills in by itself. Services get their addresses after this.
void prepare(const write_context& ctx, api::json::object& body, const api::object* old);

enum class update_outcome {
  store,     ///< write the body
  unchanged, ///< nothing to write: answer with the old object
  remove     ///< the last finalizer went: take the object out of the store
};
/// Validation and the checking half of admission. A new object is always to be stored.
[[nodiscard]] api::result<update_outcome> check(const write_context& ctx, api::json::object& body,
                                                const api::object* old);
/// Quotas to be charged in the transaction of a checked write. Fails with 403 where one of them is exceeded.
[[nodiscard]] api::result<std::vector<admission::quota_charge>> charge(const write_context& ctx,
                                                                       api::json::object& body, const api::object* old);

/// Admission of what is posted to a subresource: an eviction, a binding, a request for a token.
[[nodiscard]] api::result<void> admit(const write_context& ctx, api::json::object& body);
/// Admission of a deletion.
[[nodiscard]] api::result<void> check_delete(const write_context& ctx, const api::object& current);

/// A stored document in the version that a client asked for, and back.
[[nodiscard]] api::json::object to_served(const schema::descriptor& type, const api::object& stored);
[[nodiscard]] api::json::object to_stored(const schema::descriptor& type, api::json::object served);

// A write without a resourceVersion is repeated until it wins against other writers or its request times out.

/// How long to repeat a write, given the request's `timeout` option.
[[nodiscard]] std::chrono::nanoseconds retry_timeout(std::string_view option);

/// How long to wait after `conflicts` lost attempts. The first `immediate` retries do not wait.
[[nodiscard]] std::chrono::microseconds conflict_backoff(int conflicts, int immediate, std::uint64_t random);

} // namespace troupe::policies::pipeline
