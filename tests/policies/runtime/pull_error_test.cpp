#include "policies/runtime/pull_error.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(pull_error, texts_are_those_of_containerd) {
  auto ref = *parse_reference("127.0.0.1:5055/nope:1");
  EXPECT_EQ(pull_error(ref, pull_step::resolve, true, "127.0.0.1:5055/nope:1: not found"),
            "rpc error: code = NotFound desc = failed to pull and unpack image \"127.0.0.1:5055/nope:1\": failed to "
            "resolve reference \"127.0.0.1:5055/nope:1\": 127.0.0.1:5055/nope:1: not found");
  EXPECT_EQ(pull_error(ref, pull_step::rest, true, "no match for platform in manifest"),
            "rpc error: code = NotFound desc = failed to pull and unpack image \"127.0.0.1:5055/nope:1\": no match for "
            "platform in manifest: not found");
  EXPECT_EQ(pull_error(ref, pull_step::rest, false, "no space left on device"),
            "rpc error: code = Unknown desc = failed to pull and unpack image \"127.0.0.1:5055/nope:1\": no space left on "
            "device");
}

TEST(program_message, is_the_last_lines_text) {
  EXPECT_EQ(program_message("time=\"a\" level=warning msg=\"b\"\ntime=\"a\" level=error msg=\"say \\\"hi\\\"\"\n"),
            "say \"hi\"");
  EXPECT_EQ(program_message("plain\r\n"), "plain");
  EXPECT_EQ(program_message(""), "");
}

TEST(runtime_error_message, is_the_last_error_of_the_log_and_never_a_warning) {
  const std::string warning = R"({"level":"warning","msg":"old kernel"})" "\n";
  const std::string error = R"({"msg":"exec: \"nosuch\": not found\n","level":"error"})" "\n";
  EXPECT_EQ(runtime_error_message(R"({"level":"error","msg":"earlier"})" "\n" + error + warning + "{\"lev", "output"),
            "exec: \"nosuch\": not found");
  EXPECT_EQ(runtime_error_message(warning, "flag not defined\n"), "flag not defined");
  EXPECT_EQ(runtime_error_message("earlier\nchdir `/a`: Not a directory\n", "output"), "chdir `/a`: Not a directory");
  EXPECT_EQ(runtime_error_message("", "cannot open the log\n"), "cannot open the log");
}

} // namespace
} // namespace troupe::policies::oci
