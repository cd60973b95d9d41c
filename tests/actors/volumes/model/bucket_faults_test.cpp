#include "tests/actors/volumes/model/backup_world.hpp"
#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {
namespace {

using policies::cluster::backup_health;
using testing::Each;
using testing::Field;
using testing::HasSubstr;

/// A cluster with one backup of itself and one of its volume in a bucket.
struct bucket_faults_test : testing::Test, backup_world {
  bucket_faults_test() {
    spdlog::set_level(spdlog::level::off);
    c.claims["a"] = {"u", "n"};
    c.retention = 100;
    use_bucket();
    back_up_cluster(c, false);
    save("abc");
  }

  void save(const chunks& content) {
    time += std::chrono::minutes(1);
    c.directories[{"n", "u"}] = content;
    back_up_volumes(c, false);
  }
  [[nodiscard]] backup_entry newest() const { return volumes(c).list({}).back(); }
  std::string& file_with(std::string_view part) {
    return std::ranges::find_if(disk->files,
                                [&](const auto& each) { return each.first.find(part) != std::string::npos; })
        ->second;
  }
  /// Also replaces the client, as the next command does.
  void recover() {
    bucket.recover();
    use_bucket();
  }
  static const bucket_fault& fault(std::string_view name) {
    return *std::ranges::find(bucket_faults, name, &bucket_fault::name);
  }
  static auto all_are(backup_health health) { return Each(Field(&backup_entry::health, health)); }

  model_cluster c;
};

TEST_F(bucket_faults_test, a_restore_outlasts_each_temporary_fault_of_each_provider) {
  const auto backup = newest();
  for (const auto& provider : bucket_providers)
    for (const auto& each : bucket_faults) {
      if (each.is_permanent) continue;
      SCOPED_TRACE(fmt::format("{}: {}", provider.name, each.name));
      bucket.provider = provider;
      bucket.schedule(each, 7, std::chrono::minutes(3));
      EXPECT_EQ(restore(c, backup), "abc");
    }
}

TEST_F(bucket_faults_test, no_lasting_fault_is_recorded_as_damage) {
  for (const auto& each : bucket_faults)
    for (std::size_t spared = 0; spared < 24; ++spared) {
      SCOPED_TRACE(fmt::format("{} after {} requests", each.name, spared));
      bucket.schedule(each, spared, fake_bucket::forever);
      std::string error;
      try {
        verify(c);
      } catch (const command_error& failure) {
        error = failure.what();
      }
      recover();
      ASSERT_THAT(list(c), testing::Not(testing::Contains(Field(&backup_entry::health, backup_health::damaged))))
          << error;
    }
}

TEST_F(bucket_faults_test, a_restore_that_a_download_cap_ends_leaves_the_backup_unverified_until_it_is_read) {
  const auto backup = newest();
  bucket.schedule(fault("B2 caps downloads"), 5, fake_bucket::forever);
  const auto start = bucket.time;
  EXPECT_THAT([&] { restore(c, backup); }, testing::ThrowsMessage<destination_unavailable>(HasSubstr("cap exceeded")));
  EXPECT_GE(bucket.time - start, bucket_retry_period);
  recover();
  EXPECT_EQ(newest().health, backup_health::unverified);
  maintain_volumes(c);
  EXPECT_EQ(newest().health, backup_health::verified);
}

TEST_F(bucket_faults_test, a_backup_is_not_verified_while_ranged_reads_return_other_bytes) {
  bucket.shifts_ranges = true;
  EXPECT_THAT([&] { save("abd"); }, testing::ThrowsMessage<command_error>(HasSubstr("ranged read")));
  EXPECT_THAT(volumes(c).list({}), all_are(backup_health::unverified));
  bucket.shifts_ranges = false;
  maintain_volumes(c);
  EXPECT_THAT(list(c), all_are(backup_health::verified));
}

TEST_F(bucket_faults_test, a_failed_restore_marks_an_intact_backup_until_a_drill_passes) {
  node.fails_restores = true;
  EXPECT_EQ(restore(c, newest()), std::nullopt);
  verify(c);
  EXPECT_THAT(newest().problem, HasSubstr("a restore of it failed"));
  node.fails_restores = false;
  verify(c);
  EXPECT_TRUE(newest().is_verified());
}

TEST_F(bucket_faults_test, damage_that_an_earlier_release_recorded_for_unreadable_files_heals) {
  auto& encoded = file_with("volumes/checks/");
  auto record = api::parse_or_empty(encoded);
  api::json::array names;
  for (const auto& each : folder->list(repository_folder(newest())))
    if (!each.first.ends_with("config")) names.emplace_back(each.first.substr(repository_folder(newest()).size()));
  record.erase("unreadable");
  record["corrupt"] = names;
  record["problems"] = {{newest().id, "its snapshot or the repository's config is missing or corrupt"}};
  encoded = api::json::serialize(record);

  EXPECT_EQ(extract(c, newest()), "abc");
  save("abd");
  EXPECT_THAT(list(c), all_are(backup_health::verified));
}

TEST_F(bucket_faults_test, a_complete_download_with_a_wrong_hash_is_damage) {
  ++file_with("/data/").back();
  ++disk->files.at(files().list().back().id).back();
  verify(c);
  EXPECT_THAT(list(c), all_are(backup_health::damaged));
}

TEST_F(bucket_faults_test, each_provider_can_report_that_it_is_full) {
  capacity = 0;
  for (const auto& provider : bucket_providers) {
    bucket.provider = provider;
    EXPECT_THROW(place->write("file", "content"), destination_full) << provider.name;
  }
}

TEST_F(bucket_faults_test, a_stream_resumes_where_its_response_broke_off) {
  std::string content, received;
  for (int i = 0; i < 20'000; ++i)
    content += std::to_string(i);
  disk->files["large"] = content;
  bucket.downloaded_bytes = 0;
  bucket.schedule(fault("Garage lacks a block"), 0, std::chrono::seconds(3));
  EXPECT_TRUE(place->stream("large", [&](const storage::backup::reader::source& from) {
    std::array<char, 1000> buffer{};
    while (const auto count = from(buffer.data(), buffer.size()).value())
      received.append(buffer.data(), count);
    return error_or<>();
  }));
  EXPECT_EQ(received, content);
  EXPECT_LT(bucket.downloaded_bytes, content.size() + 1000);
}

TEST_F(bucket_faults_test, an_upload_that_cannot_be_read_back_stays_in_the_bucket) {
  const auto name = files().list().back().id;
  bucket.schedule(fault("B2 caps downloads"), 0, fake_bucket::forever);
  const auto remote = bucket.connect({});
  EXPECT_THROW(unwrap(remote->copy(*disk, name, "copy")), destination_unavailable);
  EXPECT_TRUE(disk->files.contains("copy"));
}

TEST_F(bucket_faults_test, the_requests_of_a_backup_do_not_grow_with_the_retained_backups) {
  node.has_cache = true;
  node.caveat = "every backup has one, so no record is left out for that reason";
  std::vector<std::size_t> requests;
  for (char chunk = 'A'; requests.size() < 40; ++chunk) {
    bucket.requests = 0;
    save(std::string("abc") + chunk);
    back_up_cluster(c, false);
    requests.push_back(bucket.requests);
  }
  EXPECT_EQ(requests.back(), requests[10]);
  EXPECT_LT(requests.back(), requests.front() * 3 / 2);
}

TEST_F(bucket_faults_test, a_summary_does_not_hide_a_record_that_an_earlier_release_has_changed) {
  auto backup = files().list().back();
  backup.set_damaged("its checksum is wrong");
  file_with(".troupe-cluster/checks/") = policies::cluster::encode_verification(backup);
  EXPECT_TRUE(files().list().back().is_damaged());
}

TEST_F(bucket_faults_test, a_restored_cluster_changes_no_file_of_its_source) {
  const auto before = disk->files;
  c.lineage = c.lineage.child(1);
  back_up_cluster(c, false);
  save("abd");
  EXPECT_THAT(disk->files, testing::IsSupersetOf(before));
}

TEST_F(bucket_faults_test, the_rotation_finds_a_corrupt_file_that_the_node_has_cached) {
  node.has_cache = true;
  for (char chunk = 'A'; chunk < 'U'; ++chunk)
    save(std::string("abc") + chunk);
  for (const auto* part : {"/u/snapshots/", "volumes/index/"}) {
    const auto damaged = [&] { return std::ranges::count_if(list(c), &backup_entry::is_damaged); };
    const auto before = damaged();
    ++file_with(part).front();
    for (int round = 0; round < 21; ++round) {
      time += 2 * interval;
      maintain_volumes(c);
    }
    EXPECT_GT(damaged(), before) << part;
    --file_with(part).front();
    verify(c);
  }
}

} // namespace
} // namespace troupe::actors::backup
