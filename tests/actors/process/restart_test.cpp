#include "actors/process/restart.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {

TEST(restart_arguments, the_same_start_is_repeated_without_its_waiting_starter) {
  using namespace std::string_literals;
  using words = std::vector<std::string>;
  EXPECT_EQ(arguments_to_start_again("troupe\0up\0--data-dir\0/d\0--ready-fd\0005\0"s),
            (words{"troupe", "up", "--data-dir", "/d"}));
  EXPECT_EQ(arguments_to_start_again("troupe\0node\0--join\0xxx\0--ready-fd\0005\0--runtime\0hollow\0"s),
            (words{"troupe", "node", "--runtime", "hollow"}));
}

} // namespace troupe::actors::cluster
