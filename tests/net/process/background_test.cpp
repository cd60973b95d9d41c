#include "net/process/background.hpp"
#include <gtest/gtest.h>
#include <poll.h>

namespace troupe::net::process {
namespace {

outcome end_of(background& program) {
  for (int i = 0; i < 2000; ++i) {
    if (auto done = program.look()) return *done;
    ::poll(nullptr, 0, 5); // Nothing tells of it: its owner looks.
  }
  ADD_FAILURE() << "it does not end";
  return {};
}

TEST(background, gives_both_streams_and_the_exit_code) {
  auto program = background::start({"sh", "-c", "echo out; echo err >&2; exit 3"});
  ASSERT_TRUE(program);
  auto done = end_of(*program);
  EXPECT_EQ(done.code, 3);
  EXPECT_EQ(done.out, "out\nerr\n");
}

TEST(background, dies_with_what_it_has_started) {
  auto program = background::start({"sh", "-c", "sleep 1000 & echo $!; wait"});
  ASSERT_TRUE(program);
  EXPECT_FALSE(program->look());
  program->kill();
  EXPECT_EQ(end_of(*program).code, 137);
}

TEST(background, says_what_is_not_there) {
  auto program = background::start({"no-such-program"});
  ASSERT_FALSE(program);
  EXPECT_EQ(program.error().message(), "exec: \"no-such-program\": executable file not found in $PATH");
}

} // namespace
} // namespace troupe::net::process
