#include "policies/kubelet/volumes/host_mount.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <sstream>

namespace troupe::policies::volumes {

namespace {

/// Blanks and the like are written as "\040".
std::string plain_path(std::string_view text) {
  std::string out;
  auto octal = [](char c) { return c >= '0' && c <= '7'; };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 3 < text.size() && std::all_of(&text[i + 1], &text[i + 1] + 3, octal)) {
      out += static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + (text[i + 3] - '0'));
      i += 3;
    } else {
      out += text[i];
    }
  }
  return out;
}

} // namespace

std::vector<mount_entry> parse_mount_table(std::string_view text) {
  std::vector<mount_entry> out;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string id, parent, device, root, path, word;
    fields >> id >> parent >> device >> root >> path;
    while (fields >> word && word != "-") {
    }
    std::string type;
    if (fields >> type) out.push_back({plain_path(path), std::move(type), std::move(device)});
  }
  return out;
}

std::vector<std::string> mounts_of_pod(const std::vector<mount_entry>& all, std::string_view directory) {
  std::vector<std::string> out;
  std::set<std::string_view> disks; // A subPath keeps the file system of its disk mounted.
  for (const auto& each : all) {
    if (!each.path.starts_with(fmt::format("{}/", directory))) continue;
    auto rest = std::string_view(each.path).substr(directory.size());
    bool ours =
        std::ranges::any_of(std::initializer_list<std::string_view>{"nfs", "iscsi", "local-volume"}, [&](auto kind) {
          return rest.starts_with(fmt::format("/volumes/kubernetes.io~{}/", kind));
        });
    if (ours) disks.insert(each.device);
    const bool is_sub_path = rest.substr(0, rest.rfind('/')).ends_with("/subpaths") && disks.contains(each.device);
    if (ours || is_sub_path || each.type.starts_with("nfs")) out.push_back(each.path);
  }
  std::ranges::reverse(out);
  return out;
}

} // namespace troupe::policies::volumes
