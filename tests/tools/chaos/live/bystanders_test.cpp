#include "net/process/process.hpp"
#include "tools/chaos/live/layout.hpp"
#include <gtest/gtest.h>

namespace troupe::tools::chaos::live {
namespace {

/// What the check reports after `damage` on a throwaway host.
std::string bystander_report_after(const std::string& damage) {
  const std::string directory = "/run/bystander";
  const auto done = net::process::run(
      {.argv = {"unshare", "--net", "--pid", "--fork", "--mount-proc", "sh", "-ec",
                R"(mount -t tmpfs tmpfs /run; ip link set lo up; sh -c "$1" sh "$4"; eval "$2"; sh -c "$3" sh "$4")",
                "sh", create_bystanders_command(directory)[2], damage, check_bystanders_command(directory)[2],
                directory}});
  EXPECT_TRUE(done.ok()) << done.err;
  return done.out;
}

TEST(bystanders, the_check_names_each_one_that_was_harmed) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root: creates namespaces";
  EXPECT_EQ(bystander_report_after("true"), "");
  EXPECT_EQ(bystander_report_after("chmod 777 /run/bystander/file; nft delete table inet bystander"),
            "file, nftables table");
  EXPECT_EQ(bystander_report_after(R"(pid=$(cat /run/bystander.pid); kill -KILL $pid
                                      while grep -qs '^State:.[RSD]' /proc/$pid/status; do :; done
                                      umount /run/bystander/mount; ip route del 198.51.100.0/24)"),
            "process, mount, route");
}

} // namespace
} // namespace troupe::tools::chaos::live
