#pragma once
#include <caf/actor_system.hpp>
#include <caf/io/middleman.hpp>

namespace troupe::actors::link {

/// Spawns a BASP broker that adds a trailer to each message for another host, and reads the trailers of its peers.
void spawn_tracing_broker(caf::io::middleman& owner);

/// CAF's network layer with that broker. It requires `middleman.workers` to be 0.
template <class Multiplexer> class tracing_middleman final : public caf::io::middleman {
public:
  explicit tracing_middleman(caf::actor_system& owner) : caf::io::middleman(owner), multiplexer_(&owner) {}
  static caf::actor_system::module* make(caf::actor_system& owner, caf::detail::type_list<>) {
    return new tracing_middleman(owner);
  }

  caf::io::network::multiplexer& backend() override { return multiplexer_; }
  void start() override {
    spawn_tracing_broker(*this); // CAF spawns its own broker only if there is none.
    caf::io::middleman::start();
  }

private:
  Multiplexer multiplexer_;
};

} // namespace troupe::actors::link
