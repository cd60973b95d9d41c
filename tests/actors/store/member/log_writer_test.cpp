#include "actors/framework/base/send.hpp"
#include "actors/store/interface/sync_board.hpp"
#include "tests/actors/store/member/fixture.hpp"

namespace troupe::actors::store {
namespace {

namespace raft = storage::raft;

struct listener_state {
  static inline const char* name = "listener";
};

/// The writer alone, with a listener in place of the shard.
class log_writer_test : public ::testing::Test {
protected:
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  };
  log_writer_test() {
    files = *open_shard({});
    listener = system.spawn([this](stateful<listener_state, log_listener_actor::base>*) {
      return log_listener_actor::behavior_type{[this](written_atom, const write_done& d) { written.push_back(d); },
                                               [this](trimmed_atom, const trim_done& d) { trimmed.push_back(d); }};
    });
    writer = system.spawn(log_writer, files, files->take_over(), listener);
  }
  ~log_writer_test() override {
    caf::anon_send_exit(writer, caf::exit_reason::kill);
    caf::anon_send_exit(listener, caf::exit_reason::kill);
    settle();
  }
  void settle() {
    while (scheduler.try_run_once()) {}
  }
  static storage::log::record entry(std::uint64_t index) {
    storage::log::record r;
    r.entries = {{{1}, {index}, raft::entry_kind::command, std::make_shared<const std::string>("data")}};
    r.must_sync = true;
    return r;
  }

  config cfg;
  caf::actor_system system{cfg};
  caf::scheduler::test_coordinator& scheduler = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  std::shared_ptr<shard_files> files;
  log_listener_actor listener;
  log_writer_actor writer;
  std::vector<write_done> written;
  std::vector<trim_done> trimmed;
};

TEST_F(log_writer_test, a_job_is_durable_when_it_is_reported) {
  actors::notify(writer, write_atom::value, write_job{{entry(1), entry(2)}, {5}});
  settle();
  ASSERT_EQ(written.size(), 1U);
  EXPECT_EQ(written[0].upto.value, 5U);
  EXPECT_EQ(written[0].error, "");
  EXPECT_EQ(files->log->last_index().value, 2U);
}

/// A disk whose syncs take their time.
struct slow_log final : storage::log::raft_log {
  slow_log(std::unique_ptr<raft_log> log, std::function<void()> waits)
      : log_(std::move(log)), waits_(std::move(waits)) {}
  storage::engine::result<void> write(std::span<const storage::log::record> records) override {
    waits_();
    return log_->write(records);
  }
  storage::engine::result<void> compact(const raft::snapshot_meta& upto, raft::log_index from) override {
    return log_->compact(upto, from);
  }
  raft::hard_state hard() const override { return log_->hard(); }
  bool fresh() const override { return log_->fresh(); }
  raft::log_index first_index() const override { return log_->first_index(); }
  raft::log_index last_index() const override { return log_->last_index(); }
  tl::expected<raft::term_number, raft::log_errc> term(raft::log_index i) const override { return log_->term(i); }
  tl::expected<raft::entries, raft::log_errc> read(raft::log_index low, raft::log_index high,
                                                   std::size_t bytes) const override {
    return log_->read(low, high, bytes);
  }
  raft::snapshot_meta snapshot() const override { return log_->snapshot(); }

private:
  std::unique_ptr<raft_log> log_;
  std::function<void()> waits_;
};

TEST_F(log_writer_test, syncs_are_counted_with_their_time_and_what_they_made_durable) {
  files->syncs = std::make_shared<sync_board>();
  files->shard = 3;
  files->log = std::make_unique<slow_log>(std::move(files->log), [this] { scheduler.clock().advance_time(7ms); });
  actors::notify(writer, write_atom::value, write_job{{entry(1), entry(2)}, {2}});
  auto without = entry(3);
  without.must_sync = false;
  actors::notify(writer, write_atom::value, write_job{{without}, {3}});
  settle();
  ASSERT_EQ(written.size(), 2U);
  auto all = files->syncs->all();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(all[0].first, 3U);
  EXPECT_EQ(all[0].second.syncs, 1U) << "the second one waited for no disk";
  EXPECT_EQ(all[0].second.worst_ns, 7'000'000U);
  EXPECT_EQ(all[0].second.entries, 2U);
  EXPECT_EQ(all[0].second.bytes, 8U);
}

TEST_F(log_writer_test, a_writer_that_was_replaced_writes_nothing_more) {
  auto successor = files->take_over();
  actors::notify(writer, write_atom::value, write_job{{entry(1)}, {1}});
  settle();
  EXPECT_TRUE(written.empty());
  EXPECT_EQ(files->log->last_index().value, 0U);
  EXPECT_TRUE(files->write_as(successor, [] {}));
}

TEST_F(log_writer_test, trimming_moves_the_start_of_the_log) {
  actors::notify(writer, write_atom::value, write_job{{entry(1), entry(2), entry(3)}, {1}});
  actors::notify(writer, trim_atom::value, trim_job{{{2}, {1}, {}}, {3}});
  settle();
  ASSERT_EQ(trimmed.size(), 1U);
  EXPECT_EQ(trimmed[0].error, "");
  EXPECT_EQ(files->log->first_index().value, 3U);
}

} // namespace
} // namespace troupe::actors::store
