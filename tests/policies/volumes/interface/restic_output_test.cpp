#include "policies/volumes/interface/restic_output.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(restic_output_test, is_text_or_json) {
  restic_output output;
  output.read_line("pack 1: does not exist");
  output.read_line(R"({"message_type":"error","error":{"message":"invalid"},"item":"/a"})");
  output.read_line(R"({"message_type":"status","total_bytes":2097152,"bytes_restored":1048576})");
  output.read_line(R"({"message_type":"exit_error","code":1,"message":"Fatal: errors\n"})");
  output.read_line(R"({"total_size":7})");
  EXPECT_EQ(output.messages, "pack 1: does not exist /a invalid Fatal: errors");
  EXPECT_EQ(output.progress, "restoring, 1 of 2 MiB written");
  EXPECT_EQ(output.summary.unique_bytes, 7);
}

TEST(restic_output_test, separates_repository_errors_from_host_errors) {
  restic_output output;
  output.read_line("Save(<data/d4fe4cc3ed>) returned error, retrying after 552ms: 503");
  EXPECT_FALSE(output.retries_load);
  output.read_line("Load(<data/d4fe4cc3ed>, 100043, 0) returned error, retrying after 552ms: does not exist");
  EXPECT_TRUE(output.retries_load);
  EXPECT_FALSE(output.has_host_error);
  output.read_line("ignoring error for /data/a: write data/a: no space left on device");
  EXPECT_TRUE(output.has_host_error);
}

} // namespace
} // namespace troupe::policies::cluster
