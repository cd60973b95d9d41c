#include "net/nftables/listing.hpp"
#include "net/nftables/table_watch.hpp"
#include "net/process/fd.hpp"
#include "tests/support/nftables.hpp"
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/resource.h>
#include <sys/select.h>

namespace troupe::net::nftables {
namespace {

using namespace tests;

const table_id scratch{table_family::ip, "t"};
transaction one_command(action change) { return {{{scratch, std::move(change)}}}; }

TEST(client_test, a_rejected_command_is_named_and_undoes_its_transaction) {
  in_scratch_network([] {
    const auto done = commit(one_command(add_table{}) + one_command(add_rule{"missing", {verdict::drop()}}));
    ASSERT_FALSE(done);
    EXPECT_THAT(done.error().message(), testing::HasSubstr("\"add rule ip t missing drop\": No such file"));
    EXPECT_EQ(listed_ruleset(), "");
  });
}

TEST(client_test, the_first_of_very_many_errors_is_reported) {
  in_scratch_network([] {
    auto all = one_command(add_table{});
    for (int i = 0; i < 5000; ++i)
      all += one_command(delete_chain{"c" + std::to_string(i)});
    const auto done = commit(all);
    ASSERT_FALSE(done);
    EXPECT_THAT(done.error().message(), testing::HasSubstr("\"delete chain ip t c0\""));
  });
}

TEST(client_test, works_when_all_descriptors_below_the_select_limit_are_in_use) {
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  limit.rlim_cur = limit.rlim_max;
  if (limit.rlim_max < rlim_t{2} * FD_SETSIZE || ::setrlimit(RLIMIT_NOFILE, &limit) != 0)
    GTEST_SKIP() << "needs 2048 files";
  in_scratch_network([] {
    std::vector<process::fd> open_files;
    while (open_files.size() < FD_SETSIZE)
      open_files.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    expect_commit(one_command(add_table{}));
    EXPECT_EQ(list_tables(), std::vector{scratch});
  });
}

TEST(client_test, the_generation_changes_with_the_rules_and_only_then) {
  in_scratch_network([] {
    expect_commit(one_command(add_table{}));
    const auto one = generation();
    EXPECT_NE(one, 0U);
    listed_ruleset();
    EXPECT_EQ(generation(), one);
    run_nft("flush ruleset\n");
    EXPECT_NE(generation(), one);

    const auto flushed = generation();
    ASSERT_TRUE(commit_update(one_command(add_table{})));
    ASSERT_TRUE(commit_update(one_command(add_chain{"a"})));
    EXPECT_EQ(generation(), flushed);
    run_nft("add table ip foreign\n");
    ASSERT_TRUE(commit_update(one_command(add_chain{"b"})));
    EXPECT_NE(generation(), flushed);
  });
}

TEST(client_test, a_large_set_is_written_at_once_and_read_up_to_a_limit) {
  in_scratch_network([] {
    const add_set set{"s", {field::ip_saddr}};
    add_elements members{set.name, {}};
    for (std::uint32_t i = 0; i < 50'000; ++i)
      members.elements.push_back({{value::of(0x0a000000 + i)}});
    expect_commit(one_command(add_table{}) + one_command(set) + one_command(members));
    const auto part = read_set(scratch, set.name, 100).value();
    EXPECT_TRUE(part.is_truncated);
    EXPECT_LT(part.elements.size(), 5000U);
  });
}

TEST(client_test, a_watch_notices_a_saved_ruleset_however_it_is_loaded) {
  for (const std::string before_loading : {"flush ruleset\n", "flush table ip t\n", ""})
    in_scratch_network([&] {
      expect_commit(one_command(add_table{}) + one_command(add_chain{"c"}) + one_command(add_rule{"c", {counter{}}}));
      table_watch watch(scratch, "c");
      watch.remember();
      const auto saved = listed_ruleset();
      expect_commit(one_command(add_chain{"other"}) + one_command(add_rule{"other", {counter{}}}));
      EXPECT_EQ(watch.is_unchanged(), true);
      run_nft(before_loading + saved);
      EXPECT_EQ(watch.is_unchanged(), false) << before_loading;
    });
}

TEST(client_test, what_does_not_exist_is_empty) {
  in_scratch_network([] {
    EXPECT_EQ(count_rules(scratch), 0U);
    EXPECT_EQ(list_elements(scratch, {"s", {field::ip_saddr}}), std::vector<element>{});
  });
}

} // namespace
} // namespace troupe::net::nftables
