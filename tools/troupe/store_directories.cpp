#include "tools/troupe/store_directories.hpp"
#include "tools/options/command_error.hpp"
#include <algorithm>
#include <ctime>
#include <fmt/chrono.h>
#include <spdlog/spdlog.h>

namespace troupe::tools {

std::vector<std::filesystem::path> stores_in(const std::filesystem::path& data_dir) {
  std::vector<std::filesystem::path> out;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
    const auto name = entry.path().filename().string();
    if (name == "store" || name.starts_with("store-")) out.push_back(entry.path());
  }
  if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory)
    throw command_error(fmt::format("cannot read {}: {}", data_dir.string(), error.message()));
  std::sort(out.rbegin(), out.rend()); // Without "store" there is no cluster, so an interrupted move is harmless.
  return out;
}

void move_stores(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::filesystem::create_directories(to, error);
  for (const auto& each : stores_in(from)) {
    if (!error) std::filesystem::rename(each, to / each.filename(), error);
    if (error == std::errc::device_or_resource_busy)
      throw command_error(fmt::format("cannot move {}, because it is a mount point; unmount it and try again. With the "
                                      "node stopped, you can then move the new store's files to that disk",
                                      each.string()));
    if (error)
      throw command_error(fmt::format("cannot move {} to {}: {}", each.string(), to.string(), error.message()));
  }
}

std::string set_stores_aside(const std::filesystem::path& data_dir, std::int64_t now_seconds) {
  if (stores_in(data_dir).empty()) return {};
  const auto name = fmt::format("replaced-{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(now_seconds)));
  auto aside = data_dir / name;
  for (int attempt = 2; !stores_in(aside).empty(); ++attempt)
    aside = data_dir / fmt::format("{}-{}", name, attempt);
  move_stores(data_dir, aside);
  return aside.string();
}

void set_released_stores_aside(const std::filesystem::path& data_dir) {
  if (const auto aside = set_stores_aside(data_dir, std::time(nullptr)); !aside.empty())
    spdlog::info("troupe: store_set_aside path={}", aside);
}

} // namespace troupe::tools
