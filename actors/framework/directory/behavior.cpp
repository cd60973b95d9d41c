#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/directory.hpp"
#include <algorithm>

namespace troupe::actors::directory {

namespace {

constexpr auto lookup_limit = caf::timespan{std::chrono::seconds(5)};

bool is_unused(const directory_state::entry& e) {
  return !e.own && e.others.empty() && e.subscribers.empty() && e.waiting.empty();
}

bool provides(const caf::actor_addr& actor, const directory_state::entry& e) {
  return (e.own && e.own->address() == actor) ||
         std::ranges::any_of(e.others, [&](const auto& other) { return other.second->address() == actor; });
}

} // namespace

void directory_state::offer(const std::string& role, const caf::strong_actor_ptr& player) {
  auto& e = roles[role];
  e.own = player;
  if (player) monitor_provider(role, player);
  tell_own(role, e);
  choose(role, e);
  prune(role);
}

void directory_state::offer_of(std::uint64_t node, const std::string& role, const caf::strong_actor_ptr& player) {
  auto& e = roles[role];
  if (player) {
    e.others[node] = player;
    monitor_provider(role, player);
  } else {
    e.others.erase(node);
  }
  choose(role, e);
  prune(role);
}

void directory_state::monitor_provider(const std::string& role, const caf::strong_actor_ptr& handle) {
  roles_of[handle->address()].insert(role);
  self->monitor(handle);
}

void directory_state::node_gone(std::uint64_t node) {
  for (auto& [role, e] : roles)
    if (e.others.erase(node) > 0) choose(role, e);
  std::erase_if(roles, [](const auto& each) { return is_unused(each.second); });
}

void directory_state::set_rank(std::uint64_t node, std::uint32_t rank) {
  ranks.erase(node);
  if (rank > 0) ranks.emplace(node, rank);
  for (auto& [role, e] : roles)
    if (e.others.contains(node)) choose(role, e);
}

/// Among remote providers of the same rank, the current one stays, because each change restarts watches.
void directory_state::choose(const std::string& role, entry& e) {
  caf::strong_actor_ptr best;
  std::uint32_t best_rank = 0;
  for (const auto& [node, player] : e.others) {
    const auto rank = ranks.contains(node) ? ranks.at(node) : 0U;
    if (!best || rank < best_rank || (rank == best_rank && player == e.player)) {
      best = player;
      best_rank = rank;
    }
  }
  if (e.own) best = e.own;
  if (best == e.player) return;
  e.player = best;
  for (auto& [address, subscriber] : e.subscribers)
    actors::notify(subscriber, peer_atom::value, role, e.player);
  if (!e.player) return;
  for (auto& w : e.waiting) w.promise.deliver(e.player);
  e.waiting.clear();
}

void directory_state::tell_own(const std::string& role, const entry& e) {
  for (auto& x : exporters) actors::notify(x, offer_atom::value, role, e.own);
}

caf::result<caf::strong_actor_ptr> directory_state::lookup(const std::string& role) {
  auto& e = roles[role];
  if (e.player) return e.player;
  order(role, e);
  auto promise = self->make_promise<caf::strong_actor_ptr>();
  e.waiting.push_back({++tickets, promise});
  self->after("lookup_timeout", lookup_limit, [this, role, ticket = tickets] { give_up(role, ticket); });
  return promise;
}

provider_list directory_state::list(const std::string& prefix) const {
  provider_list out;
  for (auto at = roles.lower_bound(prefix); at != roles.end() && at->first.starts_with(prefix); ++at) {
    if (at->second.own) out.items.push_back({at->first, 0, at->second.own});
    for (const auto& [node, handle] : at->second.others) out.items.push_back({at->first, node, handle});
  }
  return out;
}

void directory_state::watch(const std::string& role, const caf::actor& subscriber) {
  auto& e = roles[role];
  e.subscribers.emplace(subscriber.address(), subscriber);
  const auto [known, is_new] = roles_of.try_emplace(subscriber.address());
  known->second.insert(role);
  if (is_new) self->monitor(subscriber); // Each further monitor would stay for as long as the subscriber.
  if (e.player) return actors::notify(subscriber, peer_atom::value, role, e.player);
  order(role, e);
}

void directory_state::unwatch(const std::string& role, const caf::actor& subscriber) {
  const auto found = roles.find(role);
  const auto address = subscriber.address();
  if (found == roles.end() || found->second.subscribers.erase(address) == 0) return;
  if (!provides(address, found->second)) roles_of[address].erase(role);
  prune(role);
}

void directory_state::prune(const std::string& role) {
  if (const auto found = roles.find(role); found != roles.end() && is_unused(found->second)) roles.erase(found);
}

void directory_state::order(const std::string& role, entry& e) {
  if (e.own || e.ordered) return;
  for (auto& m : makers) {
    if (!role.starts_with(m.prefix)) continue;
    e.ordered = true;
    return actors::notify(m.handle, lookup_atom::value, role);
  }
}

void directory_state::make(const std::string& prefix, const caf::actor& handle) {
  if (std::ranges::none_of(makers, [&](auto& m) { return m.prefix == prefix && m.handle == handle; })) {
    makers.push_back({prefix, handle});
    self->monitor(handle);
  }
  for (auto& [role, e] : roles) {
    // A maker that offers itself again may now be able to create what it could not before.
    if (role.starts_with(prefix)) e.ordered = false;
    if (!e.subscribers.empty() || !e.waiting.empty()) order(role, e);
  }
}

void directory_state::watch_own(const caf::actor& subscriber) {
  exporters.push_back(subscriber);
  self->monitor(subscriber);
  for (auto& [role, e] : roles)
    if (e.own) actors::notify(subscriber, offer_atom::value, role, e.own);
}

void directory_state::down(const caf::actor_addr& source) {
  std::erase_if(exporters, [&](auto& a) { return a.address() == source; });
  for (auto& m : makers)
    if (m.handle.address() == source)
      for (auto& [role, e] : roles)
        if (role.starts_with(m.prefix)) e.ordered = false; // For its successor.
  std::erase_if(makers, [&](auto& m) { return m.handle.address() == source; });
  if (const auto known = roles_of.extract(source))
    for (const auto& role : known.mapped())
      remove_from(role, source);
}

void directory_state::remove_from(const std::string& role, const caf::actor_addr& gone) {
  const auto found = roles.find(role);
  if (found == roles.end()) return;
  auto& e = found->second;
  e.subscribers.erase(gone);
  if (e.own && e.own->address() == gone) {
    e.own = nullptr;
    e.ordered = false;
    tell_own(role, e);
    if (!e.subscribers.empty()) order(role, e);
  }
  std::erase_if(e.others, [&](auto& x) { return x.second->address() == gone; });
  choose(role, e);
  prune(role);
}

void directory_state::give_up(const std::string& role, std::uint64_t ticket) {
  const auto entry_of_role = roles.find(role);
  if (entry_of_role == roles.end()) return;
  auto& waiting = entry_of_role->second.waiting;
  auto found = std::find_if(waiting.begin(), waiting.end(), [&](auto& w) { return w.ticket == ticket; });
  if (found == waiting.end()) return;
  found->promise.deliver(make_error(errc::unavailable, "no actor provides the role " + role));
  waiting.erase(found);
  prune(role);
}

namespace {

api::json::object describe(const directory_state& s) {
  return {{"exporters", s.exporters.size()}, {"roles", listed(s.roles, [](auto& each) {
            auto& [role, e] = each;
            return api::json::object{{"role", role},
                                     {"player", e.player ? e.player->id() : 0},
                                     {"own", bool(e.own)},
                                     {"others", e.others.size()},
                                     {"subscribers", e.subscribers.size()},
                                     {"waiting", e.waiting.size()}};
          })}};
}

} // namespace

directory_shell::behavior_type directory(directory_state::self_pointer self) {
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down.source); });
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](offer_atom, const std::string& role, const caf::strong_actor_ptr& player) { self->state.offer(role, player); },
    [=](offer_atom, const std::string& role, const caf::strong_actor_ptr& player, std::uint64_t node) {
      self->state.offer_of(node, role, player);
    },
    [=](make_atom, const std::string& prefix, const caf::actor& maker) { self->state.make(prefix, maker); },
    [=](rank_atom, std::uint64_t node, std::uint32_t rank) { self->state.set_rank(node, rank); },
    [=](remove_atom, std::uint64_t node) { self->state.node_gone(node); },
    [=](watch_own_atom, const caf::actor& subscriber) { self->state.watch_own(subscriber); },
    [=](list_atom, const std::string& prefix) { return self->state.list(prefix); },
    [=](status_atom, const std::string& role) {
      const auto found = self->state.roles.find(role);
      return found == self->state.roles.end() ? caf::strong_actor_ptr() : found->second.player;
    },
    [=](lookup_atom, const std::string& role) { return self->state.lookup(role); },
    [=](watch_atom, const std::string& role, const caf::actor& subscriber) { self->state.watch(role, subscriber); },
    [=](cancel_atom, const std::string& role, const caf::actor& subscriber) { self->state.unwatch(role, subscriber); },
  };
}

} // namespace troupe::actors::directory
