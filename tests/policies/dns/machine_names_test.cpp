#include "policies/dns/machine_names.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

TEST(machine_names_test, only_the_first_usable_address_of_a_machine_name_is_served) {
  const auto names = machine_names_in("127.0.0.1 host.local.internal\n\n"
                                      "10.77.0.1\tnas  Host.Docker.Internal # host.old.internal\n"
                                      "192.0.2.1 host.docker.internal\n");
  ASSERT_EQ(names.size(), 1U);
  ASSERT_EQ(names.at("host.docker.internal").size(), 1U);
  EXPECT_EQ(parse_any_ip("10.77.0.1"), names.at("host.docker.internal").front());
}

} // namespace
} // namespace troupe::policies::services
