#include "machine_fixture.hpp"
#include "net/owned/directory.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::runtime {
namespace {

struct nested_volumes_test : machine_fixture {
  std::string on_host(const std::string& script) { return shell("cd " + directory + " && " + script); }
  sandbox_id run_sandbox() { return {ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p")))->id}; }
};

TEST_F(nested_volumes_test, a_link_that_appears_after_the_check_does_not_redirect_a_mount) {
  on_host("mkdir -p outer/a/dev inner host && ln -s $PWD/host inner/dev && echo marker >host/ptmx");
  auto wanted = container("a", {"readlink", "/v/moved/dev/dev"});
  wanted.mounts = {{directory + "/outer", "/v"}, {directory + "/inner", "/v/a/dev"}};
  const auto id = ask<container_id>(runtime.pods, create_atom::value, run_sandbox(), share(wanted));
  on_host("mv outer/a outer/moved && mkdir outer/a && ln -s / outer/a/dev");
  tell(runtime.pods, start_atom::value, id);
  EXPECT_EQ(on_host("ls host; cat host/ptmx || true"), "ptmx\nmarker\n");
  EXPECT_EQ(wait_for_exit(id.value).exit_code, 0);
}

TEST_F(nested_volumes_test, each_volume_keeps_its_options_and_the_host_keeps_no_mount) {
  using policies::oci::propagation, policies::oci::read_only_below;
  on_host("mkdir -p outer/rw shared && echo content >file && mount -t tmpfs --make-shared tmpfs shared");
  auto wanted = container("a", {"sleep", "1000"});
  wanted.mounts = {{directory + "/outer", "/v", true, propagation::none, read_only_below::if_possible},
                   {directory + "/shared", "/v/rw", false, propagation::host_to_container},
                   {directory + "/file", "/v/rw/new/file", true}};
  const auto id = start(run_sandbox().value, wanted);
  EXPECT_EQ(on_host("grep -c -e " + id + "/nested -e $PWD/shared/new /proc/self/mounts || true"), "0\n");
  on_host("mkdir -p shared/late && mount -t tmpfs tmpfs shared/late && touch shared/late/seen");
  const auto* script = "cd /v; cat rw/new/file; stat -c %a rw/new; ls rw/late; touch a rw/a rw/new/file 2>&1";
  EXPECT_EQ(run(exec(id, {"sh", "-c", script})).out,
            "content\n755\nseen\ntouch: a: Read-only file system\ntouch: rw/new/file: Read-only file system\n");
  EXPECT_TRUE(net::owned::directory(directory).unmount("shared"));
}

TEST_F(nested_volumes_test, no_mount_point_is_created_in_a_read_only_volume) {
  on_host("mkdir outer inner");
  auto wanted = container("a", {"true"});
  wanted.mounts = {{directory + "/outer", "/v", true}, {directory + "/inner", "/v/missing"}};
  EXPECT_THAT(failure(runtime.pods, create_atom::value, run_sandbox(), share(wanted)),
              testing::ContainsRegex("/v/missing: .*Read-only file system"));
  EXPECT_EQ(on_host("ls outer"), "");
}

} // namespace
} // namespace troupe::actors::runtime
