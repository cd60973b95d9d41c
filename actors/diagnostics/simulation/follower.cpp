#include "actors/diagnostics/simulation/follower.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"

namespace troupe::actors::simulation {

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
    if (opened) open = true;
    else if (code_of(opened.error()) == errc::compacted) after = 0;
  }
  void events(const watch_cache::event_batch& b) {
    auto l = listener.lock();
    if (!l || b.id != watch) return;
    for (auto& e : b.events) l->changed(*e);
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
                                       std::string type, std::int64_t after,
                                       std::weak_ptr<const follower_listener> listener) {
  auto& s = self->state;
  s.after = after;
  s.listener = std::move(listener);
  dependencies(self, directory).bind(roles::watch_cache_of(type), s.cache, [&s] {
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

} // namespace troupe::actors::simulation
