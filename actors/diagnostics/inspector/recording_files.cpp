#include "actors/diagnostics/inspector/recording_files.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/diagnostics/inspector/recording.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fstream>

namespace troupe::actors::inspector {

namespace {

std::string recordings_directory(const std::string& data_dir) { return data_dir + "/logs/recordings"; }

std::string recording_file(const std::string& data_dir, std::uint64_t id) {
  return fmt::format("{}/{}.json", recordings_directory(data_dir), id);
}

} // namespace

error_or<std::vector<std::uint64_t>> saved_recording_ids(const std::string& data_dir) {
  std::vector<std::uint64_t> ids;
  std::error_code code;
  const auto path = recordings_directory(data_dir);
  for (std::filesystem::directory_iterator at(path, code), end; !code && at != end; at.increment(code)) {
    const auto id = text::parse_integer<std::uint64_t>(at->path().stem().string());
    if (id && at->path().extension() == ".json") ids.push_back(*id);
  }
  if (code && code != std::errc::no_such_file_or_directory)
    return failure(fmt::format("cannot list {}: {}", path, code.message()));
  std::sort(ids.rbegin(), ids.rend());
  return ids;
}

error_or<api::json::object> read_recording(const std::string& data_dir, std::uint64_t id) {
  std::ifstream file(recording_file(data_dir, id));
  if (!file) return failure(fmt::format("cannot open recording {}; 'troupe inspect recording' lists all", id));
  std::string content(policies::inspection::recording_bytes_max, '\0');
  file.read(content.data(), std::ssize(content));
  content.resize(static_cast<std::size_t>(file.gcount()));
  auto parsed = api::parse_untrusted(content);
  if (!parsed) return failure(fmt::format("recording {} is damaged", id));
  return std::move(*parsed);
}

error_or<std::uint64_t> write_recording(const std::string& data_dir, std::string_view content) {
  const auto ids = saved_recording_ids(data_dir);
  if (!ids) return tl::make_unexpected(ids.error());
  for (auto i = policies::inspection::saved_recordings_max - 1; i < ids->size(); ++i) {
    std::error_code code;
    std::filesystem::remove(recording_file(data_dir, (*ids)[i]), code);
    if (code) return failure(fmt::format("cannot delete recording {}: {}", (*ids)[i], code.message()));
  }
  const std::uint64_t id = ids->empty() ? 1 : ids->front() + 1;
  const auto written = storage::files::replace(recording_file(data_dir, id), content,
                                               storage::files::durability::power_failure, {.parent_mode = 0700});
  if (!written) return failure(written.error().message);
  return id;
}

} // namespace troupe::actors::inspector
