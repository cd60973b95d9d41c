#include "policies/runtime/interface/handler.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(handler, a_class_chooses_among_runtimes_and_no_other_programs) {
  EXPECT_EQ(program_of_handler(""), "runc");
  EXPECT_EQ(program_of_handler("crun"), "crun");
  EXPECT_EQ(program_of_handler("gvisor"), "runsc");
  for (auto* none : {"reboot", "sh", "run", "CRUN", "crun/../sh"})
    EXPECT_EQ(program_of_handler(none), "") << none;
}

} // namespace
} // namespace troupe::policies::oci
