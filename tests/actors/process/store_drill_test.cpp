#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/store_drill.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include "storage/backup/writer.hpp"
#include "tests/tools/store/scratch.hpp"
#include <future>
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

struct store_drill_test : testing::Test {
  store_drill_test() {
    const auto keys = new_authority(std::chrono::system_clock::now());
    identity = {{"the-cluster", "10.200.0.0/16", "10.97.0.0/16", "10.97.0.10", "cluster.local"},
                "0.1.0",
                keys.authority,
                keys.authority_key,
                net::certificates::key::make_ec().value().private_pem()};
    const auto cipher = cipher_of(keys);
    sealed = cipher->seal(cipher->new_key_id(1), secret, R"({"data":{"key":"YWJj"}})");
  }
  void TearDown() override { EXPECT_TRUE(std::filesystem::is_empty(dir.path)); }

  /// Returns a backup with this key in shard 0, and 2,000 keys in shard 2.
  std::string backup_with(const std::string& key, const std::string& value) const {
    storage::backup::writer out({1, policies::joining::encode(identity)});
    out.add(storage::backup::shard{0, 5});
    out.add(storage::mvcc::key_value{key, 2, 2, 1, 0, storage::mvcc::make_bytes(value)});
    out.add(storage::backup::shard{2, 5});
    const auto filler = storage::mvcc::make_bytes(std::string(2000, 'x'));
    for (int i = 1000; i < 3000; ++i)
      out.add(storage::mvcc::key_value{"/registry/pods/a/" + std::to_string(i), 2, 2, 1, 0, filler});
    out.end();
    return out.take();
  }
  drilled_store drill(std::string_view bytes, std::uintmax_t free_bytes_min = 0) const {
    const auto source = [&](char* to, std::size_t max) -> error_or<std::size_t> {
      const auto count = bytes.copy(to, max);
      bytes.remove_prefix(count);
      return count;
    };
    return drill_store(source, dir.path, free_bytes_min);
  }
  /// Returns the message of a failure that does not blame the backup.
  std::string host_error(std::uintmax_t free_bytes_min) const try {
    drill(backup_with(secret, sealed), free_bytes_min);
    return {};
  } catch (const unrestorable_backup&) {
    return {};
  } catch (const command_error& error) {
    return error.what();
  }

  tools::store::test::scratch dir;
  policies::joining::cluster_identity identity;
  std::string secret = "/registry/secrets/kube-system/troupe-volume-backup-key", sealed;
};

TEST_F(store_drill_test, reads_all_shards_and_decrypts_the_volume_key) {
  const auto found = drill(backup_with(secret, sealed));
  EXPECT_EQ(found.keys, 2001U);
  EXPECT_EQ(found.volume_key, "abc");
}

TEST_F(store_drill_test, removes_the_files_of_a_killed_drill) {
  std::filesystem::create_directories(dir / "backup-drill/store/left");
  EXPECT_EQ(drill(backup_with("/a", "b")).volume_key, "");
  EXPECT_TRUE(is_troupe_entry("backup-drill"));
}

TEST_F(store_drill_test, rejects_backups_that_cannot_start_a_cluster) {
  EXPECT_THROW(drill(backup_with(secret, sealed).substr(0, 1'000'000)), unrestorable_backup);
  EXPECT_THROW(drill(backup_with("/troupe/nodes/1", "?")), unrestorable_backup);
  EXPECT_THROW(drill(backup_with("/troupe/shards", "?")), unrestorable_backup);
  identity.authority_key = new_authority(std::chrono::system_clock::now()).authority_key;
  EXPECT_THROW(drill(backup_with(secret, sealed)), unrestorable_backup);
  identity.authority_key = identity.service_account_key = "";
  EXPECT_THROW(drill(backup_with("/a", "b")), unrestorable_backup);
}

TEST_F(store_drill_test, keeps_disk_space_free) {
  EXPECT_TRUE(host_error(UINTMAX_MAX).starts_with("not enough disk space"));
}

TEST_F(store_drill_test, runs_one_drill_at_a_time) {
  std::string second;
  const auto source = [&](char*, std::size_t) -> error_or<std::size_t> {
    second = std::async(std::launch::async, [this] { return host_error(0); }).get();
    return tl::make_unexpected(std::string("canceled"));
  };
  EXPECT_THROW((void)drill_store(source, dir.path, 0), command_error);
  EXPECT_TRUE(second.starts_with("another restore drill")) << second;
}

} // namespace
} // namespace troupe::actors::cluster
