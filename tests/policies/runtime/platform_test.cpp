#include "policies/runtime/image.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

/// The variant chosen for a machine from an index with these platforms.
std::string chosen(std::string_view machine, const std::vector<platform>& all) {
  index_document index;
  for (auto& p : all)
    index.manifests.push_back(
        {.digest = platform_text(p), .architecture = p.architecture, .os = p.os, .variant = p.variant});
  auto found = manifest_for(platform_of_machine(machine), index);
  return found ? found->digest : found.error().message();
}

TEST(platform, machines_have_the_names_of_images) {
  EXPECT_EQ(platform_text(platform_of_machine("x86_64")), "linux/amd64");
  EXPECT_EQ(platform_text(platform_of_machine("aarch64")), "linux/arm64");
  EXPECT_EQ(platform_text(platform_of_machine("armv7l")), "linux/arm/v7");
  EXPECT_EQ(platform_text(platform_of_machine("armv6l")), "linux/arm/v6");
  EXPECT_EQ(platform_text(platform_of_machine("riscv64")), "linux/riscv64");
}

TEST(platform, a_node_takes_its_own_variant_or_an_older_one) {
  std::vector<platform> all{{"linux", "arm", "v5"},   {"linux", "arm", "v7"},   {"linux", "amd64", ""},
                            {"linux", "arm64", "v8"}, {"windows", "amd64", ""}, {"linux", "386", ""}};
  EXPECT_EQ(chosen("x86_64", all), "linux/amd64");
  EXPECT_EQ(chosen("aarch64", all), "linux/arm64/v8");
  EXPECT_EQ(chosen("armv7l", all), "linux/arm/v7");
  EXPECT_EQ(chosen("armv6l", all), "linux/arm/v5");
  EXPECT_EQ(chosen("aarch64", {{"linux", "arm", "v6"}, {"linux", "arm", "v7"}}), "linux/arm/v7");
  EXPECT_EQ(chosen("x86_64", {{"windows", "amd64", ""}, {"linux", "386", ""}}), "linux/386");
  EXPECT_EQ(chosen("x86_64", {{"", "", ""}, {"linux", "amd64", ""}}), "linux/amd64");
}

TEST(platform, the_error_says_what_there_is) {
  EXPECT_EQ(chosen("x86_64", {{"linux", "arm64", "v8"}, {"linux", "arm", ""}, {"unknown", "unknown", ""}}),
            "no match for platform in manifest: the node is linux/amd64, the image is for linux/arm64, linux/arm/v7");
}

TEST(platform, variants_in_an_archive_are_one_image) {
  index_document index;
  auto add = [&](std::string digest, std::string name, std::string architecture) {
    index.manifests.push_back(
        {.digest = std::move(digest), .name = std::move(name), .architecture = std::move(architecture)});
  };
  add("1", "a", "arm64");
  add("2", "b", "");
  add("3", "a", "amd64");
  add("4", "", "");
  add("5", "", "");
  std::string all;
  auto found = images_for(platform_of_machine("x86_64"), index);
  ASSERT_TRUE(found);
  for (auto& d : *found)
    all += d.digest;
  EXPECT_EQ(all, "3245");
  add("6", "c", "s390x");
  EXPECT_FALSE(images_for(platform_of_machine("x86_64"), index));
}

} // namespace
} // namespace troupe::policies::oci
