#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/framework/base/credit.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "storage/raft/messages.hpp"

namespace troupe::actors::simulation {

namespace {

constexpr auto look_interval = caf::timespan{std::chrono::milliseconds(100)};
constexpr auto answer_limit = caf::timespan{std::chrono::seconds(2)};
constexpr std::uint32_t credit = 8; ///< few, so that a slow one falls behind and reads pages of the history

using observer_actor = caf::typed_actor<
  /// The next events of its watch.
  caf::reacts_to<event_atom, shared<store::event_batch>>>;

struct observer_state {
  static inline const char* name = "observer";
  using self_pointer = stateful<observer_state, observer_actor::base>*;
  explicit observer_state(self_pointer s) : self(s) {}

  store::client store_client() const { return {self->core(), member, answer_limit}; }
  void follow() {
    store::watch_request r;
    r.id = ++watch;
    r.keys = store::mvcc::key_range::prefix("");
    r.from = next;
    r.credit = credit;
    store_client().watch(std::move(r))
      .then([](store::mvcc::revision) {},
            [this, asked = watch](caf::error& e) {
              if (asked != watch) return;
              if (code_of(e) == errc::compacted) lost = true;
              else again = true;
            });
  }
  void events(const store::event_batch& b) {
    if (b.watch != watch) return;
    for (auto& e : b.events) {
      if (e.kv->mod_revision < next)
        listener->violated("a watch from revision " + std::to_string(next) + " delivered revision " +
                           std::to_string(e.kv->mod_revision));
    }
    listener->changed(b);
    if (!b.events.empty()) next = b.events.back().kv->mod_revision + 1;
    if (b.ended == store::event_batch::end::compacted) lost = true;
    else if (b.ended != store::event_batch::end::open) again = true;
    else if (auto more = taken.taken(); member && more) store_client().grant(b.watch, more);
  }
  void told(const store::store_status& s) {
    listener->status(s);
    if (!lost) return;
    lost = false;
    again = true;
    if (s.compact_revision < next) return; // Of another life of the member.
    listener->skipped(s.compact_revision);
    next = s.compact_revision + 1;
  }
  void look() {
    self->after("poll", look_interval, [this] { look(); });
    if (!member) return;
    if (std::exchange(again, false)) follow();
    store_client().status().then([this](const store::store_status& s) { told(s); }, [](caf::error&) {});
  }

  self_pointer self;
  std::shared_ptr<const observer_listener> listener;
  store::store_actor member;
  store::mvcc::revision next = 0;
  std::uint64_t watch = 0;
  bool again = false, lost = false; ///< to be asked for once more; with what comes after a compaction
  credit_portions taken{credit / 2};
};

observer_actor::behavior_type observer(observer_state::self_pointer self, directory::directory_actor directory,
                                       std::uint64_t node, store::mvcc::revision from,
                                       std::shared_ptr<const observer_listener> listener) {
  auto& s = self->state;
  s.next = from;
  s.listener = std::move(listener);
  dependencies(self, directory).bind(roles::store_member(0, node), s.member, [&s] {
    ++s.watch;
    if (s.member) s.follow();
  });
  self->defer("poll", [&s] { s.look(); });
  return {[=](event_atom, const shared<store::event_batch>& b) { self->state.events(*b); }};
}

} // namespace

void observe(host& where, store::mvcc::revision from, std::shared_ptr<const observer_listener> listener) {
  where.system().spawn(observer, where.directory(), where.id(), from, std::move(listener));
}

} // namespace troupe::actors::simulation
