#include "policies/runtime/interface/listeners.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {

TEST(listeners, are_the_sockets_in_the_listening_state) {
  EXPECT_THAT(parse_listeners(R"(  sl  local_address rem_address   st tx_queue rx_queue
   0: 0100007F:1F90 00000000:0000 0A 0:0 0:0 0 0 0 7
   1: 0500F40A:1F90 0600F40A:D431 01 0:0 0:0 0 0 0 7
   2: 7F:0050 00000000:0000 0A 0:0 0:0 0 0 0 7
   0: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 7
   1: 0000000000000000FFFF00000100007F:0051 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 7
)"),
              testing::ElementsAre("127.0.0.1:8080", "127.0.0.1:81", "[::]:80"));
}

} // namespace troupe::policies::metrics
