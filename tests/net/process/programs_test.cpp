#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include <gmock/gmock.h>

namespace troupe::net::process {
namespace {

TEST(programs, a_bundle_comes_first_except_for_what_must_match_the_host) {
  const program_sources sources{"/opt/t"};
  EXPECT_EQ(sources.programs("/sbin:/bin"), "/opt/t/programs:/sbin:/bin:/opt/t/fallback");
  EXPECT_EQ(sources.cni_plugins("/usr/lib/cni"), "/opt/t/cni:/usr/lib/cni");
}

TEST(programs, a_node_that_prefers_the_host_still_has_the_bundle) {
  const program_sources sources{"/opt/t", true};
  EXPECT_EQ(sources.programs("/sbin:/bin"), "/sbin:/bin:/opt/t/programs:/opt/t/fallback");
  EXPECT_EQ(sources.cni_plugins("/usr/lib/cni"), "/usr/lib/cni:/opt/t/cni");
}

TEST(programs, the_working_directory_never_supplies_a_program) {
  EXPECT_EQ(program_sources{}.programs(":.:/bin::bin:/sbin:/bin"), "/bin:/sbin");
  EXPECT_EQ(find_in(":../../../../../../../../../../bin", "sh"), "");
  EXPECT_EQ(find_in("/nowhere:/bin", "sh"), "/bin/sh");
}

TEST(programs, a_directory_is_not_a_program) {
  EXPECT_EQ(find_in("/usr", "bin"), "");
  EXPECT_EQ(find_program("/usr/bin"), "");
}

TEST(programs, a_plain_binary_has_no_bundle) {
  EXPECT_EQ(bundled("cni"), "");
  EXPECT_FALSE(is_bundled("/bin/sh"));
  EXPECT_THAT(search_path("/first"), testing::StartsWith("/first:/usr/local/sbin:"));
}

} // namespace
} // namespace troupe::net::process
