#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <atomic>
#include <functional>
#include <mutex>

namespace troupe::actors::cluster {

using serving_atom = caf::atom_constant<caf::atom("serving")>;
using link_state_atom = caf::atom_constant<caf::atom("link_state")>;
using reassigned_atom = caf::atom_constant<caf::atom("reassigned")>;

using lifecycle_actor = caf::typed_actor<
    /// New node records, from the links or the registrar.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// The start of the process is over.
    caf::reacts_to<serving_atom>,
    /// Whether the links show that the node is a member.
    caf::reacts_to<link_state_atom, bool>,
    /// The node has a placement that needs a restart of the process.
    caf::reacts_to<reassigned_atom>>;

/// Reaches the current instance of a supervised actor from any thread.
class actor_slot {
public:
  /// Returns its argument.
  template <class Handle> Handle set(Handle instance) {
    const std::scoped_lock lock(mutex_);
    handle_ = any_actor(instance).handle();
    return instance;
  }
  /// Returns null if there is no instance.
  [[nodiscard]] caf::actor get() const {
    const std::scoped_lock lock(mutex_);
    return handle_.lock();
  }

private:
  mutable std::mutex mutex_;
  weak_handle<> handle_;
};

enum class process_exit : std::uint8_t { none, restart, removed, cloned };

/// Connects the lifecycle with the owner of the process, which is the main thread or the simulation. It is thread-safe.
class process_control {
public:
  /// Asks the owner to stop the components. A removal takes precedence over a restart.
  void request(process_exit kind) {
    if (auto none = process_exit::none; !requested.compare_exchange_strong(none, kind) && kind == process_exit::removed)
      requested = kind;
    wake();
  }

  // Each of these sends its message to the lifecycle actor.
  void set_serving() {
    const std::scoped_lock lock(mutex_);
    if (!std::exchange(is_serving_, true)) lifecycle_.notify(serving_atom::value);
  }
  void set_linked(bool linked) {
    const std::scoped_lock lock(mutex_);
    if (std::exchange(is_linked_, linked) != linked) lifecycle_.notify(link_state_atom::value, linked);
    standing_.notify(peer_atom::value, linked);
  }
  /// Passes on the records of a check-in, unless links deliver them. A late response would replace newer records.
  void set_checked_in(const node_list& records) {
    const std::scoped_lock lock(mutex_);
    if (!is_linked_) lifecycle_.notify(nodes_atom::value, share(node_list(records)));
  }
  void set_reassigned() {
    const std::scoped_lock lock(mutex_);
    if (!std::exchange(is_reassigned_, true)) lifecycle_.notify(reassigned_atom::value);
  }
  /// Repeats those messages for a new instance, because their senders report only changes. Returns its argument.
  lifecycle_actor attach(lifecycle_actor instance) {
    const std::scoped_lock lock(mutex_);
    lifecycle_ = instance;
    lifecycle_.notify(link_state_atom::value, is_linked_);
    if (is_reassigned_) lifecycle_.notify(reassigned_atom::value);
    if (is_serving_) lifecycle_.notify(serving_atom::value);
    return instance;
  }
  /// Does the same for the actor that checks the node's membership, which gets only the state of the links.
  template <class Handle> Handle attach_standing(Handle instance) {
    const std::scoped_lock lock(mutex_);
    standing_ = any_actor(instance).handle();
    if (is_linked_) standing_.notify(peer_atom::value, true);
    return instance;
  }

  /// Returns null if there is no instance.
  [[nodiscard]] lifecycle_actor lifecycle() const {
    const std::scoped_lock lock(mutex_);
    return lifecycle_.lock();
  }
  [[nodiscard]] bool is_serving() const {
    const std::scoped_lock lock(mutex_);
    return is_serving_;
  }

  std::function<void()> wake = [] {};                      ///< Set by the owner before any actor starts
  std::atomic<process_exit> requested{process_exit::none}; ///< The owner waits for signals, and has no mailbox.
  actor_slot links;

private:
  mutable std::mutex mutex_; ///< Also keeps a repeated message from overtaking a newer one.
  weak_handle<lifecycle_actor> lifecycle_;
  weak_handle<> standing_;
  bool is_serving_ = false, is_linked_ = false, is_reassigned_ = false;
};

} // namespace troupe::actors::cluster
