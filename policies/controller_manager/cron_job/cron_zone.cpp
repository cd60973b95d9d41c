#include "policies/controller_manager/cron_job/cron_zone.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

constexpr std::size_t header_size = 44;

std::int64_t big_endian(std::string_view bytes) {
  // The first byte has the sign.
  std::int64_t out = static_cast<signed char>(bytes.front());
  for (char c : bytes.substr(1)) out = out * 256 + static_cast<unsigned char>(c);
  return out;
}

/// The header of one of the two blocks of a file: the older one has times of four bytes, the other of eight.
struct zone_block {
  std::size_t utc_marks = 0, standard_marks = 0, leaps = 0, times = 0, types = 0, letters = 0;

  static std::optional<zone_block> read(std::string_view file) {
    if (file.size() < header_size || !file.starts_with("TZif")) return std::nullopt;
    zone_block out;
    std::size_t at = 20;
    for (auto* count : {&out.utc_marks, &out.standard_marks, &out.leaps, &out.times, &out.types, &out.letters}) {
      auto value = big_endian(file.substr(at, 4));
      if (value < 0 || value > 100'000) return std::nullopt;
      *count = static_cast<std::size_t>(value);
      at += 4;
    }
    return out;
  }
  [[nodiscard]] std::size_t size(std::size_t time_size) const {
    return times * (time_size + 1) + types * 6 + letters + leaps * (time_size + 4) + standard_marks + utc_marks;
  }
};

} // namespace

std::optional<cron_zone> cron_zone::parse(std::string_view file) {
  auto old = zone_block::read(file);
  if (!old || file[4] < '2') return std::nullopt;
  file.remove_prefix(std::min(file.size(), header_size + old->size(4)));
  auto block = zone_block::read(file);
  constexpr std::size_t time_size = 8;
  if (!block || block->types == 0 || file.size() < header_size + block->size(time_size)) return std::nullopt;
  auto data = file.substr(header_size);
  auto offset_of = [&](std::size_t type) {
    return seconds(big_endian(data.substr(block->times * (time_size + 1) + type * 6, 4)));
  };
  cron_zone out;
  out.before_ = offset_of(0);
  for (std::size_t i = 0; i < block->times; ++i) {
    auto type = static_cast<unsigned char>(data[block->times * time_size + i]);
    if (type >= block->types) return std::nullopt;
    out.changes_.push_back({sys_seconds(seconds(big_endian(data.substr(i * time_size, time_size)))), offset_of(type)});
  }
  auto footer = data.substr(block->size(time_size));
  if (footer.starts_with('\n')) footer.remove_prefix(1);
  footer = footer.substr(0, footer.find('\n'));
  if (!footer.empty()) out.after_ = cron_zone_rule::parse(footer);
  return out;
}

seconds cron_zone::offset_at(sys_seconds t) const {
  auto next = std::ranges::upper_bound(changes_, t, {}, &change::at);
  if (next == changes_.end() && after_) return after_->offset_at(t);
  return next == changes_.begin() ? before_ : std::prev(next)->offset;
}

} // namespace troupe::policies::controllers
