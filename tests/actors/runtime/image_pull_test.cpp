#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/registry_settings.hpp"
#include "tests/actors/runtime/archive.hpp"
#include "tests/support/registry/registry.hpp"
#include <atomic>
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <thread>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

namespace fs = std::filesystem;
using tests::registry;

struct image_pull_test : testing::Test {
  fs::path dir = fs::temp_directory_path() / ("image-pull-test-" + std::to_string(::getpid()));
  std::unique_ptr<image_store> store;
  registry origin;
  std::string name = origin.address() + "/team/web:1";

  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root: unpacks into a root directory of its own";
    store = std::make_unique<image_store>((dir / "images").string());
  }
  void TearDown() override { fs::remove_all(dir); }

  /// Layers of a few hundred kilobytes that do not compress, each with one file of that name.
  void offer(const std::vector<std::string>& files, const std::string& tag = "1") {
    std::vector<std::string> packed, plain;
    for (auto& file : files) {
      std::string noise(400'000, '\0');
      std::uint32_t x = static_cast<unsigned char>(file[0]);
      for (auto& c : noise)
        c = static_cast<char>((x = x * 1664525 + 1013904223) >> 24);
      plain.push_back(tar({{.path = file, .content = noise}}));
      packed.push_back(gzipped(plain.back()));
    }
    origin.add_image("team/web", tag, packed, plain);
  }
  const std::shared_ptr<pull_state> progress = std::make_shared<pull_state>();
  std::string pull(std::vector<credentials> secrets = {}) {
    auto got = store->pull({.image = name, .secrets = std::move(secrets)}, progress);
    return got ? fmt::format("{} layers by {}", got->layers.size(), got->opened_by) : got.error().message();
  }
};

TEST_F(image_pull_test, an_image_comes_with_its_layers) {
  offer({"a", "b", "c", "d", "a"});
  EXPECT_EQ(pull(), "5 layers by -1");
  EXPECT_EQ(files::names(store->layer_root()).size(), 4u);
  EXPECT_EQ(origin.count("/blobs/"), 5u) << "each of them once, and the configuration";
  const auto image = store->find(name).value();
  EXPECT_TRUE(fs::exists(store->layer_root() + "/" + image_store::layer_name(image.layers[1]) + "/b"));
  EXPECT_TRUE(store->find(image.digests.at(0)));
  EXPECT_EQ(progress->total.load(), 0u);
  // The same again costs one question.
  auto before = origin.asked().size();
  EXPECT_EQ(pull(), "5 layers by -1");
  EXPECT_EQ(origin.asked().size(), before + 1);
  offer({"a", "b", "e"});
  EXPECT_EQ(pull(), "3 layers by -1");
  EXPECT_EQ(origin.count("/blobs/"), 7u) << "layers that are here are not fetched";
}

TEST_F(image_pull_test, cuts_are_survived_and_what_has_come_stays) {
  offer({"a", "b", "c"});
  origin.behave({.cut_after = 100'000, .cuts = 5});
  EXPECT_EQ(pull(), "3 layers by -1");
  ASSERT_TRUE(store->remove(name));
  EXPECT_TRUE(files::names(store->layer_root()).empty());
}

TEST_F(image_pull_test, a_blob_with_another_digest_is_refused) {
  offer({"a"});
  auto manifest = R"({{"config":{{"digest":"{}"}},"layers":[{{"digest":"{}","size":{}}}]}})";
  auto layer = tar({{.path = "a"}});
  auto config = origin.add_blob(fmt::format(R"({{"rootfs":{{"diff_ids":["{}"]}}}})", digest_of("other")));
  origin.add_manifest("team/web", "1",
                      fmt::format(fmt::runtime(manifest), config, origin.add_blob(layer), layer.size()));
  auto why = pull();
  EXPECT_NE(why.find("failed to extract layer " + digest_of("other")), std::string::npos) << why;
  EXPECT_TRUE(files::names(store->layer_root()).empty());
  EXPECT_TRUE(files::names((dir / "images/tmp").string()).empty());
}

TEST_F(image_pull_test, the_nodes_platform_is_chosen) {
  offer({"a"}, "own");
  auto own = store->pull({.image = origin.address() + "/team/web:own"});
  ASSERT_TRUE(own);
  auto digest = own->digests.at(0).substr(own->digests.at(0).find('@') + 1);
  auto other = machine_platform().architecture == "s390x" ? "amd64" : "s390x";
  auto index = [&](const std::string& architecture) {
    origin.add_manifest(
        "team/web", "1",
        fmt::format(R"({{"manifests":[{{"digest":"{}","platform":{{"os":"linux","architecture":"{}"}}}},)"
                    R"({{"digest":"{}","platform":{{"os":"linux","architecture":"{}"}}}}]}})",
                    digest_of("x"), other, digest, architecture),
        "application/vnd.oci.image.index.v1+json");
  };
  index(machine_platform().architecture);
  EXPECT_EQ(pull(), "1 layers by -1");
  index(other);
  auto why = pull();
  EXPECT_TRUE(why.starts_with("rpc error: code = NotFound desc = failed to pull and unpack image \"" + name +
                              "\": no match for platform in manifest: the node is "))
      << why;
  EXPECT_TRUE(why.ends_with(": not found")) << why;
}

TEST_F(image_pull_test, it_is_told_which_credentials_were_wanted) {
  offer({"a"});
  EXPECT_EQ(pull({{"joe", "wrong"}}), "1 layers by -1") << "nobody asked for them";
  origin.behave({.user = "joe", .password = "secret", .tokens = true});
  EXPECT_EQ(pull({{"joe", "wrong"}, {"joe", "secret"}}), "1 layers by 1");
  EXPECT_NE(pull({{"joe", "wrong"}}).find("failed to authorize"), std::string::npos);
  EXPECT_NE(pull().find("failed to resolve reference \"" + name + "\": "), std::string::npos);
}

TEST_F(image_pull_test, a_mirror_of_the_certs_directory_is_asked_first) {
  registry mirror;
  auto layer = tar({{.path = "m"}});
  mirror.add_image("team/web", "1", {layer});
  fs::create_directories(dir / "certs.d" / origin.address());
  ASSERT_TRUE(files::write((dir / "certs.d" / origin.address() / "hosts.toml").string(),
                           "[host.\"http://" + mirror.address() + "\"]\n"));
  EXPECT_EQ(pull(), "1 layers by -1");
  EXPECT_TRUE(origin.asked().empty());
}

TEST_F(image_pull_test, a_mirror_gets_its_own_login_from_the_files_that_the_node_uses) {
  registry mirror({.user = "me", .password = "word"});
  mirror.add_image("team/web", "1", {tar({{.path = "m"}})});
  const registry_settings node(dir);
  ASSERT_TRUE(node.record(registry_settings::hosts_dir, dir / "hosts"));
  ASSERT_TRUE(node.record(registry_settings::auth_file, dir / "logins"));
  fs::create_directories(dir / "hosts/_default");
  ASSERT_TRUE(files::write(dir / "hosts/_default/hosts.toml", "[host.'http://" + mirror.address() + "']"));
  EXPECT_TRUE(pull().ends_with("/logins were not used: it cannot be read"));
  const auto unclosed = R"({"auths": {")" + mirror.address() + R"(": {"username": "me", "password": "word"}})";
  ASSERT_TRUE(files::write(dir / "logins", unclosed));
  EXPECT_TRUE(pull().ends_with("/logins were not used: it is not a valid JSON object"));
  ASSERT_TRUE(files::write(dir / "logins", "\xEF\xBB\xBF" + unclosed + "}"));
  EXPECT_EQ(pull({{"for", "origin"}}), "1 layers by -1");
  ASSERT_TRUE(node.record(registry_settings::auth_file, ""));
  EXPECT_NE(node.path_of(registry_settings::auth_file).value(), (dir / "logins").string());
  ASSERT_TRUE(files::write(dir / "images/registry-hosts-dir.path", ""));
  EXPECT_NE(pull().find("is unreadable or damaged"), std::string::npos);
}

TEST_F(image_pull_test, a_mirror_gets_its_login_from_a_credential_provider) {
  registry mirror({.user = "me", .password = "word"});
  mirror.add_image("team/web", "1", {tar({{.path = "m"}})});
  fs::create_directories(dir / "certs.d/_default");
  ASSERT_TRUE(files::write(dir / "certs.d/_default/hosts.toml", "[host.'http://" + mirror.address() + "']"));
  const registry_settings node(dir);
  ASSERT_TRUE(node.record(registry_settings::providers_file, dir / "providers"));
  ASSERT_TRUE(node.record(registry_settings::providers_dir, "/usr/bin"));
  EXPECT_TRUE(pull().ends_with("the file cannot be read"));
  const auto configure = [&](std::string_view variable) {
    return files::write(dir / "providers", fmt::format(R"(
apiVersion: kubelet.config.k8s.io/v1
kind: CredentialProviderConfig
providers:
- name: printenv
  apiVersion: credentialprovider.kubelet.k8s.io/v1
  matchImages: ["{0}"]
  defaultCacheDuration: 1m
  args: [{1}]
  env:
  - name: PATH
    value: |
      {{"apiVersion": "credentialprovider.kubelet.k8s.io/v1", "kind": "CredentialProviderResponse",
       "cacheKeyType": "Registry", "auth": {{"{0}": {{"username": "me", "password": "word"}}}}}}
)",
                                                       mirror.address(), variable));
  };
  ASSERT_TRUE(configure("NOT_SET"));
  EXPECT_NE(pull().find("exit code 1"), std::string::npos);
  ASSERT_TRUE(configure("PATH"));
  EXPECT_EQ(pull(), "1 layers by -1");
}

TEST_F(image_pull_test, two_pulls_of_one_image_fetch_each_layer_once) {
  offer({"a", "b", "c"});
  origin.behave({.late = std::chrono::milliseconds(50)});
  image_store other((dir / "images").string()); // As another process would.
  std::thread second([&] { EXPECT_TRUE(other.pull({.image = name})); });
  EXPECT_EQ(pull(), "3 layers by -1");
  second.join();
  EXPECT_EQ(origin.count("/blobs/"), 3u + 2u);
}

TEST_F(image_pull_test, a_pull_ends_when_nobody_waits_for_it) {
  offer({"a"});
  origin.behave({.late = std::chrono::seconds(20)});
  std::thread ender([&] {
    while (origin.count("/blobs/") == 0)
      std::this_thread::yield();
    progress->stop.request_stop();
  });
  EXPECT_NE(pull().find("context canceled"), std::string::npos);
  ender.join();
}

TEST_F(image_pull_test, a_compressed_layer_cannot_take_the_reserve) {
  ASSERT_TRUE((image_reserve{.bytes = fs::space(dir).capacity}.save(dir / "images")));
  const auto small = tar({{.path = "small"}}), large = tar({{.path = "large", .content = std::string(9 << 20, '\0')}});
  origin.add_image("team/web", "1", {gzipped(small), gzipped(large)}, {small, large});
  const auto error = pull();
  EXPECT_NE(error.find("not enough disk space"), std::string::npos) << error;
  EXPECT_TRUE(fs::is_empty(store->layer_root()) && fs::is_empty(dir / "images/tmp"));
}

TEST_F(image_pull_test, a_stalled_pull_does_not_block_a_shared_layer) {
  const auto layer = tar({{.path = "shared"}});
  const auto id = digest_of(layer), file = (dir / "layer").string();
  ASSERT_TRUE(files::write(file, layer));
  layer_store layers(dir / "images");
  const layer_store::hold held(layers);
  const auto open = [&] { return blocks_of_file(file, {}); };
  unpack_guard guard(dir / "images"), canceled(dir / "images", progress->stop.get_token());
  progress->stop.request_stop();
  const auto stall = [&] {
    EXPECT_FALSE(layers.keep(held, id, canceled, std::chrono::hours(1), open));
    EXPECT_TRUE(layers.keep(held, id, guard, std::chrono::milliseconds(40), open));
    return open();
  };
  EXPECT_TRUE(layers.keep(held, id, guard, std::chrono::hours(1), stall));
  EXPECT_TRUE(fs::exists(layers.root() + "/" + layer_store::name_of(id) + "/shared"));
}

/// The number of the request, and its status. The requests are: challenge, token, manifest, configuration and layer.
struct registry_faults : image_pull_test, testing::WithParamInterface<std::tuple<int, int>> {};

TEST_P(registry_faults, a_request_that_hangs_and_then_fails_affects_only_its_own_pull) {
  offer({"a"});
  registry healthy;
  healthy.add_image("other", "1", {tar({{.path = "other"}})});
  const auto other = healthy.address() + "/other:1";
  std::atomic<int> requests = 0;
  const auto inject = [&] {
    if (requests++ != std::get<0>(GetParam())) return 0;
    EXPECT_TRUE(store->pull({.image = other}));
    return std::get<1>(GetParam());
  };
  origin.behave({.user = "joe", .password = "secret", .tokens = true, .on_request = inject});
  const auto first = pull({{"joe", "secret"}});
  EXPECT_TRUE(store->find(other));
  EXPECT_EQ(pull({{"joe", "secret"}}), "1 layers by 0") << first;
  EXPECT_TRUE(files::names((dir / "images/tmp").string()).empty());
}

INSTANTIATE_TEST_SUITE_P(pulls, registry_faults, testing::Combine(testing::Range(0, 5), testing::Values(500, -1)));

} // namespace
} // namespace troupe::actors::runtime
