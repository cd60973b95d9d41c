#include "net/nftables/client.hpp"
#include "net/process/fd.hpp"
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <thread>

namespace troupe::net::nftables {
namespace {

TEST(client_test, a_command_that_is_none_is_an_error_with_its_place) {
  client c;
  auto done = c.run("add nonsense\n");
  ASSERT_FALSE(done);
  EXPECT_NE(done.error().message().find("nonsense"), std::string::npos) << done.error();
  auto again = c.run("add more nonsense\n");
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().message().find("add nonsense"), std::string::npos) << "errors do not pile up";
}

TEST(client_test, works_when_all_descriptors_below_the_select_limit_are_in_use) {
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  limit.rlim_cur = limit.rlim_max;
  if (limit.rlim_max < 2 * FD_SETSIZE || ::setrlimit(RLIMIT_NOFILE, &limit) != 0) GTEST_SKIP() << "needs 2048 files";
  std::thread([] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: creates a network namespace";
    std::vector<process::fd> open_files;
    while (open_files.size() < FD_SETSIZE)
      open_files.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    client c;
    auto done = c.run("add table ip busy");
    ASSERT_TRUE(done) << done.error();
    EXPECT_NE(c.list_rules().value_or("").find("table ip busy { # handle"), std::string::npos);
  }).join();
}

} // namespace
} // namespace troupe::net::nftables
