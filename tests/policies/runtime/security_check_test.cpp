#include "policies/runtime/security_check.hpp"
#include "policies/runtime/spec.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

std::string security_violation(const sandbox_config& pod, const security& wanted, const api::json::object& spec) {
  const auto valid = check_security(pod, wanted, spec);
  return valid ? "" : valid.error().message();
}

spec_input restricted_container() {
  spec_input in;
  in.container.command = {"/bin/app"};
  in.container.secure = {.run_as_group = 2000,
                         .add_capabilities = {"NET_BIND_SERVICE"},
                         .drop_capabilities = {"ALL"},
                         .read_only_root = true,
                         .allow_privilege_escalation = false,
                         .seccomp = "RuntimeDefault",
                         .run_as_non_root = true};
  in.who.uid = 1000;
  in.who.gid = 2000;
  in.namespaces = {"/n/net", "/n/ipc", "/n/uts", ""};
  in.machine.capabilities = capability_names();
  return in;
}

TEST(security_check, finds_each_weakening_of_a_restricted_container) {
  const auto in = restricted_container();
  const auto spec = container_spec(in).value();
  EXPECT_EQ(security_violation(in.pod, in.container.secure, spec), "");
  const auto with = [&](api::path where, std::string_view value) {
    auto changed = spec;
    api::set_at(changed, where, api::json::parse(value));
    return security_violation(in.pod, in.container.secure, changed);
  };
  EXPECT_EQ(with({"process", "user", "uid"}, "0"), "runAsNonRoot is set, but the UID is 0");
  EXPECT_EQ(with({"process", "user", "uid"}, "2147483648"), "runAsNonRoot is set, but the UID is 2147483648");
  EXPECT_EQ(with({"process", "user", "gid"}, "4294967295"), "4294967295 is not a valid UID or GID");
  EXPECT_EQ(with({"process", "user", "gid"}, "0"), "runAsGroup is 2000, but the GID is 0");
  EXPECT_EQ(with({"process", "capabilities", "ambient"}, R"(["CAP_SYS_ADMIN"])"),
            "it drops CAP_SYS_ADMIN, but has that capability");
  EXPECT_EQ(with({"linux", "namespaces"}, R"([{"type":"mount"}])"), "it shares the host's network namespace");
  EXPECT_NE(with({"process", "noNewPrivileges"}, "false"), "");
  EXPECT_NE(with({"root", "readonly"}, "false"), "");
  EXPECT_NE(with({"linux", "seccomp"}, "null"), "");
  EXPECT_NE(with({"linux", "maskedPaths"}, "[]"), "");
}

TEST(security_check, accepts_every_combination_of_added_and_dropped_capabilities) {
  const std::vector<std::vector<std::string>> lists{{}, {"ALL"}, {"all"}, {"NET_RAW"}, {"CAP_NET_RAW", "sys_admin"}};
  auto in = restricted_container();
  for (const auto& added : lists)
    for (const auto& dropped : lists) {
      in.container.secure.add_capabilities = added;
      in.container.secure.drop_capabilities = dropped;
      EXPECT_EQ(security_violation(in.pod, in.container.secure, container_spec(in).value()), "")
          << testing::PrintToString(added) << testing::PrintToString(dropped);
    }
}

TEST(security_check, finds_a_volume_that_covers_a_device_directory) {
  const std::string dev = "2 1 0:2 / /dev rw - tmpfs tmpfs rw\n", pts = "3 2 0:3 / /dev/pts rw - devpts devpts rw\n";
  const auto volume = [](const std::string& path) { return "4 2 8:1 /v " + path + " rw shared:1 - ext4 /dev/a rw\n"; };
  EXPECT_EQ(replaced_device_directory(dev + pts + volume("/dev/shm") + volume("/host/dev")), "");
  EXPECT_EQ(replaced_device_directory(dev + pts + volume("/dev")), "/dev");
  EXPECT_EQ(replaced_device_directory(dev + pts + volume("/dev/pts")), "/dev/pts");
  EXPECT_EQ(replaced_device_directory(volume("/dev") + volume("/dev/pts")), "/dev/pts") << "another root hides both";
  EXPECT_EQ(replaced_device_directory(""), "/dev");
}

} // namespace
} // namespace troupe::policies::oci
