#include "net/nftables/purge.hpp"
#include "net/nftables/ruleset.hpp"
#include "tests/support/nftables.hpp"

namespace troupe::net::nftables {
namespace {

TEST(purge_test, takes_the_table_and_only_it) {
  tests::in_scratch_network([] {
    tests::expect_commit(fresh_table({table_name("a-b"), "10.96.0.0/16", "10.244.0.0/16"}) +
                         fresh_table({table_name("other"), "10.97.0.0/16", "10.245.0.0/16"}));
    EXPECT_TRUE(purge("a-b"));
    EXPECT_EQ(tests::run_nft("list tables\n"), "table ip troupe_other\n");
    EXPECT_TRUE(purge("a-b")) << "twice is fine";
  });
}

} // namespace
} // namespace troupe::net::nftables
