#include "storage/log/watermark.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/log/journal_file.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sstream>

namespace troupe::storage::log {

namespace {

/// The size is fixed and less than a sector, so overwriting the line is atomic.
std::string watermark_line(journal_position end) {
  const auto position = fmt::format("{:08x} {:08x}", end.file, end.offset);
  return fmt::format("{} {:08x}\n", position, engine::crc32c(position));
}

} // namespace

engine::result<void> watermark::check(journal_position end) {
  std::error_code error;
  if (path_.empty() || (!std::filesystem::exists(path_, error) && !error)) return {};
  auto opened = journal_file::open(path_);
  if (!opened) return tl::unexpected(opened.error());
  file_ = std::move(*opened);
  const auto line = file_->read(0, std::min<std::uint64_t>(file_->size(), watermark_line({}).size()));
  if (!line) return tl::unexpected(line.error());
  journal_position synced;
  std::istringstream(*line) >> std::hex >> synced.file >> synced.offset;
  const bool is_valid = *line == watermark_line(synced);
  if (is_valid && synced <= end) return {};
  const auto cause = is_valid ? fmt::format("acknowledged writes are lost: the journal ends at offset {} of file {}, "
                                            "but it was synced up to offset {} of file {}",
                                            end.offset, end.file, synced.offset, synced.file)
                              : "the journal cannot be checked for lost writes, because its watermark is damaged";
  return engine::failure(engine::error{
      engine::errc::damaged,
      fmt::format("{} (without a backup or another member, delete {} to skip this check)", cause, path_)});
}

engine::result<void> watermark::advance(journal_position end) {
  if (path_.empty()) return {};
  const auto line = watermark_line(end);
  const auto written =
      file_ ? file_->write(0, line)
            : journal_file::create(path_, line, line.size()).map([this](auto created) { file_ = std::move(created); });
  // The node reports a full disk, and must still commit deletions. The previous watermark remains a lower bound.
  return !written && written.error().code == engine::errc::no_space ? engine::result<void>() : written;
}

} // namespace troupe::storage::log
