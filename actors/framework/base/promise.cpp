#include "actors/framework/base/promise.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/error.hpp"
#include <caf/response_promise.hpp>
#include <caf/scheduled_actor.hpp>
#include <exception>

namespace troupe::actors {

struct untyped_promise::request {
  explicit request(actor_core& core) : owner(core), open(core.self().make_response_promise()) {}
  request(const request&) = delete;
  request& operator=(const request&) = delete;

  ~request() {
    // While the request is open, it keeps the owner alive. Other threads may drop a promise, but must not respond.
    if (!open.pending() || current_actor() != owner.self().id()) return;
    if (owner.crashed() || std::uncaught_exceptions() > 0) open.deliver(make_error(errc::unhandled_exception));
  }

  actor_core& owner;
  caf::response_promise open;
  tracing::context cause = tracing::current();
};

untyped_promise::untyped_promise(actor_core& owner) : request_(std::make_shared<request>(owner)) {}
untyped_promise::untyped_promise(const untyped_promise&) = default;
untyped_promise::untyped_promise(untyped_promise&&) noexcept = default;
untyped_promise& untyped_promise::operator=(const untyped_promise&) = default;
untyped_promise& untyped_promise::operator=(untyped_promise&&) noexcept = default;
untyped_promise::~untyped_promise() = default;

void untyped_promise::send(caf::message response) const {
  if (!request_) return;
  auto open = std::exchange(request_->open, {});
  if (!open.pending()) return;
  const tracing::scope traced(tracing::rejoin, request_->cause, "respond");
  open.deliver(std::move(response));
}

} // namespace troupe::actors
