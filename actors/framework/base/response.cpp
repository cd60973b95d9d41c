#include "actors/framework/base/response.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors::internal {

response_handler::response_handler() { begin_ = end_ = nullptr; }

response_handler::~response_handler() = default;

void response_handler::install(caf::scheduled_actor& self, caf::message_id id, bool before_other_messages) {
  caf::behavior handler(caf::behavior::impl_ptr(this, false));
  if (before_other_messages)
    self.add_awaited_response_handler(id, std::move(handler));
  else
    self.add_multiplexed_response_handler(id, std::move(handler));
}

caf::match_case::result response_handler::invoke(caf::detail::invoke_result_visitor& done,
                                                 caf::type_erased_tuple& response) {
  if (response.match_elements<caf::error>()) {
    auto error = response.get_as<caf::error>(0);
    on_error(error);
  } else if (!on_response(response)) {
    return caf::match_case::no_match;
  }
  done(caf::unit);
  return caf::match_case::match;
}

void stop_on_error::operator()(caf::error& error) const { self->call_error_handler(error); }

/// Owns a suspended task. If the actor stops before the response arrives, the task is destroyed where it waits.
class response_awaiter_base::resumer final : public response_handler {
public:
  explicit resumer(response_awaiter_base& awaiter) : awaiter_(&awaiter) {}
  ~resumer() override {
    if (awaiter_) awaiter_->waiting_->abandon();
  }

private:
  bool on_response(caf::type_erased_tuple& response) override {
    if (!awaiter_->matches_(response)) return false;
    awaiter_->response_ = &response;
    resume();
    return true;
  }
  void on_error(caf::error& error) override {
    awaiter_->error_ = &error;
    resume();
  }
  void resume() { std::exchange(awaiter_, nullptr)->waiting_->resume(); }

  response_awaiter_base* awaiter_;
};

response_awaiter_base::response_awaiter_base(caf::scheduled_actor& self, caf::message_id id, matcher matches)
    : self_(&self), id_(id), matches_(matches) {}

void response_awaiter_base::suspend(task_frame& waiting) {
  waiting_ = &waiting;
  (new resumer(*this))->install(*self_, id_);
}

const caf::error* response_awaiter_base::failure() const {
  if (waiting_->cancelled()) throw task_cancelled();
  return error_;
}

const caf::type_erased_tuple& response_awaiter_base::result() const {
  if (const auto* error = failure()) throw request_error(*error);
  return *response_;
}

} // namespace troupe::actors::internal
