#include "actors/framework/directory/directory.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::mounts {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

/// The plugin with programs of its own: they write down how they are called, and keep a mount table in a file.
struct mounter_test : ::testing::Test {
  fs::path home = fs::temp_directory_path() / ("troupe-mounts-" + std::to_string(::getpid()));
  caf::actor_system_config config;
  caf::actor_system sys{config};
  environment_ptr env = environment::production();
  directory::directory_actor dir = sys.spawn(directory::directory);
  mounter_actor plugin;
  seconds timeout{50};

  void SetUp() override {
    fs::create_directories(home / "bin");
    fs::create_directories(home / "disks");
    auto log = "echo \"${0##*/} $*\" >> " + (home / "calls").string() + "\n";
    program("mount", log + "for at; do :; done; echo \"1 1 0:9 / $at rw - nfs s rw\" >> " + table());
    program("umount", log + "for at; do :; done; grep -v \" $at \" " + table() + " > " + table() + ".new; mv " +
                          table() + ".new " + table());
    for (auto* each : {"stat", "iscsiadm", "blkid", "mkfs.ext4", "fsck"})
      program(each, log);
    std::ofstream(table()).flush();
    mounter_config m{.node = "n1", .home = home.string(), .path = (home / "bin").string()};
    m.disks = (home / "disks").string();
    m.mounted = [this] {
      std::ifstream in(table());
      return std::string(std::istreambuf_iterator<char>(in), {});
    };
    m.mount_limit = m.answer_limit = m.unmount_limit = timeout;
    plugin = sys.spawn(mounter, env, dir, std::move(m));
  }
  void TearDown() override {
    caf::anon_send_exit(plugin, caf::exit_reason::kill);
    caf::anon_send_exit(dir, caf::exit_reason::kill);
    plugin = mounter_actor();
    fs::remove_all(home);
  }
  [[nodiscard]] std::string table() const { return (home / "table").string(); }
  void program(const std::string& name, const std::string& text) const {
    auto file = home / "bin" / name;
    std::ofstream(file) << "#!/bin/sh\n" << text << "\n";
    fs::permissions(file, fs::perms(0755));
  }
  [[nodiscard]] std::string pod() const { return (home / "pods/u1").string(); }
  shared<kubelet::volume_use> use(std::string_view spec) const {
    kubelet::volume_use u;
    u.what.name = "data";
    u.what.volume =
        api::object::make({{"metadata", api::json::object{{"name", "v"}}}, {"spec", api::json::parse(spec)}});
    u.pod = api::object::make({{"metadata", {{"name", "web"}, {"namespace", "default"}, {"uid", "u1"}}}});
    u.directory = pod();
    return share(std::move(u));
  }
  template <class... Ts> std::string ask(Ts... xs) {
    caf::scoped_actor self{sys};
    std::string out;
    auto failed = [&](caf::error& e) {
      out = "error: " + (e.context().empty() ? to_string(e) : e.context().get_as<std::string>(0));
    };
    auto answer = self->request(plugin, seconds(60), std::move(xs)...);
    if constexpr (sizeof...(Ts) > 0 &&
                  std::is_same_v<std::tuple_element_t<0, std::tuple<Ts...>>, kubelet::publish_atom>)
      answer.receive([&](const std::string& path) { out = path; }, failed);
    else
      answer.receive([] {}, failed);
    return out;
  }
  std::string publish(std::string_view spec) { return ask(kubelet::publish_atom::value, use(spec)); }
  std::string release() { return ask(kubelet::unpublish_atom::value, pod()); }
  [[nodiscard]] std::vector<std::string> calls() const {
    std::vector<std::string> out;
    std::ifstream in(home / "calls");
    for (std::string line; std::getline(in, line);)
      out.push_back(line);
    return out;
  }
};

constexpr std::string_view share_spec = R"({"nfs":{"server":"s","path":"/x"}})";

TEST_F(mounter_test, a_share_is_mounted_and_taken_off) {
  auto at = pod() + "/volumes/kubernetes.io~nfs/v";
  EXPECT_EQ(publish(share_spec), at);
  EXPECT_EQ(publish(share_spec), at) << "once more";
  EXPECT_EQ(release(), "");
  EXPECT_EQ(release(), "");
  EXPECT_EQ(calls(), (std::vector<std::string>{"mount -t nfs s:/x " + at, "stat -t " + at, "umount " + at}));
  EXPECT_FALSE(fs::exists(at));
}

struct mounter_timeout_test : mounter_test {
  mounter_timeout_test() { timeout = seconds(1); }
};

TEST_F(mounter_timeout_test, a_server_that_is_gone_holds_up_nobody) {
  program("mount", "sleep 1000");
  auto begun = std::chrono::steady_clock::now();
  caf::scoped_actor other{sys};
  auto waiting = other->request(plugin, seconds(60), kubelet::publish_atom::value, use(share_spec));
  EXPECT_EQ(release(), "") << "the pod ends meanwhile";
  waiting.receive([](const std::string&) { ADD_FAILURE(); }, [](caf::error&) {});
  EXPECT_NE(publish(share_spec).find("mount failed: timed out\nMounting command: mount"), std::string::npos);
  program("mount", "for at; do :; done; echo \"1 1 0:9 / $at rw - nfs s rw\" >> " + table());
  for (int tries = 0; publish(share_spec).starts_with("error"); ++tries)
    ASSERT_LT(tries, 20);
  program("stat", "sleep 1000");
  EXPECT_EQ(publish(share_spec), "error: s:/x did not respond");
  program("umount", "[ $1 = -i ] || sleep 1000; : > " + table());
  EXPECT_EQ(release(), "") << "by force";
  EXPECT_LT(std::chrono::steady_clock::now() - begun, seconds(30));
}

TEST_F(mounter_test, tells_what_the_programs_said) {
  program("mount", "echo mount.nfs: access denied; exit 32");
  auto why = publish(share_spec);
  EXPECT_NE(why.find("mount failed: exit status 32"), std::string::npos) << why;
  EXPECT_NE(why.find("Output: mount.nfs: access denied"), std::string::npos) << why;
}

TEST_F(mounter_test, an_empty_disk_is_formatted_and_the_last_pod_logs_out) {
  auto device = home / "disks/ip-10.0.0.1:3260-iscsi-iqn.t:a-lun-1";
  std::ofstream(device).flush();
  auto spec = R"({"iscsi":{"targetPortal":"10.0.0.1","iqn":"iqn.t:a","lun":1}})";
  auto at = pod() + "/volumes/kubernetes.io~iscsi/v";
  ASSERT_EQ(publish(spec), at);
  EXPECT_EQ(release(), "");
  auto all = calls();
  auto place = [&](const std::string& line) { return std::ranges::find(all, line) - all.begin(); };
  EXPECT_LT(place("iscsiadm -m node -p 10.0.0.1:3260 -T iqn.t:a -I default --login"),
            place("mkfs.ext4 -F -m0 " + device.string()));
  EXPECT_LT(place("mkfs.ext4 -F -m0 " + device.string()), place("mount -t ext4 " + device.string() + " " + at));
  EXPECT_LT(place("umount " + at), place("iscsiadm -m node -p 10.0.0.1:3260 -T iqn.t:a -I default --logout"));
  EXPECT_LT(place("iscsiadm -m node -p 10.0.0.1:3260 -T iqn.t:a -I default --logout"), std::ssize(all));
  EXPECT_TRUE(fs::is_empty(home / "plugins/kubernetes.io/iscsi"));
}

TEST_F(mounter_test, a_disk_with_data_is_never_formatted) {
  std::ofstream(home / "disks/ip-10.0.0.1:3260-iscsi-iqn.t:a-lun-1").flush();
  program("blkid", "echo TYPE=xfs");
  program("mount", "exit 32");
  auto why = publish(R"({"iscsi":{"targetPortal":"10.0.0.1","iqn":"iqn.t:a","lun":1}})");
  EXPECT_NE(why.find("The disk has xfs, not ext4."), std::string::npos) << why;
  for (auto& line : calls())
    EXPECT_FALSE(line.starts_with("mkfs")) << line;
}

TEST_F(mounter_test, a_missing_program_is_named) {
  fs::remove(home / "bin/iscsiadm");
  if (!net::process::find_program("iscsiadm").empty()) GTEST_SKIP() << "the host has it";
  auto why = publish(R"({"iscsi":{"targetPortal":"10.0.0.1","iqn":"iqn.t:a","lun":1}})");
  EXPECT_NE(why.find("exec: \"iscsiadm\": executable file not found in $PATH"), std::string::npos) << why;
}

TEST_F(mounter_test, a_directory_of_the_node_is_used_as_it_is) {
  EXPECT_EQ(publish(R"({"local":{"path":"/tmp"}})"), "/tmp");
  EXPECT_EQ(publish(R"({"local":{"path":"/none"}})"), "error: path \"/none\" does not exist");
  EXPECT_EQ(release(), "");
  EXPECT_TRUE(calls().empty());
}

} // namespace
} // namespace troupe::actors::mounts
