#include "actors/runtime/embedded/root_path.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "net/registry/digest.hpp"
#include "tests/actors/runtime/archive.hpp"
#include <dlfcn.h>
#include <filesystem>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {
namespace {

struct layer_stack_test : testing::Test {
  std::filesystem::path dir = std::filesystem::temp_directory_path() / ("layer-stack-" + std::to_string(::getpid()));
  layer_store store{dir / "images"};

  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "setting the owners of files needs root";
  }
  void TearDown() override { std::filesystem::remove_all(dir); }

  /// Stores a layer and returns its digest.
  std::string add(const std::vector<entry>& entries) {
    const auto archive = tar(entries), id = net::registry::digest_of(archive);
    EXPECT_TRUE(files::write(dir / "layer", archive));
    unpack_guard guard(dir / "images");
    auto kept = store.keep(layer_store::hold(store), id, guard, {}, [&] { return blocks_of_file(dir / "layer", {}); });
    EXPECT_TRUE(kept) << kept.error();
    return id;
  }
  static std::pair<unsigned, unsigned> mode_and_owner(const std::filesystem::path& path) {
    struct stat s{};
    EXPECT_EQ(::lstat(path.c_str(), &s), 0) << path;
    return {s.st_mode & 07777, s.st_uid};
  }
};

TEST_F(layer_stack_test, directories_without_an_entry_are_recorded_by_their_real_path) {
  const auto id = add({{.path = "a/b/file"},
                       {.path = "a", .type = 'd'},
                       {.path = "link", .type = 'l', .target = "/a/../c"},
                       {.path = "link/file", .content = "x"},
                       {.path = "gone/d/file"},
                       {.path = "gone", .content = "replaced"}});
  const auto layer = store.root() + "/" + layer_store::name_of(id);
  EXPECT_EQ(store.implied_in(id), (implied_directories{"a/b", "c"}));
  EXPECT_EQ(files::read(layer + "/c/file"), "x");
  EXPECT_EQ(files::read(layer + "/gone"), "replaced");
  EXPECT_EQ(mode_and_owner(layer + "/c"), std::pair(0755u, 0u));
  store.sweep({});
  EXPECT_TRUE(store.implied_in(id).empty());
}

TEST_F(layer_stack_test, a_repeated_layer_is_stacked_once_at_its_topmost_place) {
  const auto twice = add({{.path = "a"}}), between = add({{.path = "b"}});
  EXPECT_EQ(stack_layers(store, {twice, between, twice}, dir / "extra").value(),
            (std::vector{layer_store::name_of(twice), layer_store::name_of(between)}));
}

TEST_F(layer_stack_test, a_shared_layer_inherits_its_directories_from_each_image) {
  const auto shared = add({{.path = "home/app/file"}, {.path = "hidden/file"}}), top = add({{.path = ".wh.hidden"}});
  for (unsigned owner : {1000u, 2000u}) {
    const auto base = add({{.path = "home", .type = 'd', .mode = 0711},
                           {.path = "home/app", .type = 'd', .mode = 0750, .owner = owner},
                           {.path = "hidden", .type = 'd', .mode = 0700}});
    const auto extra = dir / std::to_string(owner);
    EXPECT_EQ(stack_layers(store, {base, shared, top}, extra).value().at(0), extra.native());
    EXPECT_EQ(mode_and_owner(extra / "home/app"), std::pair(0750u, owner));
    EXPECT_EQ(mode_and_owner(extra / "home"), std::pair(0711u, 0u));
    EXPECT_FALSE(std::filesystem::exists(extra / "hidden"));
  }
}

TEST(root_path, files_and_directories_open_but_devices_do_not) {
  EXPECT_TRUE(files::open_in_root("/proc", "version", O_RDONLY));
  EXPECT_TRUE(files::open_in_root("/", "dev", O_RDONLY | O_DIRECTORY));
  EXPECT_TRUE(files::open_in_root("/dev", "null", O_PATH));
  EXPECT_FALSE(files::open_in_root("/dev", "null", O_RDONLY));
}

TEST(root_path, a_file_that_cannot_be_examined_is_not_missing) {
  const std::string root = std::filesystem::canonical(std::filesystem::temp_directory_path());
  EXPECT_EQ(resolve_in_root(root, "/"), "/");
  EXPECT_FALSE(resolve_in_root(root, "/troupe-missing/file"));
  if (dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace")) GTEST_SKIP() << "the sanitizers need file descriptors";
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none{0, usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  EXPECT_THROW((void)resolve_in_root(root, "/"), std::system_error);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
}

} // namespace
} // namespace troupe::actors::runtime
