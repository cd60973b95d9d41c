#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "tests/actors/runtime/archive.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

namespace fs = std::filesystem;

struct image_store_test : testing::Test {
  fs::path dir = fs::temp_directory_path() / ("image-store-test-" + std::to_string(::getpid()));
  std::optional<image_store> store;
  layer_limits limits;
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root: unpacks into a root directory of its own";
    fs::create_directories(dir / "target");
    store.emplace((dir / "images").string());
  }
  void TearDown() override { fs::remove_all(dir); }

  std::string write(const std::string& name, const std::string& content) {
    fs::create_directories((dir / name).parent_path());
    EXPECT_TRUE(files::write((dir / name).string(), content));
    return (dir / name).string();
  }
  error_or<> unpack(const std::string& archive, const std::string& diff_id = {}, const std::string& digest = {}) {
    fs::remove_all(dir / "target");
    fs::create_directories(dir / "target");
    unpack_guard guard(dir / "images", {}, limits);
    return unpack_layer(blocks_of_file(write("layer", archive), digest).value(), diff_id, dir / "target", guard);
  }
  std::string in_target(const std::string& name) {
    return files::read((dir / "target" / name).string()).value_or("missing");
  }

  std::string blob(const std::string& content) {
    auto digest = digest_of(content);
    write("L/blobs/sha256/" + digest.substr(7), content);
    return digest;
  }
  /// An OCI layout with one image of these layers.
  std::string layout(const std::vector<std::string>& layers, const std::string& name,
                     const std::string& wrong_diff_id = {}) {
    fs::remove_all(dir / "L");
    std::string diffs, descriptors;
    for (auto& l : layers) {
      auto digest = blob(l);
      diffs += fmt::format("{}\"{}\"", diffs.empty() ? "" : ",", wrong_diff_id.empty() ? digest : wrong_diff_id);
      descriptors += fmt::format(R"({}{{"digest":"{}","size":1}})", descriptors.empty() ? "" : ",", digest);
    }
    auto config = blob(fmt::format(R"({{"config":{{"Cmd":["sh"],"User":"5"}},"rootfs":{{"diff_ids":[{}]}}}})", diffs));
    auto manifest = blob(fmt::format(R"({{"config":{{"digest":"{}"}},"layers":[{}]}})", config, descriptors));
    write(
        "L/index.json",
        fmt::format(R"({{"manifests":[{{"digest":"{}","annotations":{{"org.opencontainers.image.ref.name":"{}"}}}}]}})",
                    manifest, name));
    return (dir / "L").string();
  }
};

TEST_F(image_store_test, files_links_and_directories_are_unpacked) {
  ASSERT_TRUE(unpack(tar({{.path = "./", .type = 'd'},
                          {.path = "a/b", .content = "text"},
                          {.path = "/abs", .content = "x"},
                          {.path = "hard", .type = 'h', .target = "a/b"},
                          {.path = "soft", .type = 'l', .target = "/a/b"}})));
  EXPECT_EQ(in_target("a/b"), "text");
  EXPECT_EQ(in_target("abs"), "x");
  EXPECT_EQ(in_target("hard"), "text");
  EXPECT_EQ(fs::read_symlink(dir / "target/soft"), "/a/b");
}

TEST_F(image_store_test, a_layer_may_end_with_the_last_byte_of_its_last_file) {
  const auto whole = tar({{.path = "a", .content = "text"}}), bare = whole.substr(0, whole.rfind("text") + 4);
  ASSERT_TRUE(unpack(bare, digest_of(bare)));
  EXPECT_EQ(in_target("a"), "text");
  EXPECT_FALSE(unpack(bare.substr(0, bare.size() - 1), digest_of(bare)));
}

TEST_F(image_store_test, whiteouts_become_the_marks_of_the_overlay) {
  ASSERT_TRUE(unpack(tar({{.path = "d/.wh.gone"},
                          {.path = "o/.wh..wh..opq"},
                          {.path = "o/new", .content = "n"},
                          {.path = ".wh..wh.plnk"}})));
  struct stat s {};
  ASSERT_EQ(::lstat((dir / "target/d/gone").c_str(), &s), 0);
  EXPECT_TRUE(S_ISCHR(s.st_mode));
  EXPECT_EQ(s.st_rdev, 0u);
  char value[8] = {};
  EXPECT_EQ(::getxattr((dir / "target/o").c_str(), "trusted.overlay.opaque", value, sizeof value), 1);
  EXPECT_EQ(value[0], 'y');
  EXPECT_FALSE(fs::exists(dir / "target/.wh..wh.plnk"));
}

TEST_F(image_store_test, nothing_is_written_outside_of_the_layer) {
  auto outside = (dir / "outside").string();
  fs::create_directories(outside);
  write("victim", "safe");
  std::vector<std::pair<std::string, std::vector<entry>>> attacks = {
      {"parent directories", {{.path = "../victim", .content = "evil"}}},
      {"hidden parent directories", {{.path = "a/../../victim", .content = "evil"}}},
      {"a link, then a file through it",
       {{.path = "l", .type = 'l', .target = outside}, {.path = "l/evil", .content = "evil"}}},
      {"a relative link", {{.path = "l", .type = 'l', .target = "../outside"}, {.path = "l/evil", .content = "evil"}}},
      {"a link to a file, then the file",
       {{.path = "l", .type = 'l', .target = (dir / "victim").string()}, {.path = "l", .content = "evil"}}},
      {"a hard link out", {{.path = "h", .type = 'h', .target = "../victim"}, {.path = "h", .content = "evil"}}},
      {"an absolute hard link", {{.path = "h", .type = 'h', .target = (dir / "victim").string()}}},
      {"a hard link to a link",
       {{.path = "l", .type = 'l', .target = (dir / "victim").string()}, {.path = "h", .type = 'h', .target = "l"}}},
      {"a whiteout out", {{.path = "../.wh.victim"}}},
      {"a whiteout through a link", {{.path = "l", .type = 'l', .target = outside}, {.path = "l/.wh.x"}}},
      {"an opaque mark through a link", {{.path = "l", .type = 'l', .target = outside}, {.path = "l/.wh..wh..opq"}}},
  };
  fs::permissions(dir / "victim", fs::perms::owner_read);
  for (auto& [name, entries] : attacks) {
    (void)unpack(tar(entries));
    EXPECT_EQ(files::read((dir / "victim").string()).value_or("gone"), "safe") << name;
    EXPECT_TRUE(fs::status(dir / "victim").permissions() == fs::perms::owner_read) << name;
    EXPECT_TRUE(fs::is_empty(outside)) << name;
    char value[8];
    EXPECT_LT(::getxattr(outside.c_str(), "trusted.overlay.opaque", value, sizeof value), 0) << name;
  }
  EXPECT_FALSE(unpack(tar({{.path = "../x"}}))) << "and it is an error";
}

TEST_F(image_store_test, a_layer_with_another_digest_is_refused) {
  auto archive = tar({{.path = "a"}});
  EXPECT_TRUE(unpack(archive, digest_of(archive)));
  EXPECT_FALSE(unpack(archive, digest_of("x")));
  EXPECT_TRUE(unpack(archive, {}, digest_of(archive)));
  EXPECT_FALSE(unpack(archive, {}, digest_of("x")));
}

TEST_F(image_store_test, damaged_archives_are_errors_or_harmless) {
  auto archive = tar({{.path = "a", .content = std::string(3000, 'x')},
                      {.path = "l", .type = 'l', .target = "../victim"},
                      {.path = "d", .type = 'd'}});
  write("victim", "safe");
  std::mt19937_64 random(9);
  for (int i = 0; i < 150; ++i) {
    auto text = archive;
    for (auto n = random() % 8 + 1; n > 0; --n) text[random() % 2048] = static_cast<char>(random());
    if (random() % 4 == 0) text.resize(random() % text.size());
    (void)unpack(text);
  }
  EXPECT_EQ(files::read((dir / "victim").string()).value_or("gone"), "safe");
}

TEST_F(image_store_test, an_image_is_loaded_found_and_removed_with_its_layers) {
  auto names = store->load(layout({tar({{.path = "a"}}), tar({{.path = "b"}})}, "bb:1"));
  ASSERT_TRUE(names) << names.error();
  EXPECT_EQ(*names, std::vector<std::string>{"docker.io/library/bb:1"});
  auto found = store->find("bb:1");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->layers.size(), 2u);
  EXPECT_EQ(found->cmd, std::vector<std::string>{"sh"});
  EXPECT_EQ(found->info().user, 5);
  EXPECT_TRUE(store->find(found->id));
  EXPECT_TRUE(store->find(found->id.substr(7, 13)));
  EXPECT_TRUE(store->find(found->digests.at(0)));
  EXPECT_FALSE(store->find("bb:2"));
  EXPECT_EQ(files::names(store->layer_root()).size(), 2u);
  EXPECT_TRUE(store->remove("bb:1"));
  EXPECT_FALSE(store->find("bb:1"));
  EXPECT_TRUE(files::names(store->layer_root()).empty());
  EXPECT_TRUE(store->remove("bb:1")) << "may be repeated";
}

TEST_F(image_store_test, a_tag_moves_and_shared_layers_stay) {
  auto base = tar({{.path = "base"}});
  ASSERT_TRUE(store->load(layout({base}, "bb:1")));
  auto first = store->find("bb:1")->id;
  ASSERT_TRUE(store->load(layout({base, tar({{.path = "more"}})}, "bb:1")));
  EXPECT_NE(store->find("bb:1")->id, first);
  EXPECT_TRUE(store->find(first)->tags.empty());
  ASSERT_TRUE(store->remove(first));
  EXPECT_EQ(files::names(store->layer_root()).size(), 2u);
}

TEST_F(image_store_test, a_layout_that_lies_is_refused_and_leaves_nothing) {
  EXPECT_FALSE(store->load(layout({tar({{.path = "a"}})}, "bb:1", digest_of("other"))));
  auto good = layout({tar({{.path = "a"}})}, "bb:1");
  for (auto& name : files::names(good + "/blobs/sha256")) {
    layout({tar({{.path = "a"}})}, "bb:1");
    write("L/blobs/sha256/" + name, "changed");
    EXPECT_FALSE(store->load(good)) << name;
  }
  EXPECT_FALSE(store->load((dir / "nowhere").string()));
  EXPECT_FALSE(store->load(write("noise", "this is no archive")));
  EXPECT_TRUE(store->list().empty());
  EXPECT_TRUE(files::names(store->layer_root()).empty());
  EXPECT_TRUE(files::names((dir / "images/tmp").string()).empty());
}

TEST_F(image_store_test, a_docker_archive_is_loaded_also_when_its_layers_are_links) {
  auto layer = tar({{.path = "a", .content = "x"}});
  auto config = fmt::format(R"({{"config":{{}},"rootfs":{{"diff_ids":["{}"]}}}})", digest_of(layer));
  auto saved = R"([{"Config":"c.json","RepoTags":["web:2"],"Layers":["1/layer.tar"]}])";
  auto path = write("saved.tar", tar({{.path = "c.json", .content = config},
                                      {.path = "x.tar", .content = layer},
                                      {.path = "1/layer.tar", .type = 'l', .target = "../x.tar"},
                                      {.path = "manifest.json", .content = saved}}));
  auto names = store->load(path);
  ASSERT_TRUE(names) << names.error();
  EXPECT_EQ(*names, std::vector<std::string>{"docker.io/library/web:2"});
  auto evil = write("evil.tar", tar({{.path = "c.json", .content = config},
                                     {.path = "1/layer.tar", .type = 'l', .target = "/etc/passwd"},
                                     {.path = "manifest.json", .content = saved}}));
  fs::remove_all(dir / "images/l");
  fs::create_directories(dir / "images/l");
  EXPECT_FALSE(store->load(evil));
}

TEST_F(image_store_test, layers_come_in_every_compression) {
  std::vector<entry> files{{.path = "a", .content = std::string(3'000'000, 'x')}, {.path = "b", .content = "text"}};
  auto plain = tar(files);
  for (auto how : {packing::none, packing::gzip, packing::zstd, packing::xz}) {
    ASSERT_TRUE(unpack(tar(files, how), digest_of(plain))) << static_cast<int>(how);
    EXPECT_EQ(in_target("a").size(), 3'000'000u);
    EXPECT_EQ(in_target("b"), "text");
  }
  // Programs that compress with several threads write several parts.
  auto half = plain.size() / 2;
  auto parts = gzipped(plain.substr(0, half)) + gzipped(plain.substr(half));
  ASSERT_TRUE(unpack(parts, digest_of(plain)));
  EXPECT_EQ(in_target("b"), "text");
  for (auto cut : {1u, 9u, 100u})
    EXPECT_FALSE(unpack(parts.substr(0, parts.size() - cut), digest_of(plain))) << cut;
  auto damaged = parts;
  damaged[parts.size() / 3] ^= 1;
  EXPECT_FALSE(unpack(damaged, digest_of(plain)));
}

TEST_F(image_store_test, a_layout_of_several_platforms_gives_the_nodes_own) {
  auto other = machine_platform().architecture == "s390x" ? "amd64" : "s390x";
  layout({tar({{.path = "wrong"}})}, "bb:1");
  auto entry_of = [&](const std::string& architecture) {
    auto index = policies::oci::parse_index(files::read((dir / "L/index.json").string()).value());
    return fmt::format(R"({{"digest":"{}","platform":{{"os":"linux","architecture":"{}"}}}})",
                       index->manifests.at(0).digest, architecture);
  };
  auto wrong = entry_of(other);
  fs::rename(dir / "L", dir / "M");
  layout({tar({{.path = "right"}})}, "bb:1");
  auto right = entry_of(machine_platform().architecture);
  fs::copy(dir / "M/blobs", dir / "L/blobs", fs::copy_options::recursive | fs::copy_options::skip_existing);
  auto index = [&](const std::string& entries) {
    auto digest = blob(fmt::format(R"({{"manifests":[{}]}})", entries));
    write("L/index.json", fmt::format(R"({{"manifests":[{{"digest":"{}","mediaType":)"
                                      R"("application/vnd.oci.image.index.v1+json","annotations":)"
                                      R"({{"org.opencontainers.image.ref.name":"bb:1"}}}}]}})",
                                      digest));
    return (dir / "L").string();
  };
  ASSERT_TRUE(store->load(index(wrong + "," + right)));
  auto layer = store->layer_root() + "/" + image_store::layer_name(store->find("bb:1")->layers.at(0));
  EXPECT_TRUE(fs::exists(layer + "/right"));
  auto refused = store->load(index(wrong));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message().find("the image is for linux/" + std::string(other)), std::string::npos)
      << refused.error();
}

TEST_F(image_store_test, the_nesting_of_indexes_is_limited) {
  const auto path = layout({tar({{.path = "a"}})}, "bb:1");
  for (int depth = 1; depth <= 9; ++depth) {
    const auto inner = blob(files::read(path + "/index.json").value());
    write("L/index.json",
          R"({"manifests":[{"mediaType":"application/vnd.oci.image.index.v1+json","digest":")" + inner + "\"}]}");
    if (depth >= 8) {
      EXPECT_EQ(store->load(path).has_value(), depth == 8) << depth;
    }
  }
}

TEST_F(image_store_test, the_size_of_imported_documents_is_limited) {
  const auto path = layout({tar({{.path = "a"}})}, "bb:1");
  const auto padded = blob(files::read(path + "/index.json").value() + std::string(9 << 20, ' '));
  write("L/index.json",
        R"({"manifests":[{"mediaType":"application/vnd.oci.image.index.v1+json","digest":")" + padded + "\"}]}");
  EXPECT_FALSE(store->load(path));
}

TEST_F(image_store_test, images_survive_the_loss_of_either_index_file) {
  ASSERT_TRUE(store->load(layout({tar({{.path = "a"}})}, "bb:1")));
  for (auto* name : {"images/index.json", "images/index.backup.json", "images/index.json"}) {
    fs::resize_file(dir / name, 5);
    store->clean();
    EXPECT_TRUE(store->find("bb:1")) << name;
  }
  for (auto* name : {"images/index.json", "images/index.backup.json"}) fs::remove(dir / name);
  store->clean();
  EXPECT_EQ(files::names(store->layer_root()).size(), 1u) << "without an index, no layer is known to be unused";
}

TEST_F(image_store_test, unfinished_work_of_dead_processes_is_removed) {
  fs::create_directories(dir / "images/tmp/999999999-1");
  fs::create_directories(dir / "images/tmp/abcdef");
  fs::create_directories(dir / ("images/tmp/" + std::to_string(::getpid()) + "-0")); // The PID was reused.
  const work_directory in_use((dir / "images").string());
  store->clean();
  EXPECT_EQ(files::names((dir / "images/tmp").string()), std::vector{fs::path(in_use.path()).filename().string()});
  ASSERT_TRUE(files::make_directories(dir / "images/tmp/999999999-2") && files::write(dir / "bad.tar", "no archive"));
  EXPECT_FALSE(store->load(dir / "bad.tar"));
  EXPECT_EQ(files::names(dir / "images/tmp").size(), 1U) << "an import removes what an interrupted one has left";
}

TEST_F(image_store_test, a_layer_has_limits_for_its_size_and_its_files) {
  limits = {.bytes = 1 << 20, .entries = 4};
  const auto error_of = [&](const std::string& archive) {
    const auto done = unpack(gzipped(archive));
    return done ? "" : done.error().message();
  };
  EXPECT_EQ(error_of(tar({{.path = "a/b/c", .content = std::string(900'000, '\0')}})), "");
  const std::string too_large = "the unpacked size exceeds the limit of 1 MiB";
  EXPECT_EQ(error_of(tar({{.path = "a", .content = std::string(2 << 20, '\0')}})), too_large);
  EXPECT_EQ(error_of(tar({{.path = "a"}}) + std::string(2 << 20, '\0')), too_large);
  const std::string too_many = "the number of files exceeds the limit of 4";
  EXPECT_EQ(error_of(tar({{.path = "a"}, {.path = "b"}, {.path = "c"}, {.path = "d"}, {.path = "e"}})), too_many);
  EXPECT_EQ(error_of(tar({{.path = "a/b/c/d/e"}})), too_many);
}

TEST_F(image_store_test, the_list_of_implied_directories_is_bounded) {
  std::string parent;
  for (int i = 0; i < 14; ++i)
    parent += std::string(250, 'a') + "/";
  std::vector<entry> entries;
  for (int i = 0; i < 16; ++i) {
    auto path = parent + std::to_string(i);
    for (int depth = 0; depth < 150; ++depth)
      path += "/d";
    entries.push_back({.path = path});
    entries.push_back({.path = "b" + path.substr(1)});
  }
  const auto done = unpack(tar(entries));
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code(), error_code::limit_exceeded);
}

TEST_F(image_store_test, an_import_leaves_the_reserve_free) {
  ASSERT_TRUE((image_reserve{.bytes = fs::space(dir).capacity}.save(dir / "images")));
  const auto small = tar({{.path = "small"}}), large = tar({{.path = "large", .content = std::string(9 << 20, '\0')}});
  for (const auto& source : {layout({small, large}, "large:1"), write("large.tar.gz", gzipped(large))}) {
    const auto loaded = store->load(source);
    ASSERT_FALSE(loaded);
    EXPECT_EQ(loaded.error().code(), error_code::no_space) << loaded.error().message();
    EXPECT_TRUE(fs::is_empty(store->layer_root()) && fs::is_empty(dir / "images/tmp"));
  }
  write("images/tmp/1-1/left-by-a-killed-import", "");
  EXPECT_TRUE(store->load(layout({small}, "small:1")));
  EXPECT_TRUE(fs::is_empty(dir / "images/tmp"));
}

} // namespace
} // namespace troupe::actors::runtime
