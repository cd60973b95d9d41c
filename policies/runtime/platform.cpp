#include "policies/runtime/platform.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>
#include <vector>

namespace troupe::policies::oci {

namespace {

constexpr std::pair<std::string_view, std::string_view> names_of_architectures[] = {
    {"x86_64", "amd64"},      {"x86-64", "amd64"},       {"i386", "386"},      {"i486", "386"},
    {"i586", "386"},          {"i686", "386"},           {"aarch64", "arm64"}, {"ppc64el", "ppc64le"},
    {"mips64el", "mips64le"}, {"loongarch64", "loong64"}};

/// One name for each platform: images and kernels have several.
platform normal(platform p) {
  for (auto& [other, name] : names_of_architectures)
    if (p.architecture == other) p.architecture = name;
  if (p.os.empty()) p.os = "linux";
  if (!p.variant.empty() && p.variant[0] >= '0' && p.variant[0] <= '9') p.variant.insert(0, "v");
  if (p.architecture == "armhf") p = {p.os, "arm", "v7"};
  if (p.architecture == "armel") p = {p.os, "arm", "v6"};
  if (p.architecture == "arm" && p.variant.empty()) p.variant = "v7";
  if ((p.architecture == "arm64" && p.variant == "v8") || (p.architecture == "amd64" && p.variant == "v1"))
    p.variant.clear();
  return p;
}

/// What a node runs, the best first: older variants too, and programs of 32 bits.
std::vector<platform> runnable(const platform& node) {
  std::vector<platform> out{node};
  auto add = [&](std::string_view architecture, int variant) {
    for (; variant >= 5; --variant)
      out.push_back({node.os, std::string(architecture), fmt::format("v{}", variant)});
  };
  if (node.architecture == "arm") add("arm", node.variant.size() == 2 ? node.variant[1] - '0' - 1 : 0);
  if (node.architecture == "arm64") add("arm", 8);
  if (node.architecture == "amd64") out.push_back({node.os, "386", ""});
  return out;
}

} // namespace

platform platform_of_machine(std::string_view machine) {
  if (machine.starts_with("armv") && machine.size() > 4)
    return normal({"linux", "arm", fmt::format("v{}", machine[4])});
  return normal({"linux", std::string(machine), ""});
}

std::string platform_text(const platform& p) {
  return fmt::format("{}/{}{}{}", p.os, p.architecture, p.variant.empty() ? "" : "/", p.variant);
}

std::optional<unsigned> platform_distance(const platform& node, const platform& image) {
  auto all = runnable(normal(node));
  auto found = std::find(all.begin(), all.end(), normal(image));
  if (found == all.end()) return std::nullopt;
  return static_cast<unsigned>(found - all.begin());
}

error_or<descriptor> manifest_for(const platform& node, const index_document& index) {
  constexpr unsigned unnamed = 1000;
  const descriptor* best = nullptr;
  unsigned least = unnamed + 1;
  std::string others;
  for (auto& d : index.manifests) {
    platform p{d.os, d.architecture, d.variant};
    auto distance = d.architecture.empty() ? std::optional(unnamed) : platform_distance(node, p);
    // What describes an image instead of being one is for the platform unknown/unknown.
    if (d.architecture != "unknown") others += (others.empty() ? "" : ", ") + platform_text(normal(std::move(p)));
    if (!distance || *distance >= least) continue;
    least = *distance;
    best = &d;
  }
  if (best) return *best;
  return failure(fmt::format("no match for platform in manifest: the node is {}, the image is for {}",
                             platform_text(node), others.empty() ? "none" : others));
}

error_or<std::vector<descriptor>> images_for(const platform& node, const index_document& index) {
  std::vector<descriptor> out;
  std::map<std::string, index_document> variants; // By name, in the place of the first.
  for (auto& d : index.manifests) {
    if (d.architecture.empty()) {
      out.push_back(d);
      continue;
    }
    auto& same = variants[d.name].manifests;
    if (same.empty()) out.push_back(d);
    same.push_back(d);
  }
  for (auto& d : out) {
    if (d.architecture.empty()) continue;
    auto best = manifest_for(node, variants[d.name]);
    if (!best) return tl::unexpected(best.error());
    d = *best;
  }
  return out;
}

} // namespace troupe::policies::oci
