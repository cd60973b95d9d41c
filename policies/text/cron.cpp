#include "policies/text/cron.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>
#include <span>

namespace troupe::text {

namespace {

namespace chrono = std::chrono;
using cron_error = std::optional<std::string>;

constexpr std::array<std::string_view, 12> month_names{"jan", "feb", "mar", "apr", "may", "jun",
                                                       "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::array<std::string_view, 7> weekday_names{"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

struct field_bounds {
  int first, last;
  std::span<const std::string_view> names = {}; ///< The names of the values, starting at `first`.
};

cron_error read_cron_value(std::string_view input, const field_bounds& bounds, int& value) {
  const auto name = std::ranges::find_if(bounds.names, [&](auto each) { return iequals(input, each); });
  const auto number = name == bounds.names.end()
                          ? parse_integer<int>(input)
                          : std::optional(bounds.first + static_cast<int>(name - bounds.names.begin()));
  if (!number) return fmt::format("failed to parse int from {0}: strconv.Atoi: parsing \"{0}\": invalid syntax", input);
  if (*number < 0) return fmt::format("negative number ({}) not allowed: {}", *number, input);
  value = *number;
  return {};
}

/// Accepts `*`, `5`, `1-5`, `*/10`, `1-30/5` and `7/10`.
cron_error add_cron_range(std::string_view input, const field_bounds& bounds, cron_expression::field& field) {
  const auto parts = split(input, '/');
  if (parts.size() > 2) return fmt::format("too many slashes: {}", input);
  const bool wildcard = parts[0] == "*" || parts[0] == "?", has_step = parts.size() == 2;
  int first = bounds.first, last = bounds.last, step = 1;
  if (!wildcard) {
    const auto ends = split(parts[0], '-');
    if (auto error = read_cron_value(ends[0], bounds, first)) return error;
    if (ends.size() > 2) return fmt::format("too many hyphens: {}", input);
    if (!has_step) last = first;
    if (auto error = ends.size() == 2 ? read_cron_value(ends[1], bounds, last) : std::nullopt) return error;
  }
  if (auto error = has_step ? read_cron_value(parts[1], {}, step) : std::nullopt) return error;
  if (first < bounds.first)
    return fmt::format("beginning of range ({}) below minimum ({}): {}", first, bounds.first, input);
  if (last > bounds.last) return fmt::format("end of range ({}) above maximum ({}): {}", last, bounds.last, input);
  if (first > last) return fmt::format("beginning of range ({}) beyond end of range ({}): {}", first, last, input);
  if (step == 0) return fmt::format("step of range should be a positive number: {}", input);
  field.wildcard |= wildcard && step == 1;
  for (std::int64_t value = first; value <= last; value += step)
    field.bits |= std::uint64_t{1} << value;
  return {};
}

std::string_view expand_descriptor(std::string_view input) {
  if (input == "@yearly" || input == "@annually") return "0 0 1 1 *";
  if (input == "@monthly") return "0 0 1 * *";
  if (input == "@weekly") return "0 0 * * 0";
  if (input == "@daily" || input == "@midnight") return "0 0 * * *";
  return input == "@hourly" ? "0 * * * *" : input;
}

} // namespace

chrono::seconds utc_offset(absl::TimeZone zone, chrono::sys_seconds time) {
  return chrono::seconds(zone.At(absl::FromUnixSeconds(time.time_since_epoch().count())).offset);
}

error_or<cron_expression> cron_expression::parse(std::string_view input) {
  cron_expression out;
  if (constexpr std::string_view every = "@every "; input.starts_with(every)) {
    const auto argument = input.substr(every.size());
    const auto interval = parse_duration(argument);
    if (!interval)
      return failure(fmt::format("failed to parse duration {}: time: invalid duration \"{}\"", input, argument));
    out.interval_ = std::max(chrono::floor<chrono::seconds>(*interval), chrono::seconds(1));
    return out;
  }
  input = expand_descriptor(input);
  if (input.starts_with('@')) return failure(fmt::format("unrecognized descriptor: {}", input));
  std::vector<std::string_view> words;
  while (!(input = trim_blanks(input)).empty())
    words.push_back(take_while(input, [](char c) { return c != ' ' && c != '\t'; }));
  const std::array<std::pair<field*, field_bounds>, 5> fields{{{&out.minutes_, {0, 59}},
                                                               {&out.hours_, {0, 23}},
                                                               {&out.days_, {1, 31}},
                                                               {&out.months_, {1, 12, month_names}},
                                                               {&out.weekdays_, {0, 6, weekday_names}}}};
  if (words.size() != fields.size())
    return failure(fmt::format("expected exactly 5 fields, found {}: [{}]", words.size(), join(words, " ")));
  for (std::size_t i = 0; i < fields.size(); ++i)
    for (const auto range : split(words[i], ',')) {
      if (range.empty()) continue;
      if (auto error = add_cron_range(range, fields[i].second, *fields[i].first)) return tl::unexpected(*error);
    }
  return out;
}

/// If both day fields are restricted, either may match: "0 0 13 * 5" runs on every 13th and on every Friday.
bool cron_expression::matches_day(chrono::sys_days day) const {
  const bool of_month = days_.has(static_cast<unsigned>(chrono::year_month_day(day).day()));
  const bool of_week = weekdays_.has(chrono::weekday(day).c_encoding());
  return days_.wildcard || weekdays_.wildcard ? of_month && of_week : of_month || of_week;
}

chrono::seconds cron_expression::distance(chrono::sys_seconds local) const {
  using namespace std::chrono;
  const auto day = floor<days>(local);
  const year_month_day date(day);
  const hh_mm_ss time(local - day);
  if (!months_.has(static_cast<unsigned>(date.month())))
    return sys_days((date.year() / date.month() + months(1)) / 1) - local;
  if (!matches_day(day)) return day + days(1) - local;
  if (!hours_.has(static_cast<unsigned>(time.hours().count()))) return floor<hours>(local) + hours(1) - local;
  return minutes(minutes_.has(static_cast<unsigned>(time.minutes().count())) ? 0 : 1);
}

std::optional<chrono::sys_seconds> cron_expression::next(chrono::sys_seconds time, absl::TimeZone zone) const {
  using namespace std::chrono;
  if (interval_ > seconds(0)) return time + interval_;
  const auto end = time + years(5);
  for (time = floor<minutes>(time) + minutes(1); time <= end;) {
    const auto offset = utc_offset(zone, time);
    auto step = distance(time + offset);
    if (step == seconds(0)) return time;
    // Do not step over a change of the offset, because the next start may directly follow it.
    while (step > minutes(1) && utc_offset(zone, time + step) != offset)
      step = std::max<seconds>(minutes(1), floor<minutes>(step / 2));
    time += step;
  }
  return std::nullopt;
}

} // namespace troupe::text
