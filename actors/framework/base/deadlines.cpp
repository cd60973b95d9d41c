#include "actors/framework/base/deadlines.hpp"
#include <algorithm>
#include <caf/attachable.hpp>
#include <caf/error.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>

namespace troupe::actors {

namespace {
std::uint64_t age(caf::message_id id) { return id.request_id().integer_value(); }
} // namespace

/// Fails a request when the proxy of its remote receiver exits, which CAF does not do. The error is a timeout, because
/// the request may have been executed.
class deadlines::remote_monitor {
public:
  remote_monitor(caf::abstract_actor& proxy, caf::scheduled_actor& self, caf::message_id answer)
      : proxy_(proxy.ctrl()) {
    proxy.attach(std::make_unique<on_exit>(this, self, answer));
  }
  remote_monitor(const remote_monitor&) = delete;
  remote_monitor& operator=(const remote_monitor&) = delete;
  ~remote_monitor() {
    if (const auto proxy = proxy_.lock()) proxy->get()->detach(caf::attachable::token(token_type, this));
  }

private:
  static constexpr std::size_t token_type = 100; ///< Not one of CAF's

  struct on_exit final : caf::attachable {
    on_exit(const void* monitor, caf::scheduled_actor& self, caf::message_id id)
        : owner(monitor), requester(self.ctrl()), answer(id) {}

    void actor_exited(const caf::error&, caf::execution_unit* context) override {
      if (const auto to = requester.lock())
        to->enqueue(caf::make_mailbox_element(to, answer, {}, caf::make_error(caf::sec::request_timeout)), context);
    }
    bool matches(const token& what) override { return what.subtype == token_type && what.ptr == owner; }

    const void* owner;
    caf::weak_actor_ptr requester;
    caf::message_id answer;
  };

  caf::weak_actor_ptr proxy_;
};

deadlines::deadlines() = default;
deadlines::~deadlines() = default;

void deadlines::add(caf::scheduled_actor& self, caf::message_id answer, time_point until, caf::abstract_actor* remote) {
  open_.push_back({answer, until, remote ? std::make_unique<remote_monitor>(*remote, self, answer) : nullptr});
  if (until < alarm_at_) set_alarm(self, until);
}

bool deadlines::arrived(caf::scheduled_actor& self, caf::message_id answer) {
  if (alarm_at_ == never || answer != alarm_) return close(answer), false;
  alarm_at_ = never;
  ring(self);
  return true;
}

void deadlines::close(caf::message_id answer) {
  auto found = std::lower_bound(open_.begin(), open_.end(), age(answer),
                                [](const open_request& r, std::uint64_t id) { return age(r.answer) < id; });
  if (found == open_.end() || found->answer != answer || found->until == never) return;
  found->until = never;
  found->monitor.reset();
  if (++answered_ * 2 <= open_.size()) return;
  std::erase_if(open_, [](const open_request& r) { return r.until == never; });
  answered_ = 0;
}

void deadlines::ring(caf::scheduled_actor& self) {
  auto now = self.clock().now();
  std::vector<caf::message_id> late;
  auto next = never;
  for (auto& r : open_) {
    if (r.until <= now) late.push_back(r.answer);
    else next = std::min(next, r.until);
  }
  for (auto id : late) {
    close(id);
    self.enqueue(caf::make_mailbox_element(self.ctrl(), id, {}, caf::make_error(caf::sec::request_timeout)),
                 self.context());
  }
  if (next != never) set_alarm(self, next);
}

void deadlines::set_alarm(caf::scheduled_actor& self, time_point when) {
  alarm_ = self.new_request_id(caf::message_priority::normal).response_id();
  alarm_at_ = when;
  self.clock().set_request_timeout(when, &self, alarm_);
}

} // namespace troupe::actors
