#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace_session.hpp"
#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/local_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/send.hpp>
#include <caf/system_messages.hpp>
#include <caf/type_nr.hpp>
#include <deque>
#include <fmt/format.h>
#include <unordered_map>
#include <utility>

// Actors that are held. Their messages are skipped, so that the mailbox keeps them; one that is not skipped makes it
// look at them again. For that there is a message that wakes, which the actor's behavior never sees.
namespace troupe::actors {

namespace {

using awaken_atom = caf::atom_constant<caf::atom("awaken")>;

/// A mailbox that is emptied. It is gone through in passes: a message at the end of the mailbox ends each.
struct draining {
  bool passing = false; ///< the message that ends the pass is on its way
  bool full = false;    ///< something was left in this pass because there was no room for what it would tell
  std::deque<traced_message> taken;
  std::uint64_t all = 0, refused = 0;
};

struct hold {
  bool held = true;
  std::uint64_t lease = 0;       ///< the newest one
  std::uint64_t outstanding = 0; ///< messages that wake, on their way: it is attended until all are there
  std::optional<draining> drain;
  std::chrono::nanoseconds each{0}; ///< before a message; 0: it is not slow
  std::uint64_t slow = 0;           ///< the lease with which that ends
  std::int64_t delay_ns = 0;        ///< Not 0 while the actor is held only because it is slow
};
struct holds {
  std::mutex mutex;
  std::unordered_map<const probe*, hold> all;
};
holds& held() {
  static holds h;
  return h;
}

/// Guarded by the mutex of `held`.
std::uint64_t next_lease() {
  static std::uint64_t leases = 0;
  return ++leases;
}

constexpr std::uint64_t look_again = 0, pass_over = ~std::uint64_t{0}; ///< in the place of a lease

/// The lease that such a message ends, or one of the above.
std::optional<std::uint64_t> awakens(const caf::type_erased_tuple& content) {
  if (content.size() != 2 || content.type_nr(0) != caf::type_nr<caf::atom_value>::value ||
      content.type_nr(1) != caf::type_nr<std::uint64_t>::value ||
      content.get_as<caf::atom_value>(0) != awaken_atom::value)
    return std::nullopt;
  return content.get_as<std::uint64_t>(1);
}

/// What an actor can't do without even if it is flooded.
bool indispensable(const probe& p, const caf::mailbox_element& mail) {
  if (mail.mid.is_response() || (mail.sender && mail.sender.get() == p.self->ctrl())) return true;
  auto& content = mail.content();
  if (content.size() == 0) return false;
  if (content.size() == 1 && (content.matches(0, caf::type_nr<caf::down_msg>::value, nullptr) ||
                              content.matches(0, caf::type_nr<caf::timeout_msg>::value, nullptr)))
    return true;
  return content.type_nr(0) == caf::type_nr<caf::atom_value>::value &&
         content.get_as<caf::atom_value>(0) == peer_atom::value;
}

bool passes(const caf::type_erased_tuple& content) {
  return content.size() == 1 && content.matches(0, caf::type_nr<caf::exit_msg>::value, nullptr);
}

probe* probe_of(const caf::actor& of) {
  probe* out = nullptr;
  probe_table::instance().for_each(of.home_system(), [&](probe& p) {
    if (p.id == of.id()) out = &p;
  });
  return out;
}

} // namespace

bool pause(const caf::actor& of, std::chrono::nanoseconds lease) {
  std::uint64_t number = 0;
  {
    auto* p = probe_of(of); // It lives as long as its actor is held by the caller.
    if (!p) return false;
    std::lock_guard guard(held().mutex);
    number = next_lease();
    auto& h = held().all[p];
    h.held = true;
    h.delay_ns = 0;
    h.lease = number;
    ++h.outstanding;
    p->attention.fetch_or(pause_attention, std::memory_order_relaxed);
  }
  caf::delayed_anon_send(of, lease, awaken_atom::value, number);
  return true;
}

bool slow(const caf::actor& of, std::chrono::nanoseconds each, std::chrono::nanoseconds lease) {
  std::uint64_t number = 0;
  {
    auto* p = probe_of(of);
    if (!p) return false;
    std::lock_guard guard(held().mutex);
    auto found = held().all.find(p);
    if (each.count() == 0 && found == held().all.end()) return true;
    number = next_lease();
    auto& h = found == held().all.end() ? held().all[p] : found->second;
    if (found == held().all.end()) h.held = false;
    h.each = each;
    h.slow = number;
    ++h.outstanding;
    p->attention.fetch_or(pause_attention, std::memory_order_relaxed);
  }
  caf::delayed_anon_send(of, lease, awaken_atom::value, number);
  return true;
}

bool wake(const caf::actor& of) {
  std::uint64_t number = 0;
  {
    auto* p = probe_of(of);
    std::lock_guard guard(held().mutex);
    auto found = held().all.find(p);
    if (found == held().all.end() || !found->second.held || found->second.delay_ns != 0) return false;
    ++found->second.outstanding;
    number = found->second.lease;
  }
  caf::anon_send(of, awaken_atom::value, number);
  return true;
}

std::set<std::uint64_t> paused_actors() {
  std::set<std::uint64_t> out;
  std::lock_guard guard(held().mutex);
  for (auto& [p, h] : held().all)
    if (h.held && h.delay_ns == 0) out.insert(p->id);
  return out;
}

namespace {

/// Sends messages that make an actor look at all of its mailbox, the urgent part first. Under the lock.
void begin_pass(const caf::actor& of, hold& h) {
  h.drain->passing = true;
  h.drain->full = false;
  h.outstanding += 3;
  caf::anon_send<caf::message_priority::high>(of, awaken_atom::value, look_again);
  caf::anon_send(of, awaken_atom::value, look_again);
  caf::anon_send(of, awaken_atom::value, pass_over);
}

/// A message of an actor that is held and emptied: true if it was taken out.
bool taken_out(const probe& p, caf::mailbox_element& mail) {
  if (indispensable(p, mail)) return false;
  {
    std::lock_guard guard(held().mutex);
    auto& d = held().all.at(&p).drain;
    if (!d) return false;
    if (d->taken.size() >= drain_room) {
      d->full = true;
      return false;
    }
  }
  auto facts = facts_of(p, mail); // Only this thread puts anything in: the room is still there.
  bool request = mail.mid.is_request();
  if (request && mail.sender) {
    auto why =
        fmt::format("an administrator removed the request from the mailbox of {} (actor {})", p.self->name(), p.id);
    mail.sender->enqueue(nullptr, mail.mid.response_id(),
                         caf::make_message(make_error(errc::unavailable, std::move(why))), nullptr);
  }
  std::lock_guard guard(held().mutex);
  auto& d = held().all.at(&p).drain;
  if (!d) return true;
  d->taken.push_back(std::move(facts));
  ++d->all;
  d->refused += request ? 1 : 0;
  return true;
}

} // namespace

std::optional<drain_batch> drain(const caf::actor& of, std::chrono::nanoseconds lease) {
  if (!pause(of, lease)) return std::nullopt;
  drain_batch out;
  {
    auto* p = probe_of(of);
    std::lock_guard guard(held().mutex);
    auto found = held().all.find(p);
    if (found == held().all.end()) return std::nullopt;
    auto& h = found->second;
    out.begun = !h.drain;
    if (!h.drain) h.drain.emplace();
    auto& d = *h.drain;
    out.messages.assign(std::make_move_iterator(d.taken.begin()), std::make_move_iterator(d.taken.end()));
    d.taken.clear();
    out.all = d.all;
    out.refused = d.refused;
    out.over = !out.begun && !d.passing && !d.full;
    if (!out.over && !d.passing && (out.begun || d.full)) begin_pass(of, h);
    if (out.over) h.drain.reset();
  }
  if (out.over) (void)wake(of);
  return out;
}

std::optional<caf::invoke_message_result> intercept(probe& p, caf::mailbox_element& mail) {
  if (auto answered = answer_question(p, mail)) return answered;
  if ((p.attention.load(std::memory_order_relaxed) & pause_attention) == 0) return std::nullopt;
  auto awakening = awakens(mail.content());
  if (!awakening && passes(mail.content())) return std::nullopt;
  bool again = false, drained = false;
  std::chrono::nanoseconds rest{0};
  std::uint64_t number = 0;
  {
    std::lock_guard guard(held().mutex);
    auto found = held().all.find(&p);
    if (found == held().all.end()) return std::nullopt;
    auto& h = found->second;
    if (!awakening && h.held) {
      drained = h.drain.has_value();
      if (!drained) return caf::invoke_message_result::skipped;
    } else if (!awakening) {
      if (h.each.count() == 0 || p.held_ns != 0) return std::nullopt;
      // The delay comes before the handler, so that the effects of a lone message are late too.
      h.delay_ns = h.each.count();
      h.held = true;
      number = h.lease = next_lease();
      ++h.outstanding;
      rest = h.each;
    } else {
      --h.outstanding;
      if (*awakening == pass_over && h.drain) h.drain->passing = false;
      if (*awakening == h.slow) h.each = {};
      if (h.held && *awakening == h.lease) {
        h.held = false;
        p.held_ns = std::exchange(h.delay_ns, 0);
        h.drain.reset();
        ++h.outstanding;
        again = true;
      }
      if (h.outstanding == 0) {
        p.attention.fetch_and(~pause_attention, std::memory_order_relaxed);
        held().all.erase(found);
      }
    }
  }
  if (number != 0) {
    caf::delayed_anon_send(caf::actor_cast<caf::actor>(p.self->ctrl()), rest, awaken_atom::value, number);
    return caf::invoke_message_result::skipped;
  }
  if (drained && !taken_out(p, mail)) return caf::invoke_message_result::skipped;
  ++p.handled;
  if (again)
    caf::anon_send<caf::message_priority::high>(caf::actor_cast<caf::actor>(p.self->ctrl()), awaken_atom::value,
                                                look_again);
  return caf::invoke_message_result::consumed;
}

void forget(const probe& gone) {
  std::lock_guard guard(held().mutex);
  held().all.erase(&gone);
}

} // namespace troupe::actors
