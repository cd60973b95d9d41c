#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/crash_signal.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/timers.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/base/vital_records.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/actor_crashed.hpp"
#include "policies/framework/health/problems/invariant_violated.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/outside_text.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/scheduled_actor.hpp>
#include <spdlog/spdlog.h>
#include <unistd.h>
#include <utility>

namespace troupe::actors {

namespace {

thread_local std::uint64_t running = 0;

struct interned_label {
  std::uint64_t hash = 0;
  std::string text;
};

/// A hash table whose entries are never changed or freed, so a lookup needs no lock.
std::array<std::atomic<const interned_label*>, 2'048> interned_labels{};

const char* intern_label(std::uint64_t hash, const caf::type_erased_tuple& content) {
  constexpr std::size_t attempts = 32, label_bytes_max = 120;
  for (std::size_t i = 0; i < attempts; ++i) {
    auto& slot = interned_labels[(hash + i) % interned_labels.size()];
    const auto* entry = slot.load(std::memory_order_acquire);
    if (!entry) {
      auto fresh = std::make_unique<interned_label>();
      *fresh = {hash, message_type(content).substr(0, label_bytes_max)};
      if (slot.compare_exchange_strong(entry, fresh.get())) entry = fresh.release();
    }
    if (entry->hash == hash) return entry->text.c_str();
  }
  return "(other)";
}

std::uint64_t stats_elapsed_ns(std::int64_t since_ns, std::int64_t now_ns) {
  return since_ns != 0 && since_ns < now_ns ? static_cast<std::uint64_t>(now_ns - since_ns) : 0;
}

bool has_waiting_message(const probe& stats) {
  // The order of these loads ensures that a message that is just being finished does not count as waiting.
  const auto received = stats.received.load();
  const std::uint64_t in_handler = stats.running_since_ns.load() != 0 ? 1 : 0;
  return received > stats.handled.load() + in_handler;
}

} // namespace

std::int64_t stats_now_ns() noexcept {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

const char* message_label(const caf::type_erased_tuple& content) {
  const auto size = content.size();
  if (size == 0) return "(empty)";
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < size; ++i) {
    const auto [number, type] = content.type(i);
    // Comparing the objects would compare their names. The type has one object, because no shared library uses it.
    if (size == 1 && type == &typeid(scheduled_call)) return content.get_as<scheduled_call>(0).name;
    if (number == caf::type_nr<caf::atom_value>::value)
      hash ^= static_cast<std::uint64_t>(content.get_as<caf::atom_value>(i));
    else
      hash ^= number != 0 ? number : reinterpret_cast<std::uintptr_t>(type);
    hash *= 0x9e3779b97f4a7c15;
    hash ^= hash >> 32;
  }
  return intern_label(hash, content);
}

std::uint32_t process_key(const caf::node_id& process) noexcept {
  constexpr std::uint64_t largest_prime = 4'294'967'291;
  return static_cast<std::uint32_t>(std::hash<caf::node_id>()(process) % largest_prime) + 1;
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
  const auto now_ns = stats_now_ns();
  for (auto* p : all_) {
    std::uint64_t handled = p->handled, received = p->received;
    out.push_back({p->id, p->parent, p->self->name(), received > handled ? received - handled : 0, handled, p->busy_ns,
                   p->waiting_ns(now_ns), p->running_ns(now_ns), p->running_type.load(),
                   is_blocking_actor(*p->self)});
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

void probe::note_enqueued(std::int64_t now_ns) noexcept {
  if (!has_waiting_message(*this)) filled_ns.store(now_ns, std::memory_order_relaxed);
  ++received;
}

void probe::begin(const handled_message& message) noexcept {
  thread_local const int thread_id = ::gettid();
  running_thread.store(thread_id, std::memory_order_relaxed);
  running_type.store(message.type, std::memory_order_release);
  running_since_ns.store(message.started_ns, std::memory_order_release);
}

void probe::finish(handled_message message, std::int64_t now_ns, bool consumed) noexcept {
  // One writer: plain additions do, and readers see whole numbers.
  auto add = [](std::atomic<std::uint64_t>& to, std::uint64_t n) {
    to.store(to.load(std::memory_order_relaxed) + n, std::memory_order_release);
  };
  if (consumed) {
    advanced_ns.store(message.started_ns, std::memory_order_relaxed);
    // An injected delay stands for a slow handler.
    message.started_ns -= held_ns;
    message.queue_ns = std::max<std::int64_t>(0, message.queue_ns - held_ns);
    held_ns = 0;
  }
  message.handler_ns = std::max<std::int64_t>(0, now_ns - message.started_ns);
  add(busy_ns, static_cast<std::uint64_t>(message.handler_ns));
  add(handled, consumed ? 1 : 0);
  running_since_ns.store(0, std::memory_order_release);
  if (consumed && vitals) record_message(*vitals, id, message);
}

std::uint64_t probe::running_ns(std::int64_t now_ns) const noexcept {
  return stats_elapsed_ns(running_since_ns.load(), now_ns);
}

std::uint64_t probe::waiting_ns(std::int64_t now_ns) const noexcept {
  if (!has_waiting_message(*this)) return 0;
  return stats_elapsed_ns(std::max({filled_ns.load(), advanced_ns.load(), running_since_ns.load()}), now_ns);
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
  spdlog::error(
      "{}: handler_threw actor={} what=\"{}\"", self->name(), self->id(),
      policies::outside_text::from_tenants(policies::secrecy::none, what).shown_to(policies::audience::node_log()));
  health::reporter(*self).record(is_violation ? health::invariant_violated : health::actor_crashed, self->name(), what);
  const current_actor_scope crashed(self->id());
  crash_signal().raise();
  return make_error(errc::unhandled_exception, std::string(self->name()) + ": " + what);
}

void on_error(caf::scheduled_actor* self, caf::error& what) {
  auto* mail = self->current_mailbox_element();
  if (mail && mail->mid.is_response()) return caf::scheduled_actor::default_error_handler(self, what);
  spdlog::debug("{}: unawaited_error actor={} why=\"{}\"", self->name(), self->id(), text_of(what));
}

} // namespace troupe::actors
