#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include "net/owned/directory.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <gtest/gtest.h>
#include <iterator>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace troupe::actors::kubelet {
namespace {

namespace fs = std::filesystem;
using policies::node::volume_kind;

const auto noon = *api::parse_time("2026-11-22T12:00:00Z");

struct pod_files : ::testing::Test {
  fs::path root = fs::temp_directory_path() / ("troupe-files-" + std::to_string(::getpid()));
  pod_files() { fs::create_directories(root); }
  ~pod_files() override {
    const net::owned::directory all(root);
    EXPECT_TRUE(all.unmount_content() && all.remove_self());
  }
  /// Whether a disk actor with these directories accepts the request to delete a pod's directory and logs.
  static bool removes(const fs::path& pods_dir, const fs::path& logs_dir, const fs::path& pod, const fs::path& logs) {
    caf::actor_system_config config;
    caf::actor_system system{config};
    caf::scoped_actor self{system};
    const auto files = system.spawn(disk, environment::production(), pods_dir.string(), logs_dir.string());
    bool done = false;
    self->request(files, std::chrono::seconds(60), remove_atom::value, pod.string(), logs.string())
        .receive([&] { done = true; }, [](caf::error&) {});
    caf::anon_send_exit(files, caf::exit_reason::kill);
    return done;
  }
  static std::string read(const fs::path& p) {
    std::ifstream in(p, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  static unsigned mode(const fs::path& p) {
    struct stat st {};
    return ::stat(p.c_str(), &st) == 0 ? st.st_mode & 07777 : 0;
  }
};

TEST_F(pod_files, content_is_replaced_as_a_whole_and_old_files_go) {
  auto v = (root / "v").string();
  write_content(v, {{"a", {"1", 0644}}, {"d/x", {"2", 0400}}}, -1, noon);
  EXPECT_EQ(read(root / "v/a"), "1");
  EXPECT_EQ(read(root / "v/d/x"), "2");
  EXPECT_EQ(mode(root / "v/d/x"), 0400u);
  EXPECT_TRUE(fs::is_symlink(root / "v/a"));
  auto first = fs::read_symlink(root / "v/..data");
  write_content(v, {{"a", {"1", 0644}}, {"d/x", {"2", 0400}}}, -1, noon + std::chrono::seconds(1));
  EXPECT_EQ(fs::read_symlink(root / "v/..data"), first) << "nothing changed";
  write_content(v, {{"b", {"3", 0600}}}, -1, noon + std::chrono::seconds(2));
  EXPECT_EQ(read(root / "v/b"), "3");
  EXPECT_FALSE(fs::exists(fs::symlink_status(root / "v/a")));
  EXPECT_FALSE(fs::exists(root / "v" / first)) << "the old directory is gone";
}

TEST_F(pod_files, an_interrupted_update_of_content_is_completed) {
  const policies::node::volume_files files{{"a", {"1", 0644}}};
  write_content((root / "v").string(), files, -1, noon);
  fs::rename(root / "v/a", root / "v/stale");
  fs::create_directories(root / "v/..2026_old/d");
  fs::create_directory(root / "v/nested-mount-point");
  write_content((root / "v").string(), files, -1, noon);
  EXPECT_EQ(read(root / "v/a"), "1");
  EXPECT_FALSE(fs::is_symlink(root / "v/stale"));
  EXPECT_FALSE(fs::exists(root / "v/..2026_old"));
  EXPECT_TRUE(fs::exists(root / "v/nested-mount-point"));
}

TEST_F(pod_files, a_file_is_never_empty_while_it_is_written_again) {
  const auto hosts = root / "etc-hosts";
  const std::string text = "127.0.0.1 localhost\n";
  write_file(hosts, text + "10.0.0.1 added-by-a-container\n", 0644);
  write_file(hosts, text, 0644);
  auto writer = std::async(std::launch::async, [&] {
    for (int i = 0; i < 500; ++i) write_file(hosts, text, 0644);
  });
  do ASSERT_EQ(read(hosts), text);
  while (writer.wait_for(std::chrono::seconds(0)) != std::future_status::ready);
  writer.get();
}

TEST_F(pod_files, the_group_of_a_pod_gets_its_volume_and_nothing_behind_a_link) {
  write_file((root / "v/d/file").string(), "", 0400);
  write_file((root / "outside/file").string(), "", 0400);
  fs::create_directory_symlink(root / "outside", root / "v/directory-link");
  fs::create_symlink(root / "outside/file", root / "v/file-link");
  give_to_group((root / "v").string(), ::getegid(), policies::node::group_change::always);
  EXPECT_EQ(mode(root / "v/d/file"), 0660u);
  EXPECT_EQ(mode(root / "v/d") & 02770, 02770u);
  EXPECT_EQ(mode(root / "outside/file"), 0400u);
  EXPECT_EQ(mode(root / "outside") & 02000, 0u);
}

TEST_F(pod_files, only_a_slow_change_of_the_group_is_not_repeated) {
  volume_use use{.what = {.name = "v"}, .directory = root / "pod", .group = ::getegid()};
  use.change = policies::node::group_change::always;
  for (const auto& [slow, expected] : {std::pair{600, 0660U}, {0, 0660U}, {0, 0600U}}) {
    write_file(root / "v/file", "", 0600);
    give_to_group(root / "v", use, {}, std::chrono::seconds(slow));
    EXPECT_EQ(mode(root / "v/file"), expected);
  }
}

TEST_F(pod_files, an_empty_dir_is_open_to_all_users) {
  make_volume({{"e", volume_kind::empty, (root / "e").string(), {}, 0, {}, false}, {}}, -1, noon);
  EXPECT_EQ(mode(root / "e"), 0777u);
}

/// The mask of the program is closed; what containers of any user walk must not be.
TEST_F(pod_files, volumes_are_open_to_all_users_of_containers_whatever_the_umask) {
  auto before = ::umask(077);
  auto place = [&](const char* name, volume_kind kind) {
    return policies::node::volume_place{name, kind, (root / name).string(), {}, 0, {}, false};
  };
  make_volume({place("c", volume_kind::content), {{"deep/down/x", {"1", 0644}}}}, -1, noon);
  make_volume({place("new/host", volume_kind::host_path), {}}, -1, noon);
  make_volume({place("e", volume_kind::empty), {}}, -1, noon);
  ::umask(before);
  EXPECT_EQ(mode(root / "c"), 0777u);
  for (auto path : {"c/deep", "c/deep/down", "new", "new/host"})
    EXPECT_EQ(mode(root / path), 0755u) << path;
  EXPECT_EQ(mode(root / "c/deep/down/x"), 0644u);
  EXPECT_EQ(mode(root / "e"), 0777u);
}

TEST_F(pod_files, secrets_are_written_to_memory_or_not_at_all) {
  volume_order secret{{"s", volume_kind::content, (root / "s").string(), {}, 0, {}, true}, {{"word", {"hush", 0400}}}};
  try {
    make_volume(secret, -1, noon);
  } catch (const std::runtime_error&) {
    EXPECT_FALSE(fs::exists(root / "s/word")) << "this machine does not let us mount";
    return;
  }
  EXPECT_EQ(read(root / "s/word"), "hush");
  struct statfs where {};
  ASSERT_EQ(::statfs((root / "s").c_str(), &where), 0);
  EXPECT_EQ(where.f_type, TMPFS_MAGIC);
}

TEST_F(pod_files, host_paths_are_made_or_refused_by_type) {
  auto order = [&](std::string path, std::string type) {
    return volume_order{{"h", volume_kind::host_path, (root / path).string(), std::move(type), 0, {}, false}, {}};
  };
  make_volume(order("new", "DirectoryOrCreate"), -1, noon);
  EXPECT_TRUE(fs::is_directory(root / "new"));
  make_volume(order("file", "FileOrCreate"), -1, noon);
  EXPECT_TRUE(fs::is_regular_file(root / "file"));
  EXPECT_THROW(make_volume(order("file", "Directory"), -1, noon), std::runtime_error);
  EXPECT_THROW(make_volume(order("none", "File"), -1, noon), std::runtime_error);
}

TEST_F(pod_files, sub_paths_are_made_inside_and_no_link_leads_out) {
  fs::create_directories(root / "v");
  write_file((root / "secret").string(), "s", 0600);
  fs::create_symlink(root / "secret", root / "v/out");
  fs::create_symlink("../..", root / "v/up");
  fs::create_symlink("in", root / "v/link");
  policies::node::planned_mount m;
  m.mount.host_path = (root / "v").string();
  m.mount.container_path = "/x";
  m.sub_path = "a/b";
  auto resolved = resolve_mounts({m}, "").mounts;
  EXPECT_EQ(resolved[0].host_path, fs::canonical(root / "v/a/b").string());
  for (auto bad : {"out", "up", "up/etc"}) {
    m.sub_path = bad;
    EXPECT_THROW((void)resolve_mounts({m}, ""), std::runtime_error) << bad;
  }
  fs::create_directories(root / "v/in");
  m.sub_path = "link";
  EXPECT_EQ(resolve_mounts({m}, "").mounts[0].host_path, fs::canonical(root / "v/in").string())
      << "links that stay inside are fine";
}

TEST_F(pod_files, files_for_variables_are_read_inside_their_volume_only) {
  fs::create_directories(root / "v/d");
  std::ofstream(root / "v/d/env") << "K='1'";
  std::ofstream(root / "secret") << "K='2'";
  fs::create_symlink("d/env", root / "v/inside");
  fs::create_symlink("../secret", root / "v/outside");
  auto v = (root / "v").string();
  auto texts = read_env_files({{{"v", "d/env"}, v}, {{"v", "inside"}, v}, {{"v", "outside"}, v}, {{"v", "none"}, v}});
  EXPECT_EQ((texts[{"v", "d/env"}]), "K='1'");
  EXPECT_EQ((texts[{"v", "inside"}]), "K='1'");
  EXPECT_EQ((texts[{"v", "outside"}]), std::nullopt);
  EXPECT_EQ((texts[{"v", "none"}]), std::nullopt);
  EXPECT_THROW((void)read_env_files({{{"v", "d"}, v}}), std::runtime_error);
  write_file(v + "/large", std::string(900'000, 'a'), 0600);
  env_file_places aliases;
  for (std::string path = "large"; aliases.size() < 5; path.insert(0, "./"))
    aliases.push_back({{"v", path}, v});
  EXPECT_THROW((void)read_env_files(aliases), std::runtime_error);
}

TEST_F(pod_files, a_pinned_sub_path_is_unmounted_before_its_pod_is_removed) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root to mount";
  fs::create_directories(root / "outside/keep");
  write_file((root / "outside/keep/file").string(), "data", 0600);
  policies::node::planned_mount m;
  m.mount.host_path = (root / "outside").string();
  m.sub_path = "keep";
  auto pins = (root / "pod/pins").string();
  EXPECT_THROW((void)resolve_mounts({m}, pins), std::runtime_error) << "a deleted pod must not reappear";
  fs::create_directory(root / "pod");
  auto resolved = resolve_mounts({m}, pins).mounts;
  if (resolved[0].host_path != pins + "/0") GTEST_SKIP() << "this machine does not let us mount";
  EXPECT_EQ(read(fs::path(resolved[0].host_path) / "file"), "data");
  fs::rename(root / "outside/keep", root / "outside/moved");
  EXPECT_EQ(read(fs::path(resolved[0].host_path) / "file"), "data") << "the name is not resolved again";
  fs::rename(root / "outside/moved", root / "outside/keep");
  m.sub_path = "keep/file";
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(read(resolve_mounts({m}, pins).mounts[0].host_path), "data");
  EXPECT_TRUE(removes(root, "", root / "pod", ""));
  EXPECT_FALSE(fs::exists(root / "pod"));
  EXPECT_EQ(read(root / "outside/keep/file"), "data") << "nothing is deleted through a mount";
}

TEST_F(pod_files, the_disk_actor_deletes_only_below_its_own_directories) {
  const auto pods = root / "pods", logs = root / "logs";
  const std::vector kept{pods / "a/file", logs / "a/file", root / "pods-2/a/file", root / "other/a/file"};
  for (auto& file : kept) write_file(file, "data", 0600);
  fs::create_directory_symlink(root / "other", pods / "link");
  fs::create_directory_symlink(root / "other", logs / "link");
  for (auto* path : {"other", "pods-2/a", "pods", "pods/", "pods/../other", "pods/link/a", "logs/a"})
    EXPECT_FALSE(removes(pods, logs, root / path, "")) << path;
  for (auto* path : {"other", "logs", "logs/", "logs/../other", "logs/link/a", "pods/a"})
    removes(pods, logs, "", root / path);
  EXPECT_FALSE(removes("", "", root / "other", ""));
  for (auto& file : kept) EXPECT_EQ(read(file), "data") << file;
  EXPECT_TRUE(removes(pods, logs, pods / "a", logs / "a"));
  EXPECT_FALSE(fs::exists(pods / "a") || fs::exists(logs / "a"));
}

TEST_F(pod_files, node_logs_are_listed_and_read) {
  write_file(root / "pods/a <b>.log", "0123456789", 0644);
  fs::create_symlink("pods/a <b>.log", root / "link");
  EXPECT_NE(read_node_log(root, "").body.find(R"(<a href="pods/">pods/</a>)"), std::string::npos);
  EXPECT_NE(read_node_log(root, "/pods").body.find(R"("a%20%3Cb%3E.log">a &lt;b>.log<)"), std::string::npos);
  EXPECT_EQ(read_node_log(root, "/pods/a%20%3Cb%3E.log").body, "0123456789");
  EXPECT_EQ(read_node_log(root, "/link", 4).body, "[the first 6 bytes are omitted]\n6789");
}

TEST_F(pod_files, node_logs_serve_nothing_outside_their_directory) {
  const auto logs = root / "log";
  write_file(root / "secret", "x", 0644);
  fs::create_directory(logs);
  fs::create_symlink(root / "secret", logs / "absolute");
  fs::create_symlink("..", logs / "up");
  ASSERT_EQ(::mkfifo((logs / "fifo").c_str(), 0600), 0);
  for (const auto* path : {"/../secret", "/%2e%2e%2fsecret", "/absolute", "/up", "/up/secret", "/fifo", "/missing"})
    EXPECT_EQ(read_node_log(logs, path).code, 404U) << path;
  EXPECT_EQ(read_node_log(logs, "/a%00").code, 400U);
}

TEST_F(pod_files, mount_points_among_the_files_of_a_volume_survive_its_updates) {
  const auto volume = root / "v";
  write_content(volume, {{"a", {"1"}}, {"d/x", {"1"}}, {"d/old", {"1"}}}, -1, noon);
  const std::vector<std::string> mount_points{"a", "d/x", "d/extra"};
  for (const auto& path : mount_points) {
    create_content_mount_point(volume, path, false);
    fs::create_hard_link(fs::canonical(volume / path), root / fs::path(path).filename());
  }
  EXPECT_EQ(read(volume / "d/old"), "1");
  write_content(volume, {{"a", {"2"}}, {"d/new", {"2"}}}, -1, noon + std::chrono::seconds(1));
  for (const auto& path : mount_points)
    EXPECT_TRUE(fs::equivalent(volume / path, root / fs::path(path).filename())) << path;
  EXPECT_EQ(read(volume / "a") + read(volume / "d/new") + read(volume / "d/x"), "22") << "as other containers see it";
  EXPECT_FALSE(fs::is_symlink(volume / "d/old"));
  EXPECT_THROW(create_content_mount_point(volume, "..data/x", true), std::runtime_error);
}

TEST_F(pod_files, a_write_that_keeps_failing_does_not_fill_the_volume) {
  for (int second = 0; second < 3; ++second)
    EXPECT_ANY_THROW(write_content(root, {{"a", {"1"}}, {"a/b", {"2"}}}, -1, noon + std::chrono::seconds(second)));
  EXPECT_EQ(disk_use(root, 100, true), 3);
}

TEST_F(pod_files, a_sub_path_may_be_an_absolute_link_into_its_volume) {
  fs::create_directories(root / "v/real");
  fs::create_symlink(root / "v/real", root / "v/link");
  const policies::node::planned_mount mount{{root / "v", "/data"}, "link/new"};
  EXPECT_TRUE(fs::equivalent(resolve_mounts({mount}, "").mounts[0].host_path, root / "v/real/new"));
}

TEST_F(pod_files, an_interrupted_change_of_ownership_leaves_the_root_unchanged) {
  write_file(root / "file", "", 0600);
  const std::stop_source deleted;
  deleted.request_stop();
  EXPECT_ANY_THROW(give_to_group(root, ::getgid(), policies::node::group_change::always, deleted.get_token()));
  EXPECT_EQ(mode(root) & 02000, 0U);
}

} // namespace
} // namespace troupe::actors::kubelet
