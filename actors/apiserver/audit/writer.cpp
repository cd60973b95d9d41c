#include "actors/apiserver/audit/writer.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/audit_events_lost.hpp"
#include "policies/framework/health/problems/audit_log_unwritable.hpp"
#include <span>
#include <spdlog/spdlog.h>

namespace troupe::actors::audit {

namespace {

class audit_writer {
public:
  static inline const char* name = "audit";
  using self_pointer = stateful<audit_writer, writer_actor::base>*;
  explicit audit_writer(self_pointer self) : self_(self) {}

  writer_actor::behavior_type start(journal_ptr source, std::shared_ptr<line_sink> sink) {
    source_ = std::move(source);
    sink_ = std::move(sink);
    source_->serve(self_);
    self_->set_exit_handler([this](const caf::exit_msg& message) {
      source_->serve({});
      flush();
      self_->quit(message.reason);
    });
    tell_state(self_, [this] { return api::json::object{{"written", written_}, {"lost", source_->lost()}}; });
    return {[this](flush_atom) { flush(); }};
  }

private:
  void flush() {
    const auto events = source_->take();
    std::string error;
    for (std::span remaining(events); !remaining.empty();)
      if (const auto done = write_batch(remaining); !done) error = done.error().message();
    if (!events.empty())
      health::reporter(*self_).set(health::audit_log_unwritable, "audit log",
                                   error.empty() ? "" : "audit events are lost: " + error);
    report_losses(error.empty() ? "events arrived faster than they could be written" : error);
  }

  /// Removes the first events from `remaining`, and counts them as written or as lost.
  error_or<> write_batch(std::span<const policies::audit::event>& remaining) {
    constexpr std::size_t batch_bytes = 1 << 20;
    std::string lines;
    std::size_t count = 0;
    while (count < remaining.size() && lines.size() < batch_bytes)
      lines += policies::audit::log_line(remaining[count++]);
    remaining = remaining.subspan(count);
    auto done = sink_->write(lines, source_->now());
    if (done)
      written_ += count;
    else
      source_->failed(count);
    return done;
  }

  /// Reports at most once a minute.
  void report_losses(std::string_view cause) {
    const auto lost = source_->lost();
    const auto now = source_->now();
    if (lost == reported_losses_ || now - reported_at_ < std::chrono::minutes(1)) return;
    spdlog::error("audit: events_lost count={} why=\"{}\"", lost - reported_losses_, cause);
    health::reporter(*self_).record(health::audit_events_lost, "audit log",
                                    fmt::format("{} audit events were not written", lost));
    reported_losses_ = lost;
    reported_at_ = now;
  }

  self_pointer self_;
  journal_ptr source_;
  std::shared_ptr<line_sink> sink_;
  std::uint64_t written_ = 0, reported_losses_ = 0;
  api::time_point reported_at_;
};

writer_actor::behavior_type run_writer(audit_writer::self_pointer self, journal_ptr source,
                                       std::shared_ptr<line_sink> sink) {
  return self->state.start(std::move(source), std::move(sink));
}

} // namespace

writer_actor spawn_writer(caf::local_actor& parent, const environment& env, journal_ptr source,
                          std::shared_ptr<line_sink> sink) {
  return spawn_blocking(parent, env, run_writer, std::move(source), std::move(sink));
}

} // namespace troupe::actors::audit
