#include "actors/apiserver/audit/journal.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"
#include <fmt/format.h>

namespace troupe::actors::audit {

namespace {

/// What an event holds in memory, roughly. Objects of answers are counted though the caches may have them anyway.
std::size_t size_of(const policies::audit::event& e) {
  constexpr std::size_t rest = 1024;
  return rest + e.uri.size() + (e.request ? e.request->bytes.size() : 0) + (e.response ? e.response->size() : 0) +
         (e.status ? e.status->size() : 0);
}

} // namespace

void journal::add(policies::audit::event e) {
  ++noted_;
  auto size = size_of(e);
  caf::actor wake;
  {
    const std::lock_guard lock(mutex_);
    if (bytes_ + size > most_) {
      ++lost_;
      return;
    }
    bytes_ += size;
    if (waiting_.empty()) wake = writer_;
    waiting_.push_back(std::move(e));
  }
  if (wake) actors::notify(wake, tick_atom::value);
}

void journal::serve(const caf::actor& writer) {
  {
    const std::lock_guard lock(mutex_);
    writer_ = writer;
  }
  if (writer) actors::notify(writer, tick_atom::value);
}

std::vector<policies::audit::event> journal::take() {
  const std::lock_guard lock(mutex_);
  bytes_ = 0;
  return std::exchange(waiting_, {});
}

std::string journal::metrics() const {
  return fmt::format("# HELP apiserver_audit_event_total Audit events generated.\n"
                     "# TYPE apiserver_audit_event_total counter\napiserver_audit_event_total {}\n"
                     "# HELP apiserver_audit_error_total Audit events that are not in the log.\n"
                     "# TYPE apiserver_audit_error_total counter\napiserver_audit_error_total{{plugin=\"log\"}} {}\n",
                     noted_.load(), lost_.load());
}

} // namespace troupe::actors::audit
