#include "storage/log/journal.hpp"
#include "tests/tools/store/scratch.hpp"
#include <filesystem>
#include <gmock/gmock.h>

namespace troupe::storage::log {
namespace {

struct watermark_test : testing::Test {
  [[nodiscard]] auto reopen() const {
    return open_journal(data / "journal", [] { return 7U; }, 4096, data / "SYNCED");
  }
  void write_entries(int count, bool sync = true) const {
    const auto opened = reopen().value();
    for (int i = 0; i < count; ++i) {
      record next{.hard = {}, .snapshot = {}, .entries = {}, .must_sync = sync};
      next.entries.push_back(
          {{1}, opened->last_index() + 1, raft::entry_kind::command, std::make_shared<const std::string>(500, 'x')});
      ASSERT_TRUE(opened->write({&next, 1}));
    }
  }
  void expect_rejected(const char* cause) const {
    const auto opened = reopen();
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().text(), testing::HasSubstr(cause));
  }

  tools::store::test::scratch data;
  std::string first_file = data / "journal/00000001.journal";
};

TEST_F(watermark_test, a_truncated_or_zeroed_end_is_rejected_until_the_loss_is_accepted) {
  write_entries(5);
  for (const auto size : {1000U, 4096U}) {
    std::filesystem::resize_file(first_file, size);
    expect_rejected("acknowledged writes are lost");
  }
  std::filesystem::remove(data / "SYNCED");
  EXPECT_EQ(reopen().value()->last_index().value, 1U);
}

TEST_F(watermark_test, the_loss_of_the_newest_file_is_rejected) {
  write_entries(10);
  ASSERT_TRUE(std::filesystem::remove(data / "journal/00000002.journal"));
  expect_rejected("acknowledged writes are lost");
}

TEST_F(watermark_test, writes_that_were_never_synced_may_be_lost) {
  write_entries(1);
  write_entries(4, false);
  std::filesystem::resize_file(first_file, 1000);
  EXPECT_EQ(reopen().value()->last_index().value, 1U);
}

TEST_F(watermark_test, an_old_watermark_is_valid_but_a_damaged_one_is_not) {
  write_entries(1);
  std::filesystem::copy(data / "SYNCED", data / "old");
  write_entries(10);
  std::filesystem::rename(data / "old", data / "SYNCED");
  EXPECT_TRUE(reopen());
  std::filesystem::resize_file(data / "SYNCED", 20);
  expect_rejected("watermark is damaged");
}

} // namespace
} // namespace troupe::storage::log
