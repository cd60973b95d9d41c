#include "actors/store/member/shard_files.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/engine/engine.hpp"
#include "storage/log/journal.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>

namespace troupe::actors::store {
namespace {

namespace fs = std::filesystem;
namespace raft = storage::raft;

/// Its sync fails, and what was written is there all the same.
class ailing_log final : public storage::log::raft_log {
public:
  explicit ailing_log(std::unique_ptr<raft_log> below) : below_(std::move(below)) {}
  storage::engine::result<void> write(std::span<const storage::log::record> records) override {
    if (throws) throw std::bad_alloc();
    if (auto ok = below_->write(records); !ok) return ok;
    return storage::engine::failure(storage::engine::error{storage::engine::errc::io, "sync"});
  }
  storage::engine::result<void> compact(const raft::snapshot_meta&, raft::log_index) override {
    return storage::engine::failure(storage::engine::error{storage::engine::errc::closed, {}});
  }
  raft::hard_state hard() const override { return below_->hard(); }
  bool fresh() const override { return below_->fresh(); }
  raft::log_index first_index() const override { return below_->first_index(); }
  raft::log_index last_index() const override { return below_->last_index(); }
  tl::expected<raft::term_number, raft::log_errc> term(raft::log_index i) const override { return below_->term(i); }
  tl::expected<raft::entries, raft::log_errc> read(raft::log_index low, raft::log_index high,
                                                   std::size_t bytes) const override {
    return below_->read(low, high, bytes);
  }
  raft::snapshot_meta snapshot() const override { return below_->snapshot(); }

  bool throws = false;

private:
  std::unique_ptr<raft_log> below_;
};

class shard_files_test : public ::testing::Test {
protected:
  shard_files_test() {
    std::string name = (fs::temp_directory_path() / "troupe-shard-XXXXXX").string();
    config.path = ::mkdtemp(name.data());
  }
  ~shard_files_test() override { fs::remove_all(config.path); }
  storage::engine::errc refused() {
    auto files = open_shard(config);
    EXPECT_FALSE(files.has_value());
    return files ? storage::engine::errc{} : files.error().code;
  }
  void append(shard_files& files, std::uint64_t from, std::uint64_t upto) {
    storage::log::record r;
    for (; from <= upto; ++from) r.entries.push_back({{1}, {from}, storage::raft::entry_kind::noop, nullptr});
    r.must_sync = true;
    ASSERT_TRUE(files.log->write({&r, 1}).has_value());
  }

  store_config config;
};

TEST_F(shard_files_test, a_new_directory_founds_a_group_of_one) {
  {
    auto files = open_shard(config);
    ASSERT_TRUE(files.has_value()) << files.error().text();
    EXPECT_EQ((*files)->log->snapshot().members.voters.at(0).value, config.self);
    EXPECT_EQ(refused(), storage::engine::errc::locked);
  }
  EXPECT_TRUE(open_shard(config).has_value());
}

TEST_F(shard_files_test, a_log_that_ends_before_the_state_has_lost_entries) {
  {
    auto files = *open_shard(config);
    append(*files, 1, 3);
    files->state->skip(5, 1);
    ASSERT_TRUE(files->state->commit().has_value());
  }
  EXPECT_EQ(refused(), storage::engine::errc::damaged);
}

TEST_F(shard_files_test, a_log_that_starts_behind_the_state_lacks_entries) {
  {
    auto files = *open_shard(config);
    append(*files, 1, 10);
    ASSERT_TRUE(files->log->compact({{8}, {1}, {{{1}}, {}, {}, {}, false}}, {9}).has_value());
  }
  EXPECT_EQ(refused(), storage::engine::errc::damaged);
}

/// The log began behind the first state while the second was received: no restart found a state that fits.
TEST_F(shard_files_test, after_a_failed_sync_a_received_state_waits_for_the_restart) {
  {
    auto files = *open_shard(config);
    auto received = files->make_incoming(config);
    ASSERT_TRUE(received.has_value()) << received.error().text();
    {
      auto state = *storage::mvcc::state::open(std::move(*received));
      state->skip(250, 1);
      ASSERT_TRUE(state->commit().has_value());
    }
    ASSERT_TRUE(files->complete_incoming(config, 250).has_value());
    files->log = std::make_unique<ailing_log>(std::move(files->log));
    storage::log::record r;
    r.snapshot = raft::snapshot_meta{{250}, {1}, {{{1}}, {}, {}, {}, false}};
    r.must_sync = true;
    ASSERT_FALSE(files->write_log({&r, 1}, [] { return std::chrono::nanoseconds{}; }).has_value());
    EXPECT_FALSE(files->make_incoming(config).has_value());
  }
  auto files = open_shard(config);
  ASSERT_TRUE(files.has_value()) << files.error().text();
  EXPECT_EQ((*files)->state->applied_index(), 250U);
}

TEST_F(shard_files_test, an_exception_during_a_write_counts_as_a_failed_write) {
  auto files = *open_shard(config);
  auto log = std::make_unique<ailing_log>(std::move(files->log));
  log->throws = true;
  files->log = std::move(log);
  EXPECT_FALSE(files->write_log({}, [] { return std::chrono::nanoseconds{}; }).has_value());
  EXPECT_TRUE(files->log_failed());
  EXPECT_NE(files->log_error().find("bad_alloc"), std::string::npos) << files->log_error();
}

TEST_F(shard_files_test, half_of_a_directory_is_refused) {
  {
    auto files = *open_shard(config);
    append(*files, 1, 3);
    files->state->skip(3, 1);
    ASSERT_TRUE(files->state->commit().has_value());
  }
  auto half = config.path + "-half";
  for (auto* part : {"journal", "state"}) {
    fs::remove_all(half);
    fs::copy(config.path, half, fs::copy_options::recursive);
    fs::remove_all(half + "/" + part);
    auto c = config;
    c.path = half;
    auto files = open_shard(c);
    // Without its state the log would be applied again from the start, if it were whole: here it is.
    EXPECT_EQ(files.has_value(), std::string(part) == "state");
  }
  fs::remove_all(half);
}

/// As programs up to 0.1 left it. What a crash has left of the way to the new layout is done again.
TEST_F(shard_files_test, a_log_of_the_first_layout_is_taken_over) {
  {
    auto files = *open_shard(config);
    append(*files, 1, 300);
    files->state->skip(120, 1);
    ASSERT_TRUE(files->state->commit().has_value());
    ASSERT_TRUE(files->log->compact({{100}, {1}, {{{1}}, {}, {}, {}, false}}, {51}).has_value());
    auto old = *storage::log::open(
      *storage::engine::open_rocksdb({.path = config.path + "/log", .families = storage::log::families()}));
    ASSERT_TRUE(storage::log::copy(*files->log, *old).has_value());
  }
  std::string line = "troupe-store 1\n";
  std::ofstream(config.path + "/FORMAT") << line << fmt::format("{:08x}\n", storage::engine::crc32c(line));
  fs::remove_all(config.path + "/journal");
  ASSERT_TRUE(storage::log::open_journal(config.path + "/journal", [] { return 1U; }).has_value());
  for (int start = 0; start < 2; ++start) {
    auto files = open_shard(config);
    ASSERT_TRUE(files.has_value()) << files.error().text();
    EXPECT_EQ((*files)->log->first_index().value, 51U);
    EXPECT_EQ((*files)->log->last_index().value, 300U);
    EXPECT_EQ((*files)->log->snapshot().index.value, 100U);
    EXPECT_EQ((*files)->state->applied_index(), 120U);
    EXPECT_FALSE(fs::exists(config.path + "/log"));
    EXPECT_EQ((*files)->directory->format(), 2);
  }
}

TEST_F(shard_files_test, a_forgetful_one_begins_where_it_is_told_and_keeps_nothing) {
  config.forgetful = true;
  config.begin_revision = 500;
  config.closed_prefixes = {"/registry/pods/"};
  for (int start = 0; start < 2; ++start) {
    auto files = open_shard(config);
    ASSERT_TRUE(files.has_value()) << files.error().text();
    auto& state = *(*files)->state;
    EXPECT_EQ(state.current(), 500);
    EXPECT_EQ(state.compacted(), 500) << "whoever knows an older revision has to list again";
    EXPECT_TRUE(state.fences().contains("/registry/pods/"));
    auto& log = *(*files)->log;
    EXPECT_EQ(log.snapshot().index.value, state.applied_index()) << "members that join get the state";
    EXPECT_GT(log.first_index().value, 1U);
    append(**files, log.last_index().value + 1, log.last_index().value + 3);
  }
  config.join = true;
  auto files = open_shard(config);
  ASSERT_TRUE(files.has_value()) << files.error().text();
  EXPECT_EQ((*files)->state->current(), 1) << "it gets all from a leader";
  EXPECT_TRUE((*files)->log->snapshot().members.voters.empty());
}

TEST_F(shard_files_test, other_files_are_refused) {
  fs::create_directory(config.path + "/photos");
  EXPECT_EQ(refused(), storage::engine::errc::foreign);
}

} // namespace
} // namespace troupe::actors::store
