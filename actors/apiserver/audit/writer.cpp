#include "actors/apiserver/audit/writer.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/inspect.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::audit {

namespace {

constexpr std::size_t batch_max = 1 << 20; ///< bytes that are written together
constexpr std::chrono::minutes silence{1};

api::json::object describe(const writer_state& s) { return {{"written", s.written}, {"lost", s.from->lost()}}; }

} // namespace

void writer_state::write() {
  std::string error, lines;
  std::uint64_t together = 0;
  auto flush = [&] {
    if (together == 0) return;
    auto ok = to->write(lines, from->now());
    if (ok)
      written += together;
    else
      from->failed(together), error = ok.error();
    lines.clear();
    together = 0;
  };
  for (auto& e : from->take()) {
    lines += policies::audit::log_line(e);
    ++together;
    if (lines.size() >= batch_max) flush();
  }
  flush();
  auto lost = from->lost();
  auto now = from->now();
  if (lost == told || now - told_at < silence) return;
  spdlog::error("audit: events_lost count={} why=\"{}\"", lost - told,
                error.empty() ? "events arrived faster than they could be written" : error);
  told = lost;
  told_at = now;
}

caf::behavior writer(writer_state::self_pointer self, journal_ptr from, std::shared_ptr<line_sink> to) {
  auto& s = self->state;
  s.from = std::move(from);
  s.to = std::move(to);
  s.from->serve(caf::actor_cast<caf::actor>(self));
  self->set_exit_handler([=](caf::exit_msg& m) {
    self->state.from->serve({});
    self->state.write();
    self->quit(m.reason);
  });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](tick_atom) { self->state.write(); },
  };
}

} // namespace troupe::actors::audit
