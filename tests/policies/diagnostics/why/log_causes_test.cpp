#include "tests/policies/diagnostics/why/logging_pod.hpp"

namespace troupe::policies::inspection {
namespace {

TEST_F(logging_pod, names_the_setting_behind_a_repeated_error_or_a_crash) {
  const std::pair<const char*, const char*> cases[] = {
      {"head: standard output: I/O error", "sizeLimit 1Mi"},
      {"can't create /s/x: Read-only file system", "the volume s at /s is read-only"},
      {"open /s/x: permission denied", "defaultMode 0400"},
      {"open /s/x: no such file or directory", "keys are [run.sh], without x"},
      {"exec /s/run.sh: no such file or directory", "CRLF"},
      {"error setting certificate file: /var/run/secrets/kubernetes.io", "automountServiceAccountToken"},
      {"bind: Address already in use", "with container side"},
      {"invalid port tcp://10.96.0.5:80", "DB_PORT"}};
  for (const auto* each : {R"({"running": {}})", R"({"terminated": {"exitCode": 1}})"}) {
    state = each;
    for (const auto& [line, expected] : cases)
      EXPECT_THAT(cause(line), testing::HasSubstr(expected)) << state;
  }
}

TEST_F(logging_pod, a_fault_of_the_image_is_not_blamed_on_a_volume) {
  state = R"({"terminated": {"exitCode": 1}})";
  for (const auto* line : {"sh: /app/run: not found", "/d/start: line 3: curl: not found",
                           "/d/start: 3: curl: not found", "/s/start: line 1: can't create out: Read-only file system",
                           "/s/start: line 1: tool: Permission denied", "mkdir /data: permission denied",
                           "/d/app: error while loading shared libraries: libz.so: No such file or directory"})
    EXPECT_THAT(cause(line), testing::Not(testing::ContainsRegex("[Vv]olume"))) << line;
  EXPECT_THAT(cause("open /etc/run.sh: no such file"), testing::HasSubstr("app mounts s at /s"));
}

TEST_F(logging_pod, a_file_that_the_runtime_found_lacks_its_interpreter) {
  state = R"({"terminated": {"exitCode": 1}})";
  for (const auto* line : {"exec /d/start: no such file or directory",
                           "exec container process (missing dynamic library?) `/d/start`: No such file or directory"})
    EXPECT_THAT(cause(line), testing::HasSubstr("lacks its interpreter")) << line;
}

TEST_F(logging_pod, a_command_that_cannot_be_executed_needs_another_mode) {
  state = R"({"terminated": {"exitCode": 126}})";
  EXPECT_THAT(cause("sh: /app/run: Permission denied"), testing::HasSubstr("not executable"));
}

} // namespace
} // namespace troupe::policies::inspection
