#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include "policies/api/cel/time_zones.hpp"
#include <atomic>
#include <chrono>

namespace troupe::policies::cel {

namespace {

value shifted(const value& time, std::int64_t nanos, int sign) {
  return timestamp_value(time.integer + sign * (nanos / nanos_per_second),
                         std::int64_t(time.size) + sign * (nanos % nanos_per_second));
}

value time_between(const call& c) {
  std::int64_t nanos = 0;
  if (__builtin_mul_overflow(c[0].integer - c[1].integer, nanos_per_second, &nanos))
    return error_value("integer overflow");
  return add_numbers(duration_value(nanos), duration_value(std::int64_t(c[0].size) - std::int64_t(c[1].size)));
}

std::atomic<time_zone_loader> zone_loader{nullptr};

std::optional<std::int64_t> named_zone_offset(const call& c) {
  constexpr std::uint64_t file_lookup_work = 200;
  constexpr std::size_t name_bytes_max = 255;
  const auto load = zone_loader.load();
  if (!load || c[1].text().size() > name_bytes_max) return std::nullopt;
  c.run.work(file_lookup_work);
  const auto zone = load(std::string(c[1].text()));
  if (!zone) return std::nullopt;
  return zone->At(absl::FromUnixSeconds(c[0].integer)).offset;
}

/// Returns the seconds by which a zone such as "Europe/Paris" or "-08:00" is ahead of UTC at the timestamp.
std::optional<std::int64_t> zone_offset(const call& c) {
  const auto zone = c[1].text();
  if (zone.empty() || zone == "UTC" || zone == "Etc/UTC" || zone == "GMT") return 0;
  if (zone.find(':') == zone.npos) return named_zone_offset(c);
  const int sign = zone[0] == '-' ? -1 : 1;
  const auto parts = split(zone.substr(zone[0] == '-' || zone[0] == '+', 8), ':');
  const auto hours = parse_integer<std::uint8_t>(parts[0]), minutes = parse_integer<std::uint8_t>(parts.back());
  if (parts.size() != 2 || !hours || !minutes) return std::nullopt;
  return sign * (*hours * 3600 + *minutes * 60);
}

value part_of_time(const call& c) {
  const auto offset = c.count() == 2 ? zone_offset(c) : 0;
  if (!offset) return c.run.error("unknown time zone " + std::string(c[1].text()));
  const std::chrono::sys_seconds local{std::chrono::seconds(c[0].integer + *offset)};
  const auto midnight = std::chrono::floor<std::chrono::days>(local);
  const std::chrono::year_month_day date(midnight);
  const auto seconds = (local - midnight).count();
  const auto name = c.chosen.name;
  if (name == "getFullYear") return int_value(int(date.year()));
  if (name == "getMonth") return int_value(unsigned(date.month()) - 1);
  if (name == "getDayOfYear") return int_value((midnight - std::chrono::sys_days(date.year() / 1 / 1)).count());
  if (name == "getDayOfMonth") return int_value(unsigned(date.day()) - 1);
  if (name == "getDate") return int_value(unsigned(date.day()));
  if (name == "getDayOfWeek") return int_value(std::chrono::weekday(midnight).c_encoding());
  if (name == "getHours") return int_value(seconds / 3600);
  if (name == "getMinutes") return int_value(seconds / 60 % 60);
  if (name == "getSeconds") return int_value(seconds % 60);
  return int_value(std::int64_t(c[0].size) / 1'000'000);
}

template <std::int64_t Unit> value duration_getter(const call& c) { return int_value(c[0].integer / Unit); }

constexpr declaration time_table[] = {
    {"_+_(timestamp, duration) -> timestamp", [](const call& c) { return shifted(c[0], c[1].integer, 1); }},
    {"_+_(duration, timestamp) -> timestamp", [](const call& c) { return shifted(c[1], c[0].integer, 1); }},
    {"_-_(timestamp, duration) -> timestamp", [](const call& c) { return shifted(c[0], c[1].integer, -1); }},
    {"_-_(timestamp, timestamp) -> duration", time_between},
    {"duration::getHours() -> int", duration_getter<3600 * nanos_per_second>},
    {"duration::getMinutes() -> int", duration_getter<60 * nanos_per_second>},
    {"duration::getSeconds() -> int", duration_getter<nanos_per_second>},
    {"duration::getMilliseconds() -> int", duration_getter<1'000'000>},
    {"timestamp::getFullYear|getMonth|getDayOfYear|getDayOfMonth|getDate|getDayOfWeek() -> int", part_of_time},
    {"timestamp::getFullYear|getMonth|getDayOfYear|getDayOfMonth|getDate|getDayOfWeek(string) -> int", part_of_time},
    {"timestamp::getHours|getMinutes|getSeconds|getMilliseconds() -> int", part_of_time},
    {"timestamp::getHours|getMinutes|getSeconds|getMilliseconds(string) -> int", part_of_time},
};

} // namespace

void set_time_zone_loader(time_zone_loader loader) { zone_loader = loader; }

std::span<const declaration> time_functions() { return time_table; }

value timestamp_value(std::int64_t seconds, std::int64_t nanos) {
  constexpr std::int64_t first_second = -62'135'596'800, last_second = 253'402'300'799;
  if (nanos < 0) nanos += nanos_per_second, --seconds;
  if (nanos >= nanos_per_second) nanos -= nanos_per_second, ++seconds;
  if (seconds < first_second || seconds > last_second) return error_value("timestamp overflow");
  return {.kind = kind::timestamp, .integer = seconds, .size = std::size_t(nanos)};
}

} // namespace troupe::policies::cel
