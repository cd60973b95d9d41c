#include "actors/store/interface/quorum_probe.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

void quorum_probe::tick(actor_core& self, const store_actor& member) {
  ++unconfirmed_;
  if (member) start_task(read(self, member));
}

task<> quorum_probe::read(actor_core& self, store_actor member) {
  const caf::timespan timeout = 3 * interval;
  try {
    co_await send_request(self, member, timeout, read_atom::value);
    confirm();
  } catch (const request_error& error) {
    spdlog::debug("store: quorum_not_confirmed error=\"{}\"", error.what());
  }
}

} // namespace troupe::actors::store
