#include "actors/framework/base/deadlines.hpp"
#include <algorithm>
#include <caf/error.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>

namespace troupe::actors {

namespace {
std::uint64_t age(caf::message_id id) { return id.request_id().integer_value(); }
} // namespace

void deadlines::add(caf::scheduled_actor& self, caf::message_id answer, time_point until) {
  open_.push_back({answer, until});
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
