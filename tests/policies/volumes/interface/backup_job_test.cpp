#include "policies/volumes/interface/backup_job.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

// The documents in these tests are in the format of earlier releases.

TEST(backup_job_test, jobs_keep_their_format) {
  const std::string claim = R"("namespace":"n","name":"c","volume":"v","handle":"h","capacity":5,)";
  const auto job = [](const char* kind, const std::string& target, const char* rest) {
    return R"({"kind":")" + std::string(kind) + R"(","volumes":[{)" + target +
           R"("repository":"r/","password":"p","locked":true)" + rest + R"(}],"id":"1f"})";
  };
  for (const auto& encoded :
       {job("backup", claim, R"(,"create":true)"), job("backup", claim, R"(,"repair":false)"),
        job("restore", claim, R"(,"overwrite":true,"snapshot":"s","bytes":7)"),
        job("prune", claim, R"(,"repack":false,"prune":true)"), job("check", R"("handle":"verification",)", ""),
        job("drill", claim, R"(,"bytes":7,"snapshot":"s")")})
    EXPECT_EQ(volume_job::decode(encoded).value().encode("1f"), encoded);
}

TEST(backup_job_test, a_job_of_an_older_release_gets_its_defaults) {
  EXPECT_TRUE(volume_job::decode(R"({"kind":"backup","volumes":[{}]})").value().volumes.at(0).repairs_index);
  const auto prune = volume_job::decode(R"({"kind":"prune","volumes":[{"prune":false},{"prune":true}]})").value();
  EXPECT_TRUE(prune.volumes.at(0).is_skipped);
  EXPECT_FALSE(prune.volumes.at(1).is_skipped);
  EXPECT_TRUE(prune.volumes.at(1).repacks);
}

TEST(backup_job_test, a_session_without_a_scope_is_exclusive) {
  const std::string older = R"({"wait":true,"id":"1f"})";
  EXPECT_EQ(session_arguments::decode(older).scope.kind, job_class::exclusive);
  const std::string scoped = R"({"class":"restore","namespace":"n","claims":["a","b"],"scheduled":true,)"
                             R"("longestRunMs":7,"id":"1f"})";
  for (const auto& encoded : {older, scoped})
    EXPECT_EQ(session_arguments::decode(encoded).encode(), encoded);
  for (const auto* encoded : {"{}", R"({"busy":true})", R"({"revoked":"yielded"})", R"({"revoked":"canceled"})"})
    EXPECT_EQ(session_grant::decode(encoded).encode(), encoded);
}

TEST(backup_job_test, an_invalid_job_is_rejected) {
  for (const auto* encoded : {"", "[]", R"({"kind":"copy"})", R"({"kind":"restore","volumes":[]})"})
    EXPECT_FALSE(volume_job::decode(encoded)) << encoded;
}

TEST(backup_job_test, statuses_keep_their_format) {
  const std::vector<std::pair<volume_job_kind, std::string>> statuses{
      {volume_job_kind::backup, R"({"progress":"p","request":{"method":"GET","path":"0/","range":"","bytes":3}})"},
      {volume_job_kind::backup, R"({"cause":"repository","error":"e","done":true})"},
      {volume_job_kind::backup,
       R"({"results":[{"snapshot":"s","bytes":1,"warning":"w","caveat":"c",)"
       R"("origin":{"mountPathLength":1,"created":2,"seen":3},"addedBytes":2,"hook":false}],"done":true})"},
      {volume_job_kind::restore, R"({"results":[{"staleMount":true}],"done":true})"},
      {volume_job_kind::check, R"({"results":[{"error":""}],"done":true})"},
      {volume_job_kind::check, R"({"results":[],"done":true})"}};
  for (const auto& [kind, encoded] : statuses)
    EXPECT_EQ(volume_job_status::decode(encoded, kind).encode(), encoded);
}

TEST(backup_job_test, a_job_has_not_ended_while_an_older_node_cleans_up) {
  EXPECT_FALSE(volume_job_status::decode(R"({"results":[]})", volume_job_kind::prune).outcome);
}

TEST(backup_job_test, a_node_cannot_send_control_characters_to_the_user) {
  const auto status = volume_job_status::decode(R"({"progress":"\u001b[2J"})", volume_job_kind::backup);
  EXPECT_EQ(status.progress.find('\x1b'), std::string::npos);
}

TEST(backup_job_test, sizes_keep_their_format) {
  const std::string encoded = R"({"a":0,"b":-1,"c":null,"d":"failed"})";
  const auto sizes = decode_sizes(encoded, {{"a", "b", "c", "d"}});
  EXPECT_EQ(sizes.at("a").bytes, 0);
  EXPECT_TRUE(sizes.at("b").is_missing());
  EXPECT_TRUE(sizes.at("c").is_present());
  EXPECT_TRUE(sizes.at("d").is_unknown());
  EXPECT_EQ(encode_sizes(sizes), encoded);
  EXPECT_EQ(decode_sizes(encoded, {{"a"}}).size(), 1U);
}

} // namespace
} // namespace troupe::policies::cluster
