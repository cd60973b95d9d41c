#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>
#include <vector>

namespace troupe::actors::directory {

struct provider {
  std::string role;
  std::uint64_t node = 0; ///< 0 for this process
  caf::strong_actor_ptr handle;
};
struct provider_list {
  std::vector<provider> items;
};
/// Lists all providers, chosen or not, of the roles that start with a prefix.
using listing_actor = caf::typed_actor<caf::replies_to<list_atom, std::string>::with<provider_list>>;

/// With what only actors of this process send.
using directory_shell = directory_actor::extend_with<listing_actor>::extend<
    /// Ends the subscription of an actor to a role.
    caf::reacts_to<cancel_atom, std::string, caf::actor>>;

struct directory_state {
  static inline const char* name = "directory";
  using self_pointer = stateful<directory_state, directory_shell::base>*;
  explicit directory_state(self_pointer s) : self(s) {}

  void offer(const std::string& role, const caf::strong_actor_ptr& player);
  void offer_of(std::uint64_t node, const std::string& role, const caf::strong_actor_ptr& player);
  void set_rank(std::uint64_t node, std::uint32_t rank);
  void node_gone(std::uint64_t node);
  caf::result<caf::strong_actor_ptr> lookup(const std::string& role);
  [[nodiscard]] provider_list list(const std::string& prefix) const;
  void watch(const std::string& role, const caf::actor& subscriber);
  void unwatch(const std::string& role, const caf::actor& subscriber);
  void watch_own(const caf::actor& subscriber);
  void make(const std::string& prefix, const caf::actor& maker);
  void down(const caf::actor_addr& source);
  void give_up(const std::string& role, std::uint64_t ticket);

  struct waiter {
    std::uint64_t ticket;
    response_promise<caf::strong_actor_ptr> promise;
  };
  struct entry {
    caf::strong_actor_ptr own;          ///< of this process; null if it does not play the role
    std::map<std::uint64_t, caf::strong_actor_ptr> others; ///< by node
    caf::strong_actor_ptr player;       ///< the one that is told; null while nobody plays the role
    std::map<caf::actor_addr, caf::actor> subscribers;
    std::vector<waiter> waiting;        ///< empty while there is a player
    bool ordered = false;               ///< a maker was told that the role is wanted
  };
  struct maker {
    std::string prefix; ///< of the roles that it can make players for
    caf::actor handle;
  };
  void order(const std::string& role, entry& e);
  void choose(const std::string& role, entry& e);
  void monitor_provider(const std::string& role, const caf::strong_actor_ptr& handle);
  /// Removes an actor that has exited from one role.
  void remove_from(const std::string& role, const caf::actor_addr& gone);
  /// Forgets the role if no actor provides it, watches it or waits for it.
  void prune(const std::string& role);
  void tell_own(const std::string& role, const entry& e);

  self_pointer self;
  std::map<std::string, entry> roles;
  std::map<std::uint64_t, std::uint32_t> ranks; ///< By node, unless the rank is 0
  std::vector<maker> makers;
  std::vector<caf::actor> exporters; ///< subscribers of all own roles
  /// The roles that each monitored actor has offered or watches, so that handling its exit does not scan all roles.
  std::map<caf::actor_addr, std::set<std::string>> roles_of;
  std::uint64_t tickets = 0;
};

/// The local directory: `system.spawn(directory)`.
directory_shell::behavior_type directory(directory_state::self_pointer self);

} // namespace troupe::actors::directory

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::directory::provider_list)
