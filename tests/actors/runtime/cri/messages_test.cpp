#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "actors/runtime/cri/pod_cgroup.hpp"
#include "actors/runtime/cri/remote_session.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::cri {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

runtime::sandbox_config pod() {
  runtime::sandbox_config out;
  out.name = "web", out.ns = "default", out.uid = "u1", out.hostname = "web";
  out.labels["io.kubernetes.pod.uid"] = "u1";
  return out;
}

TEST(cri_messages, a_pod_has_namespaces_of_its_own_unless_it_asks_for_the_hosts) {
  auto own = sandbox_message(pod(), "a1", "/kubepods-a1/besteffort/podu1");
  auto& spaces = own.linux().security_context().namespace_options();
  EXPECT_EQ(spaces.network(), v1::POD);
  EXPECT_EQ(spaces.pid(), v1::CONTAINER);
  EXPECT_EQ(own.linux().cgroup_parent(), "/kubepods-a1/besteffort/podu1");
  EXPECT_EQ(own.labels().at(instance_label), "a1") << "another node finds its own by this";
  EXPECT_EQ(own.linux().sysctls().at("net.ipv4.ip_unprivileged_port_start"), "0");

  auto config = pod();
  config.host_network = true, config.share_processes = true, config.hostname.clear();
  auto shared = sandbox_message(config, "a1", "/x");
  EXPECT_EQ(shared.linux().security_context().namespace_options().network(), v1::NODE);
  EXPECT_EQ(shared.linux().security_context().namespace_options().pid(), v1::POD);
  EXPECT_TRUE(shared.linux().sysctls().empty()) << "those would be the host's";
}

TEST(cri_messages, without_a_configuration_pods_get_the_nodes_name_servers) {
  auto config = pod();
  EXPECT_FALSE(sandbox_message(config, "a", "").has_dns_config());
  config.dns.servers = {"10.96.0.10"};
  EXPECT_EQ(sandbox_message(config, "a", "").dns_config().servers(0), "10.96.0.10");
}

TEST(cri_messages, a_group_alone_keeps_the_user_name_of_the_image) {
  runtime::container_config c;
  c.secure.run_as_group = 7;
  auto out = container_message(c, pod(), {.instance = "a1", .image_user_name = "postgres"});
  EXPECT_EQ(out.linux().security_context().run_as_username(), "postgres");
  EXPECT_FALSE(out.linux().security_context().has_run_as_user());
}

TEST(cri_messages, a_container_is_confined_as_it_asks) {
  runtime::container_config c;
  c.name = "main", c.image_ref = "sha256:1", c.log_path = "/logs/default_web_u1/main/0.log";
  c.secure.add_capabilities = {"CAP_NET_ADMIN", "SYS_TIME"};
  c.secure.run_as_group = 7;
  c.secure.seccomp = "localhost//profiles/a.json";
  c.limits.oom_score_adj = -997;
  auto out = container_message(c, pod(), {"a1", 1000, 0, "/logs/default_web_u1"});
  auto& secure = out.linux().security_context();
  EXPECT_EQ(out.log_path(), "main/0.log") << "runtimes put the pod's directory before it";
  EXPECT_THAT(secure.capabilities().add_capabilities(), ElementsAre("NET_ADMIN", "SYS_TIME"));
  EXPECT_EQ(secure.run_as_user().value(), 1000) << "a group without a user is refused";
  EXPECT_EQ(secure.seccomp().localhost_ref(), "/profiles/a.json");
  EXPECT_THAT(secure.masked_paths(), ::testing::Contains("/proc/kcore"));
  EXPECT_EQ(out.linux().resources().oom_score_adj(), 0) << "this machine allows no less";

  c.secure.privileged = true;
  c.target = "c9";
  auto free = container_message(c, pod(), {});
  EXPECT_THAT(free.linux().security_context().masked_paths(), IsEmpty());
  EXPECT_EQ(free.linux().security_context().namespace_options().target_id(), "c9");
}

TEST(cri_messages, what_the_runtime_says_of_a_container_does_not_replace_what_we_know) {
  v1::ContainerStatus from;
  from.set_id("c1");
  from.set_state(v1::CONTAINER_EXITED);
  from.set_exit_code(137);
  from.set_reason("OOMKilled");
  from.set_finished_at(5'000'000);
  from.mutable_metadata()->set_name("other");
  runtime::container_status to;
  to.config.name = "main";
  to.config.termination_message = "/t";
  take_status(from, to);
  EXPECT_EQ(to.state, runtime::container_state::exited);
  EXPECT_EQ(to.exit_code, 137);
  EXPECT_EQ(to.reason, "OOMKilled");
  EXPECT_EQ(to.finished_us, 5'000);
  EXPECT_EQ(to.config.name, "main");
  EXPECT_EQ(to.config.termination_message, "/t");
}

TEST(cri_messages, finds_process_and_network_in_what_containerd_tells_beside) {
  google::protobuf::Map<std::string, std::string> info;
  EXPECT_EQ(process_of(info), 0u);
  info["info"] = R"({"pid":42,"runtimeSpec":{"linux":{"namespaces":[{"type":"ipc"},
    {"type":"network","path":"/run/netns/cni-1"}]}}})";
  EXPECT_EQ(process_of(info), 42u);
  EXPECT_EQ(network_of(info), "/run/netns/cni-1");
  info["info"] = "{broken";
  EXPECT_EQ(process_of(info), 0u);
}

TEST(cri_messages, the_runtime_names_the_cgroup_of_a_container_within_its_pod) {
  google::protobuf::Map<std::string, std::string> info;
  EXPECT_EQ(cgroup_of(info, "/kubepods-a/pod1/c1"), "/kubepods-a/pod1/c1");
  info["info"] = R"({"runtimeSpec":{"linux":{"cgroupsPath":"/kubepods-a/pod1/crio-c1"}}})";
  EXPECT_EQ(cgroup_of(info, "/kubepods-a/pod1/c1"), "/kubepods-a/pod1/crio-c1");
  EXPECT_EQ(cgroup_of(info, "/kubepods-a/pod2/c1"), "/kubepods-a/pod2/c1");
}

TEST(cri_messages, containerd_has_a_cgroup_driver_for_each_handler) {
  google::protobuf::Map<std::string, std::string> info;
  EXPECT_EQ(handler_uses_systemd(info, ""), std::nullopt);
  info["config"] = R"({"containerd":{"defaultRuntimeName":"runc",
    "runtimes":{"runc":{"options":{"SystemdCgroup":true}},"crun":{"options":null}}}})";
  EXPECT_EQ(handler_uses_systemd(info, ""), true);
  EXPECT_EQ(handler_uses_systemd(info, "crun"), false);
  info["config"] = R"({"sandboxImage":"pause"})";
  EXPECT_EQ(handler_uses_systemd(info, ""), std::nullopt);
}

TEST(cri_messages, an_old_crio_with_the_systemd_driver_gets_a_hint) {
  EXPECT_TRUE(with_cgroup_driver_hint("cri-o configured with systemd cgroup manager, but").ends_with("= \"pod\""));
  EXPECT_EQ(with_cgroup_driver_hint("no such image"), "no such image");
}

TEST(cri_messages, errors_read_as_users_of_kubernetes_know_them) {
  EXPECT_EQ(error_text(5, "image not found"), "rpc error: code = NotFound desc = image not found");
  EXPECT_EQ(error_text(99, "x"), "rpc error: code = Code(99) desc = x");
}

TEST(cri_streams, their_address_is_plain_http) {
  const auto at = parse_stream_url("http://127.0.0.1:39741/exec/AbC?x=1"), ipv6 = parse_stream_url("http://[::1]:80/a");
  if (!at || !ipv6) FAIL() << "a valid URL was rejected";
  EXPECT_EQ(at->host, "127.0.0.1");
  EXPECT_EQ(at->port, 39741);
  EXPECT_EQ(at->target, "/exec/AbC?x=1");
  EXPECT_EQ(ipv6->host, "::1");
  for (auto* bad : {"", "https://h:1/a", "http://h:1", "http://:1/a", "http://h:x/a", "http://h:99999/a"})
    EXPECT_FALSE(parse_stream_url(bad)) << bad;
}

TEST(cri_images, names_of_loaded_images_are_read_from_containerds_program) {
  EXPECT_THAT(imported_names("unpacking docker.io/library/a:1 (sha256:12ab)...done\n"
                             "unpacking 127.0.0.1:5000/b:2 (sha256:34cd)...done\n"),
              ElementsAre("docker.io/library/a:1", "127.0.0.1:5000/b:2"));
  EXPECT_THAT(imported_names("nothing"), IsEmpty());
}

TEST(cri_images, an_image_is_pinned_if_the_runtime_says_so) {
  v1::Image image;
  EXPECT_FALSE(image_of(image).pinned);
  image.set_pinned(true);
  EXPECT_TRUE(image_of(image).pinned);
}

} // namespace
} // namespace troupe::actors::cri
