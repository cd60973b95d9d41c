#include "policies/runtime/crun.hpp"
#include "policies/runtime/mounts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(crun, needs_version_1_8) {
  for (const auto* output : {"crun version 1.8.1\ncommit: f8", "crun version 1.21\n", "crun version 2.0"})
    EXPECT_TRUE(is_supported_crun(output)) << output;
  for (const auto* output : {"", "crun version 0.17", "crun version 1.7.2", "crun version UNKNOWN", "runc version 1.9"})
    EXPECT_FALSE(is_supported_crun(output)) << output;
}

TEST(crun, must_not_reach_the_null_device_of_the_host) {
  sandbox_config pod;
  container_config container;
  container.mounts.emplace_back().host_path = "/dev/kvm";
  EXPECT_FALSE(shares_null_device(pod, container));
  container.mounts.emplace_back().host_path = "/dev/";
  EXPECT_TRUE(shares_null_device(pod, container));
  container.mounts.back().host_path = "/link-to-dev";
  container.mounts.back().container_path = "/dev";
  EXPECT_TRUE(shares_null_device(pod, container));
  pod.first_user = 65536;
  EXPECT_TRUE(shares_null_device(pod, {}));
}

TEST(crun, must_not_create_the_working_directory_in_a_read_only_mount) {
  const auto needs_runc = [](std::string_view directory) {
    auto spec = api::parse_or_empty(R"({"mounts":[{"source":"sysfs","destination":"/sys"},
                                                  {"source":"/volume","destination":"/data/"}]})");
    spec["process"].emplace_object()["cwd"] = directory;
    const auto read_link = [](const std::string& path) {
      return std::string(path == "/image/link" ? "data" : path == "/volume/out" ? "/app" : "");
    };
    return working_dir_needs_runc(spec, "/image", read_link);
  };
  for (const auto* directory : {"/data/new", "/app/..//data/new", "/link/new", "/data/out", "/sys/new", "data"})
    EXPECT_TRUE(needs_runc(directory)) << directory;
  for (const auto* directory : {"/", "/data", "/link", "/database", "/app/new"})
    EXPECT_FALSE(needs_runc(directory)) << directory;
}

TEST(crun, cannot_keep_nosymfollow) {
  EXPECT_TRUE(mount_flags_need_runc(api::parse_or_empty(R"({"mounts":[{},{"options":["rbind","nosymfollow"]}]})")));
  EXPECT_FALSE(mount_flags_need_runc(api::parse_or_empty(R"({"mounts":[{"options":["rbind","noexec"]}]})")));
}

TEST(crun, loses_the_console_unless_a_rule_allows_it) {
  const auto denies = [](const std::string& rules) {
    return denies_console(api::parse_or_empty(R"({"linux":{"resources":{"devices":[)" + rules + "]}}}"));
  };
  const std::string none = R"({"allow":false,"access":"rwm"},{"allow":true,"type":"c","access":"m"})";
  EXPECT_TRUE(denies(none));
  EXPECT_TRUE(denies(none + R"(,{"allow":true,"type":"c","major":5,"minor":0,"access":"rwm"})"));
  EXPECT_TRUE(denies(none + R"(,{"allow":true,"type":"b","major":5,"minor":1,"access":"rwm"})"));
  EXPECT_FALSE(denies(none + R"(,{"allow":true,"type":"c","major":5,"minor":1,"access":"rw"})"));
  EXPECT_FALSE(denies(R"({"allow":true,"access":"rwm"})"));
  EXPECT_FALSE(denies(""));
}

TEST(crun, a_volume_can_hide_its_cgroup_mount) {
  const auto is_shown = [](const std::string& volume) {
    return shows_own_cgroup_mount(api::parse_or_empty(
        R"({"mounts":[{"destination":"/sys/fs/cgroup","type":"cgroup"},{"destination":")" + volume + "\"}]}"));
  };
  EXPECT_TRUE(is_shown("/data"));
  EXPECT_FALSE(is_shown("/sys/fs/cgroup"));
  EXPECT_FALSE(is_shown("/sys"));
}

TEST(crun, gets_the_home_that_runc_implies) {
  auto spec = api::parse_or_empty(R"({"process":{"user":{"uid":7},"env":[]},"mounts":[]})");
  const auto environment = [&] { return api::json::serialize(spec.at("process").at("env")); };
  adapt_to_crun(spec, "app:x:7:7::/home/app:/bin/sh\n");
  EXPECT_EQ(environment(), "[]");
  adapt_to_crun(spec, "root:x:0:7::/root:/bin/sh\n");
  adapt_to_crun(spec, "");
  EXPECT_EQ(environment(), R"(["HOME=/"])");
}

TEST(crun, reads_the_accounts_of_a_volume_that_hides_those_of_the_image) {
  const auto source_with = [](const std::string& destination) {
    const auto found = passwd_source(
        api::parse_or_empty(R"({"mounts":[{"source":"/pod/v","destination":")" + destination + "\"}]}"), "/image");
    return found.directory + " " + found.path;
  };
  EXPECT_EQ(source_with("/etc/hosts"), "/image /etc/passwd");
  EXPECT_EQ(source_with("/etc"), "/pod/v /passwd");
  EXPECT_EQ(source_with("/etc/passwd"), "/pod /v");
}

TEST(crun, keeps_the_cgroup_options_of_the_host) {
  const auto mounts_cgroup2 = [](const std::vector<std::string>& host_options) {
    container_config container;
    container.secure.privileged = true;
    auto spec = api::parse_or_empty(R"({"process":{"env":[]}})");
    spec["mounts"] = spec_mounts(container, sandbox_files(), host_options);
    adapt_to_crun(spec, "");
    return api::json::serialize(spec).find(R"("type":"cgroup2")") != std::string::npos;
  };
  EXPECT_TRUE(mounts_cgroup2({"nsdelegate"}));
  EXPECT_FALSE(mounts_cgroup2({}));
}

TEST(crun, errors_about_the_command_read_like_those_of_runc) {
  EXPECT_EQ(normalize_command_error("executable file `a` not found in $PATH: No such file or directory"),
            "exec: \"a\": executable file not found in $PATH");
  EXPECT_EQ(normalize_command_error("executable file `/a` not found: No such file or directory"),
            "exec: \"/a\": stat /a: no such file or directory");
  EXPECT_EQ(normalize_command_error("the path `/a` exists but it is not executable: Operation not permitted"),
            "exec: \"/a\": permission denied");
  for (const auto* other : {"", "`", "``", "mount `/a` to `/b`: Not a directory"})
    EXPECT_EQ(normalize_command_error(other), other);
}

} // namespace
} // namespace troupe::policies::oci
