#include "actors/store/interface/quorum_probe.hpp"
#include "actors/store/interface/client.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

void quorum_probe::tick(actor_core& self, const store_actor& member) {
  ++unconfirmed_;
  if (member) start_task(read(self, member));
}

task<> quorum_probe::read(actor_core& self, store_actor member) {
  const client shard(self, std::move(member), 3 * interval);
  try {
    co_await shard.committed_revision();
    confirm();
  } catch (const request_error& error) {
    spdlog::debug("store: quorum_not_confirmed error=\"{}\"", error.what());
  }
}

} // namespace troupe::actors::store
