#include "actors/volumes/job_locks.hpp"
#include "actors/volumes/node_session.hpp"
#include "policies/text/digest.hpp"
#include "tests/actors/backup/memory_archive.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::backup {
namespace {

struct repository_access_test : testing::Test {
  repository_access_test() { files["other/config"] = "secret"; }

  std::string request(volume_job_kind kind, const char* method, const std::string& path, const char* body = "",
                      const char* range = "") {
    const volume_job job{kind, {{.repository = "own/"}}};
    try {
      return access_repository(*disk, job, {method, path, range}, body).value_or("missing");
    } catch (const command_error&) {
      return "denied";
    }
  }

  std::shared_ptr<memory_archive> disk = std::make_shared<memory_archive>();
  std::map<std::string, std::string>& files = disk->files;
  const std::string id = text::sha256_hex("content");
};

TEST_F(repository_access_test, files_have_the_layout_that_restic_reads_directly) {
  EXPECT_EQ(request(volume_job_kind::backup, "HEAD", "0/config"), "missing");
  EXPECT_EQ(request(volume_job_kind::backup, "POST", "0/data/" + id, "content"), "");
  EXPECT_TRUE(files.contains("own/data/" + id.substr(0, 2) + "/" + id));
  EXPECT_EQ(request(volume_job_kind::restore, "GET", "0/data/" + id, "", "bytes=1-3"), "ont");
  EXPECT_EQ(request(volume_job_kind::restore, "GET", "0/data/"), R"([{"name":")" + id + R"(","size":7}])");
}

TEST_F(repository_access_test, a_node_reaches_only_the_repositories_of_its_job) {
  for (const auto* path : {"1/config", "0/../other/config", "0/data/../../other/config", "0/", "other/config"}) {
    EXPECT_EQ(request(volume_job_kind::backup, "GET", path), "denied") << path;
  }
}

TEST_F(repository_access_test, only_a_prune_can_destroy_data) {
  EXPECT_EQ(request(volume_job_kind::backup, "POST", "0/config", "first"), "");
  EXPECT_EQ(request(volume_job_kind::backup, "POST", "0/config", "second"), "denied");
  EXPECT_EQ(request(volume_job_kind::backup, "POST", "0/data/" + id, "damaged"), "denied");
  EXPECT_EQ(request(volume_job_kind::restore, "POST", "0/data/" + id, "content"), "denied");
  EXPECT_EQ(request(volume_job_kind::backup, "DELETE", "0/data/" + id), "denied");
  EXPECT_EQ(request(volume_job_kind::backup, "DELETE", "0/index/" + id), "");
  EXPECT_EQ(request(volume_job_kind::prune, "DELETE", "0/keys/" + id), "denied");
  EXPECT_EQ(request(volume_job_kind::prune, "DELETE", "0/data/" + id), "");
}

TEST_F(repository_access_test, only_the_locks_of_jobs_are_removed_as_abandoned) {
  files["own/locks/" + text::sha256_hex("user")] = "user";
  const auto before = files;
  request(volume_job_kind::prune, "POST", "0/locks/" + id, "content");
  request(volume_job_kind::prune, "DELETE", "0/locks/" + id);
  EXPECT_EQ(files, before);
  request(volume_job_kind::prune, "POST", "0/locks/" + id, "content");
  EXPECT_TRUE(files.contains("own/locks/" + id));
  remove_abandoned_job_locks(*disk, "own/");
  EXPECT_EQ(files, before);
}

TEST_F(repository_access_test, an_unknown_file_in_the_index_is_reported) {
  files = {{"index/shop/", ""}, {"index/shop/a/1_u_0123abcd_4.json", ""}, {"index/shop/a/renamed.json", ""}};
  std::vector<std::string> warnings;
  EXPECT_EQ(volume_destination{disk}.index({}, &warnings).size(), 1U);
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_NE(warnings[0].find("renamed.json"), std::string::npos);
}

} // namespace
} // namespace troupe::actors::backup
