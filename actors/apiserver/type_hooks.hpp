#pragma once
#include "actors/apiserver/handlers/write.hpp"

namespace troupe::actors::apiserver {

/// What the API server does for the objects of one type alone. Null: nothing.
struct type_hooks {
  stage prepare = nullptr; ///< before an object is validated
  stage finish = nullptr;  ///< when it is valid
  /// A write is in the store; `after` is null for a removal.
  void (*written)(worker_state& w, const write_intent& intent, const operation& op, std::int64_t revision) = nullptr;
  void (*uncertain)(worker_state& w) = nullptr; ///< nobody knows whether a write is in the store
};

[[nodiscard]] const type_hooks& hooks_of(const api::group_resource& type) noexcept;

// Services (services.cpp).
void note_addresses(worker_state& w, const write_intent& intent, const operation& op, std::int64_t revision);
/// Others may have got addresses while the write waited; if none of its own, it need not begin anew.
void confirm_addresses(worker_state& w, const write_ptr& x);
void forget_addresses(worker_state& w);
void take_address(worker_state& w, const write_ptr& x); ///< for an IPAddress

} // namespace troupe::actors::apiserver
