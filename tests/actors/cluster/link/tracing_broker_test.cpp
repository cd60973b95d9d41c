#include "tests/actors/cluster/link/host.hpp"
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>

namespace troupe::actors::link {
namespace {

TEST(tracing_broker, rejects_messages_after_its_exit) {
  host::config config;
  caf::actor_system system(config);
  const auto broker = system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  const caf::scoped_actor self(system);
  self->send_exit(broker, caf::exit_reason::kill);
  self->wait_for(broker);
  caf::error result;
  self->request(broker, 20s, caf::get_atom::value, system.node())
      .receive([](const caf::node_id&, const std::string&, std::uint16_t) {},
               [&](const caf::error& error) { result = error; });
  EXPECT_EQ(result, caf::sec::request_receiver_down);
}

} // namespace
} // namespace troupe::actors::link
