#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/framework/base/credit.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/store/interface/client.hpp"
#include "storage/raft/messages.hpp"
#include <algorithm>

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
    store_client()
        .watch(std::move(r))
        .then([](store::mvcc::revision) {},
              [this, asked = watch](caf::error& e) {
                if (asked != watch) return;
                if (code_of(e) == errc::compacted)
                  lost = true;
                else
                  again = true;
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
    if (b.ended == store::event_batch::end::compacted)
      lost = true;
    else if (b.ended != store::event_batch::end::open)
      again = true;
    else if (auto more = taken.taken(); member && more)
      store_client().grant(b.watch, more);
  }
  void told(const store::store_status& s) {
    if (listener->status) listener->status(s);
    if (!lost) return;
    lost = false;
    again = true;
    // A move between shards also ends the history, which the status does not show.
    const auto* files = process->files(shard);
    const auto oldest = files && files->state ? files->state->readable_from(store::mvcc::key_range::prefix("")) : 0;
    const auto unreadable = std::max(s.compact_revision, oldest - 1);
    if (unreadable < next) return; // Of another life of the member.
    listener->skipped(unreadable);
    next = unreadable + 1;
  }
  void look() {
    self->after("poll", look_interval, [this] { look(); });
    if (!member) return;
    if (std::exchange(again, false)) follow();
    if (!listener->status && !lost) return;
    store_client().status().then([this](const store::store_status& s) { told(s); }, [](caf::error&) {});
  }

  self_pointer self;
  std::shared_ptr<const observer_listener> listener;
  const host* process = nullptr;
  std::uint32_t shard = 0;
  store::store_actor member;
  store::mvcc::revision next = 0;
  std::uint64_t watch = 0;
  bool again = false, lost = false; ///< to be asked for once more; with what comes after a compaction
  credit_portions taken{credit / 2};
};

observer_actor::behavior_type observer(observer_state::self_pointer self, const host* process, std::uint32_t shard,
                                       store::mvcc::revision from, std::shared_ptr<const observer_listener> listener) {
  auto& s = self->state;
  s.process = process;
  s.shard = shard;
  s.next = from;
  s.listener = std::move(listener);
  dependencies(self, process->directory()).bind(roles::store_member(shard, process->id()), s.member, [&s] {
    ++s.watch;
    if (s.member) s.follow();
  });
  self->defer("poll", [&s] { s.look(); });
  return {[=](event_atom, const shared<store::event_batch>& b) { self->state.events(*b); }};
}

} // namespace

void observe(host& where, store::mvcc::revision from, std::shared_ptr<const observer_listener> listener,
             std::uint32_t shard) {
  where.system().spawn(observer, &where, shard, from, std::move(listener));
}

namespace {

constexpr auto follower_interval = caf::timespan{std::chrono::milliseconds(200)};
constexpr auto follower_timeout = caf::timespan{std::chrono::seconds(5)};
constexpr std::uint32_t follower_credit = 8;

using follower_actor = caf::typed_actor<
    /// The next events of its watch.
    caf::reacts_to<event_atom, shared<watch_cache::event_batch>>>;

struct follower_state {
  static inline const char* name = "follower";
  using self_pointer = stateful<follower_state, follower_actor::base>*;
  explicit follower_state(self_pointer s) : self(s) {}

  watch_cache::client cache_client() const { return {self->core(), cache, follower_timeout}; }
  void go_on() {
    if (!asking && !open && cache) start_task(list_and_watch());
  }
  /// After a failure, the next tick retries.
  task<> list_and_watch() {
    while (after == 0) {
      asking = true;
      const auto everything = share(watch_cache::list_query{});
      const auto list = co_await cache_client().list(everything).or_error();
      asking = false;
      if (!list) co_return;
      after = (*list)->revision;
      if (auto l = listener.lock()) l->listed(after);
      if (open || !cache) co_return;
    }
    watch_cache::watch_query query;
    query.id = ++watch;
    query.after = after;
    query.credit = follower_credit;
    asking = true;
    const auto request = share(std::move(query));
    const auto opened = co_await cache_client().watch(request).or_error();
    asking = false;
    if (opened)
      open = true;
    else if (code_of(opened.error()) == errc::compacted)
      after = 0;
  }
  void events(const watch_cache::event_batch& b) {
    auto l = listener.lock();
    if (!l || b.id != watch) return;
    for (auto& e : b.events)
      l->changed(*e);
    after = std::max(after, b.revision);
    if (b.ended == watch_cache::event_batch::end::open) return cache_client().grant(b.id, 1);
    if (b.ended == watch_cache::event_batch::end::expired) after = 0;
    open = false;
    go_on();
  }
  void look() {
    if (listener.expired()) {
      if (cache) cache_client().cancel(watch);
      return self->quit();
    }
    self->after("poll", follower_interval, [this] { look(); });
    go_on();
  }

  self_pointer self;
  std::weak_ptr<const follower_listener> listener;
  watch_cache::watch_cache_actor cache;
  std::int64_t after = 0; ///< 0: it has to list
  std::uint64_t watch = 0;
  bool asking = false, open = false;
};

follower_actor::behavior_type follower(follower_state::self_pointer self, directory::directory_actor directory,
                                       const std::string& type, std::int64_t after,
                                       std::weak_ptr<const follower_listener> listener) {
  auto& s = self->state;
  s.after = after;
  s.listener = std::move(listener);
  dependencies(self, std::move(directory)).bind(roles::watch_cache_of(type), s.cache, [&s] {
    s.open = s.asking = false;
    ++s.watch;
    s.go_on();
  });
  self->defer("poll", [&s] { s.look(); });
  return {[=](event_atom, const shared<watch_cache::event_batch>& b) { self->state.events(*b); }};
}

} // namespace

void follow(host& where, const api::group_resource& type, std::int64_t after,
            const std::shared_ptr<const follower_listener>& listener) {
  where.system().spawn(follower, where.directory(), type.text(), after, std::weak_ptr(listener));
}

std::vector<policies::chaos::informer_contents> informers_of(host& where) {
  using policies::chaos::informer_contents;
  using selection = informer_contents::selection;
  using actor_type = std::remove_pointer_t<informer::informer_state::self_pointer>;
  std::vector<informer_contents> out;
  probe_table::instance().for_each(where.system(), [&](const probe& stats) {
    if (typeid(*stats.self) != typeid(actor_type)) return;
    const auto& state = dynamic_cast<const actor_type&>(*stats.self).state;
    const auto& type = state.config.type;
    if (type.resource.empty() || node_api::is_excerpt(type)) return;
    // A filtered cache numbers its events itself, so the informer's revision is not one of the store.
    if (where.runs(cluster::component::apiserver) || state.config.resumes)
      out.push_back({where.name(), type, selection::all, state.synced ? state.revision : 0, state.objects});
    else
      out.push_back({where.name(), type, type.resource == "pods" ? selection::own_pods : selection::referenced, 0,
                     state.objects});
  });
  // The table of actors is ordered by address, which differs between runs.
  std::ranges::sort(out, [](const auto& a, const auto& b) { return a.type < b.type; });
  return out;
}

} // namespace troupe::actors::simulation
