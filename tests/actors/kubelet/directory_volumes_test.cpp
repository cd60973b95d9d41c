#include "actors/framework/base/environment.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::kubelet {
namespace {

namespace fs = std::filesystem;

struct directory_volumes_test : ::testing::Test {
  fs::path home = fs::temp_directory_path() / ("troupe-volumes-" + std::to_string(::getpid()));
  caf::actor_system_config config;
  caf::actor_system sys{config};
  directory_volumes_actor plugin = sys.spawn(directory_volumes, environment::production(), (home / "volumes").string());
  ~directory_volumes_test() override {
    caf::anon_send_exit(plugin, caf::exit_reason::kill);
    fs::remove_all(home);
  }
  /// What it says; empty: done.
  template <class... Ts> std::string ask(Ts... xs) {
    caf::scoped_actor self{sys};
    std::string out;
    self->request(plugin, std::chrono::seconds(20), std::move(xs)...)
        .receive([] {}, [&](caf::error& e) { out = sys.render(e); });
    return out;
  }
  std::string publish(std::string_view spec, std::int64_t group = -1) {
    volume_use use;
    use.what.volume = api::object::make({{"metadata", {{"name", "v"}}}, {"spec", api::json::parse(spec)}});
    use.group = group;
    if (group >= 0) use.change = policies::node::group_change::always;
    caf::scoped_actor self{sys};
    std::string out;
    self->request(plugin, std::chrono::seconds(20), publish_atom::value, share(std::move(use)))
        .receive([&](const std::string& path) { out = path; }, [&](caf::error& e) { out = sys.render(e); });
    return out;
  }
};

constexpr std::string_view ours = R"({"csi":{"driver":"local.troupe.dev","volumeHandle":"pvc-1"}})";

TEST_F(directory_volumes_test, a_raw_volume_needs_a_device) {
  auto at = [&](std::string_view source) { return publish(R"({"volumeMode":"Block",)" + std::string(source) + "}"); };
  EXPECT_NE(at(R"("local":{"path":"/tmp"})").find("is not a block device"), std::string::npos);
  EXPECT_NE(at(R"("local":{"path":"/none"})").find("does not exist"), std::string::npos);
  EXPECT_NE(at(R"("hostPath":{"path":"/tmp"})").find("no block volume plugin matched"), std::string::npos);
  if (!fs::is_block_file("/dev/loop0")) GTEST_SKIP() << "no loop device";
  EXPECT_EQ(at(R"("local":{"path":"/dev/loop0"})"), "/dev/loop0");
}

TEST_F(directory_volumes_test, a_move_hides_a_volume_only_until_its_rollback) {
  const std::string parent = home / "volumes", hidden = ".move-1f-pvc-1";
  create_directory_volume(parent, "pvc-1", 0);
  permit_hiding(parent, hidden);
  ASSERT_TRUE(hide_volume(parent, hidden, "pvc-1"));
  EXPECT_NE(publish(ours).find("does not exist"), std::string::npos);
  EXPECT_THROW(create_directory_volume(parent, ".existing-pvc-1", 1), std::runtime_error);
  EXPECT_THROW(create_directory_volume(parent, ".move-2e-pvc-1", 0), std::runtime_error);
  permit_hiding(parent, hidden);
  create_directory_volume(parent, hidden, 0);
  EXPECT_THROW((void)hide_volume(parent, hidden, "pvc-1"), std::runtime_error) << "the request came too late";
  delete_directory_volume(parent, hidden);
  EXPECT_EQ(publish(ours), parent + "/pvc-1");
}

TEST_F(directory_volumes_test, a_restore_exchanges_a_volume_unless_it_is_moving) {
  const std::string parent = home / "volumes", path = parent + "/pvc-1", draft = home / "draft",
                    hidden = ".move-1f-pvc-1";
  fs::create_directories(path + "/old");
  fs::create_directories(draft + "/new");
  permit_hiding(parent, hidden);
  EXPECT_THROW(install_volume(draft, path, "pvc-1", true), std::runtime_error);
  ASSERT_TRUE(hide_volume(parent, hidden, "pvc-1"));
  EXPECT_THROW(install_volume(draft, path, "pvc-1", true), std::runtime_error);
  create_directory_volume(parent, hidden, 0);
  EXPECT_THROW(install_volume(draft, path, "pvc-1", false), std::runtime_error);
  install_volume(draft, path, "pvc-1", true);
  EXPECT_TRUE(fs::exists(path + "/new"));
  EXPECT_TRUE(fs::exists(draft + "/old"));
}

TEST_F(directory_volumes_test, punching_holes_changes_neither_content_nor_time) {
  fs::create_directories(home);
  std::string content((4 << 20) + 5, '\0');
  for (const auto at : {65535U, 196608U, 4U << 20})
    content[at] = 'x';
  const auto path = home / "file";
  std::ofstream(path) << content;
  const auto modified = fs::last_write_time(path) - std::chrono::hours(1);
  fs::last_write_time(path, modified);
  punch_zero_blocks(home);
  const auto size = measure_volume(home, [] { return true; });
  ASSERT_TRUE(size.complete) << size.error;
  EXPECT_GT(size.bytes, 0);
  EXPECT_LT(size.bytes, 1 << 20);
  EXPECT_TRUE(fs::last_write_time(path) == modified);
  std::string found;
  std::getline(std::ifstream(path), found);
  EXPECT_TRUE(found == content);
}

TEST_F(directory_volumes_test, a_missing_disk_is_neither_created_nor_taken_for_empty) {
  const std::string parent = home / "volumes", handle = home / "disk/troupe-volumes/pvc-1";
  EXPECT_THROW(create_directory_volume(parent, handle, 0), std::runtime_error);
  EXPECT_THROW(delete_directory_volume(parent, handle), std::runtime_error);
  fs::create_directories(home / "disk");
  create_directory_volume(parent, handle, 0);
  EXPECT_TRUE(fs::is_directory(handle));
  delete_directory_volume(parent, handle);
  EXPECT_TRUE(fs::is_empty(home / "disk/troupe-volumes"));
}

TEST_F(directory_volumes_test, a_volume_is_made_once_and_removed_with_its_content) {
  EXPECT_NE(publish(ours).find("does not exist"), std::string::npos)
      << "a pod never gets an empty volume for a lost one";
  ASSERT_EQ(ask(make_atom::value, std::string("pvc-1"), std::int64_t{1 << 20}), "");
  auto path = publish(ours);
  ASSERT_EQ(path, (home / "volumes/pvc-1").string());
  struct stat s{};
  ASSERT_EQ(::stat(path.c_str(), &s), 0);
  EXPECT_EQ(s.st_mode & 07777, 0777U) << "whatever user a container has";
  std::ofstream(path + "/data") << "kept";
  EXPECT_EQ(ask(make_atom::value, std::string("pvc-1"), std::int64_t{1 << 21}), "");
  EXPECT_TRUE(fs::exists(path + "/data"));
  EXPECT_EQ(ask(remove_atom::value, std::string("pvc-1")), "");
  EXPECT_EQ(ask(remove_atom::value, std::string("pvc-1")), "");
  EXPECT_TRUE(fs::is_empty(home / "volumes"));
}

TEST_F(directory_volumes_test, a_name_leads_nowhere_else) {
  for (std::string name : {"", "..", "../x", "a/b", ".new-x"}) {
    EXPECT_NE(ask(make_atom::value, name, std::int64_t{0}), "") << name;
    EXPECT_NE(ask(remove_atom::value, name), "") << name;
  }
}

TEST_F(directory_volumes_test, a_group_gets_the_whole_volume) {
  if (::geteuid() != 0) GTEST_SKIP() << "giving files away needs root";
  ask(make_atom::value, std::string("pvc-1"), std::int64_t{0});
  auto path = publish(ours);
  fs::create_directories(path + "/deep");
  std::ofstream(path + "/deep/file") << "x";
  fs::permissions(path + "/deep/file", fs::perms(0600));
  publish(ours, 1234);
  struct stat s{};
  ASSERT_EQ(::stat((path + "/deep/file").c_str(), &s), 0);
  EXPECT_EQ(s.st_gid, 1234U);
  EXPECT_EQ(s.st_mode & 07777, 0660U);
  ASSERT_EQ(::stat((path + "/deep").c_str(), &s), 0);
  EXPECT_EQ(s.st_mode & 02070U, 02070U);
}

TEST_F(directory_volumes_test, a_local_volume_is_never_made) {
  auto path = (home / "disk").string();
  EXPECT_NE(publish(R"({"local":{"path":")" + path + "\"}}").find("does not exist"), std::string::npos);
  fs::create_directories(path);
  EXPECT_EQ(publish(R"({"local":{"path":")" + path + "\"}}"), path);
}

} // namespace
} // namespace troupe::actors::kubelet
