#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vital_records.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/scheduled_actor.hpp>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors {

namespace {
thread_local std::uint64_t running = 0;
}

void probe_table::add(probe* p) {
  p->vitals = add_vitals(p->id);
  std::lock_guard guard(mutex_);
  all_.insert(p);
  attend(*p, p->self->home_system());
}

void probe_table::remove(probe* p) {
  std::size_t erased = 0;
  {
    std::lock_guard guard(mutex_);
    erased = all_.erase(p);
  }
  if (p->attention.load(std::memory_order_relaxed) != 0) forget(*p);
  if (erased == 0) return;
  remove_vitals(p->id); // Its actor says goodbye more than once.
}

std::vector<actor_row> probe_table::rows() const {
  std::vector<actor_row> out;
  std::lock_guard guard(mutex_);
  out.reserve(all_.size());
  for (auto* p : all_) {
    std::uint64_t handled = p->handled, received = p->received;
    out.push_back(
        {p->id, p->parent, p->self->name(), received > handled ? received - handled : 0, handled, p->busy_ns});
  }
  return out;
}

std::vector<caf::strong_actor_ptr> probe_table::actors_of(const caf::actor_system& system) const {
  std::vector<caf::strong_actor_ptr> out;
  std::lock_guard guard(mutex_);
  for (auto* p : all_)
    if (&p->self->home_system() == &system) // One that nobody holds any more is on its way out, and stays there.
      if (auto held = caf::weak_actor_ptr(p->self->ctrl()).lock()) out.push_back(std::move(held));
  std::sort(out.begin(), out.end(), [](auto& a, auto& b) { return a->id() < b->id(); });
  return out;
}

void probe_table::for_each(const caf::actor_system& system, const std::function<void(probe&)>& what) const {
  std::lock_guard guard(mutex_);
  for (auto* p : all_)
    if (&p->self->home_system() == &system) what(*p);
}

probe_table& probe_table::instance() {
  static probe_table table;
  return table;
}

std::uint64_t current_actor() noexcept { return running; }

current_actor_scope::current_actor_scope(std::uint64_t id) noexcept : before_(std::exchange(running, id)) {}
current_actor_scope::~current_actor_scope() { running = before_; }

void probe::count(std::chrono::steady_clock::duration busy, bool done) noexcept {
  // One writer: plain additions do, and readers see whole numbers.
  auto add = [](std::atomic<std::uint64_t>& to, std::uint64_t n) {
    to.store(to.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  };
  add(busy_ns, static_cast<std::uint64_t>(std::chrono::nanoseconds(busy).count()));
  add(handled, done ? 1 : 0);
  if (vitals) vitals->count(busy);
}

caf::error on_exception(caf::scheduled_actor* self, std::exception_ptr& thrown) {
  std::string what = "unknown exception";
  bool is_violation = false;
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& e) {
    what = e.what();
    is_violation = dynamic_cast<const invariant_violation*>(&e) != nullptr;
  } catch (...) {
  }
  spdlog::error("{}: handler_threw actor={} what=\"{}\"", self->name(), self->id(), what);
  health::reporter(*self).record(is_violation ? health::invariant_violated : health::actor_crashed, self->name(), what);
  return make_error(errc::unhandled_exception, std::string(self->name()) + ": " + what);
}

void on_error(caf::scheduled_actor* self, caf::error& what) {
  auto* mail = self->current_mailbox_element();
  if (mail && mail->mid.is_response()) return caf::scheduled_actor::default_error_handler(self, what);
  spdlog::debug("{}: unawaited_error actor={} why=\"{}\"", self->name(), self->id(), text_of(what));
}

} // namespace troupe::actors
