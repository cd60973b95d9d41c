#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/store/interface/interface.hpp"
#include "policies/framework/invariant.hpp"
#include <caf/scoped_actor.hpp>
#include <gmock/gmock.h>

namespace troupe::actors::simulation {
namespace {

TEST(placement_monitor, stops_the_simulation_if_any_writer_deletes_a_node_record) {
  world hosts({.shape = {.control_plane = 1, .workers = 1}});
  hosts.pass(std::chrono::seconds(5));
  ASSERT_EQ(hosts.stuck(), "");
  {
    const caf::scoped_actor writer(hosts.at(1)->system());
    writer->send(hosts.at(1)->directory(), lookup_atom::value, std::string("store/0"));
    hosts.pass(std::chrono::milliseconds(10));
    store::mvcc::txn_request removal;
    removal.success.emplace_back(
        store::mvcc::delete_range_request{.keys = {policies::cluster::node_record_key(2), {}}});
    writer->receive([&removal](const caf::strong_actor_ptr& member) {
      actors::notify(caf::actor_cast<caf::actor>(member), write_atom::value, share(removal));
    });
  }
  hosts.pass(std::chrono::seconds(1));
  EXPECT_THAT(hosts.stuck(), testing::HasSubstr("its ID is never reused"));
  EXPECT_TRUE(violation_record::take());
}

} // namespace
} // namespace troupe::actors::simulation
