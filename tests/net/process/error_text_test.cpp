#include "net/process/process.hpp"
#include <gtest/gtest.h>

namespace troupe::net::process {
namespace {

TEST(error_text, names_the_cause_even_without_output) {
  EXPECT_EQ(error_of({.code = 0, .err = "a warning"}), "");
  EXPECT_EQ(error_of({.code = 137, .timed_out = true}), "timed out");
  EXPECT_EQ(error_of({.code = 2}), "exit status 2");
  EXPECT_EQ(error_of({.code = 1, .err = "no such file\n"}), "exit status 1: no such file");
}

} // namespace
} // namespace troupe::net::process
