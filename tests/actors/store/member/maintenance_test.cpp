#include "tests/actors/store/member/fixture.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <filesystem>
#include <random>
#include <thread>

namespace troupe::actors::store {
namespace {

class maintenance_test : public test::store_test {};

TEST_F(maintenance_test, a_lease_that_nobody_keeps_alive_takes_its_keys_along) {
  ASSERT_TRUE(call(mvcc::lease_grant_request{7, 5}).has_value());
  put("a", "1", 7);
  put("b", "1");
  pass(4s);
  EXPECT_EQ(list(""), "a=1 b=1");
  ASSERT_TRUE(call(lease_keepalive{7}).has_value());
  pass(4s);
  EXPECT_EQ(list(""), "a=1 b=1");
  pass(2s);
  EXPECT_EQ(list(""), "b=1");
  EXPECT_EQ(status().leases, 0U);
}

TEST_F(maintenance_test, a_new_leader_gives_every_lease_its_whole_time_again) {
  ASSERT_TRUE(call(mvcc::lease_grant_request{7, 5}).has_value());
  put("a", "1", 7);
  pass(4s);
  auto kept = files; // The same memory, as if it were the disk.
  stop();
  shard = system.spawn(store, store_dependencies{environment_, kept, {}}, settings);
  settle();
  pass(4s);
  EXPECT_EQ(list("a"), "a=1");
  pass(2s);
  EXPECT_EQ(list("a"), "");
}

TEST_F(maintenance_test, history_is_kept_for_its_window_and_then_forgotten) {
  for (int i = 0; i < 5; ++i) put("a", std::to_string(i)); // Revisions 2 to 6.
  pass(290s);
  put("a", "late");
  EXPECT_EQ(list("a", 2), "a=0");
  pass(40s);
  EXPECT_EQ(status().compact_revision, 6);
  EXPECT_EQ(list("a", 6), "a=4");
  EXPECT_NE(list("a", 5).find("compacted"), std::string::npos);
}

TEST_F(maintenance_test, history_has_a_bound_in_revisions) {
  stop();
  settings.history_revisions_max = 100;
  start();
  for (int i = 0; i < 300; ++i) put("a", "x");
  pass(15s);
  EXPECT_EQ(status().compact_revision, 201);
}

TEST_F(maintenance_test, history_has_a_bound_in_bytes_that_follows_the_free_disk_space) {
  const std::string mebibyte(1 << 20, 'x');
  for (int i = 0; i < 40; ++i)
    put("a", mebibyte);
  pass(1s);
  EXPECT_LE(status().compact_revision, 1);
  files->free_disk_bytes = [] { return std::uint64_t{320} << 20; };
  pass(1s);
  EXPECT_EQ(status().compact_revision, 31); // Half of the 20 MiB remains.
  const auto before = status().last_index;
  pass(5s);
  EXPECT_EQ(status().last_index, before);
}

TEST_F(maintenance_test, an_idle_store_writes_nothing) {
  put("a", "x");
  pass(700s);
  auto before = status().last_index;
  pass(700s);
  EXPECT_EQ(status().last_index, before);
}

TEST_F(maintenance_test, the_memory_of_a_burst_goes_to_the_disk_though_small_writes_go_on) {
  namespace fs = std::filesystem;
  std::string name = (fs::temp_directory_path() / "troupe-burst-XXXXXX").string();
  stop();
  settings.path = ::mkdtemp(name.data());
  start();
  std::mt19937 random;
  std::string value(100'000, ' ');
  for (int i = 0; i < 10; ++i) {
    for (auto& c : value) c = static_cast<char>(random());
    put("burst" + std::to_string(i), value);
  }
  auto in_tables = [&] {
    std::uintmax_t bytes = 0;
    std::error_code deleted; // A compaction can delete a file at any time.
    for (auto& f : fs::directory_iterator(settings.path + "/state"))
      if (const auto size = f.file_size(deleted); !deleted && f.path().extension() == ".sst") bytes += size;
    return bytes;
  };
  for (int i = 0; i < 30; ++i) {
    put("lease", "renewed");
    pass(5s);
  }
  // The flush has threads and a time of its own.
  auto limit = std::chrono::steady_clock::now() + 20s;
  while (in_tables() < 1'000'000 && std::chrono::steady_clock::now() < limit) std::this_thread::yield();
  EXPECT_GE(in_tables(), 1'000'000U);
  stop();
  files = nullptr;
  fs::remove_all(name);
}

TEST_F(maintenance_test, the_log_is_cut_behind_the_durable_state_and_the_store_goes_on_from_there) {
  stop();
  settings.trim_entries = 50;
  start();
  for (int i = 0; i < 200; ++i) put("k" + std::to_string(i % 10), std::to_string(i));
  pass(1s);
  EXPECT_GT(files->log->first_index().value, 100U);
  auto before = list("");
  auto kept = files;
  stop();
  shard = system.spawn(store, store_dependencies{environment_, kept, {}}, settings);
  settle();
  EXPECT_EQ(list(""), before);
  EXPECT_EQ(put("new", "1"), 202);
}

TEST_F(maintenance_test, a_snapshot_that_is_asked_for_does_not_wait_until_it_is_worth_it) {
  for (int i = 0; i < 5; ++i) put("a", std::to_string(i));
  pass(1s);
  auto before = status();
  EXPECT_EQ(before.snapshot_index, 0U);
  caf::scoped_actor self(system);
  auto pending = self->request(shard, 30s, call_atom::value, share(command_request(snapshot_request{})));
  settle();
  EXPECT_EQ(status().snapshot_index, 0U) << "it is looked for once a tick";
  pass(100ms);
  bool answered = false;
  pending.receive([&](const shared<command_response>&) { answered = true; },
                  [](caf::error& e) { ADD_FAILURE() << text_of(e); });
  EXPECT_TRUE(answered);
  EXPECT_GE(status().snapshot_index, before.applied_index);
  EXPECT_GT(files->log->first_index().value, 1U);
  EXPECT_TRUE(call(snapshot_request{}).has_value()) << "there is one already";
  EXPECT_EQ(put("a", "x"), 7);
}

TEST_F(maintenance_test, a_member_whose_directory_is_deleted_rejects_writes_and_does_not_flush) {
  const storage::engine::test::scratch directory;
  stop();
  settings = sized_for(settings, 256 << 20);
  settings.path = directory.file("store");
  start();
  put("a", "kept");
  put("large", std::string(1 << 20, 'x'));
  std::filesystem::remove_all(settings.path);
  pass(130s);
  EXPECT_FALSE(call(snapshot_request{}));
  EXPECT_EQ(files->state->database().automatic_flushes(), 0U);
  const auto rejected = write({.success = {mvcc::put_request{.key = "a", .value = mvcc::make_bytes("lost")}}});
  ASSERT_FALSE(rejected);
  EXPECT_NE(text_of(rejected.error()).find("its directory is missing"), std::string::npos);
  EXPECT_EQ(list("a"), "a=kept");
  stop();
  files = nullptr;
}

} // namespace
} // namespace troupe::actors::store
