#include "actors/cluster/link/mailbox_meter.hpp"
#include "actors/framework/base/probe.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::link {
namespace {

TEST(mailbox_meter_test, is_full_only_while_a_living_receiver_is_behind) {
  caf::actor_system_config config;
  caf::actor_system system(config);
  const caf::scoped_actor receiver(system);
  probe stats;
  stats.id = receiver->id();
  stats.self = receiver.ptr();
  probe_table::instance().add(&stats);
  mailbox_meter meter(system);
  const auto deliver = [&](int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i) {
      meter.add(stats.id, bytes);
      ++stats.received;
    }
  };
  for (int round = 0; round < 20; ++round) {
    deliver(10, 100'000);
    EXPECT_FALSE(meter.is_full()) << "the mailbox is never empty, but the receiver keeps up";
    stats.handled = stats.received.load() - 2;
  }
  deliver(50, 100'000);
  EXPECT_TRUE(meter.is_full());
  stats.handled += 25;
  EXPECT_FALSE(meter.is_full());
  deliver(10'000, 0);
  EXPECT_TRUE(meter.is_full()) << "empty messages also take memory";
  probe_table::instance().remove(&stats);
  EXPECT_FALSE(meter.is_full());
}

} // namespace
} // namespace troupe::actors::link
