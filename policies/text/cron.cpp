#include "policies/text/cron.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <vector>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

constexpr std::array<std::string_view, 12> month_names{"jan", "feb", "mar", "apr", "may", "jun",
                                                       "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::array<std::string_view, 7> weekday_names{"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

std::optional<unsigned> read_cron_number(std::string_view text) {
  unsigned out = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return out;
}

bool same_word(std::string_view text, std::string_view lower) {
  return std::ranges::equal(text, lower, [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + 32 : a) == b; });
}

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> out;
  constexpr std::string_view blanks = " \t";
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    if (text.empty()) return out;
    auto end = std::min(text.find_first_of(blanks), text.size());
    out.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
}

/// Go's notation, "1h30m" or "1.5h"; at least a second.
std::optional<seconds> read_interval(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, double>, 6> units{
    {{"ns", 1e-9}, {"us", 1e-6}, {"ms", 1e-3}, {"h", 3600}, {"m", 60}, {"s", 1}}};
  double total = 0;
  while (!text.empty()) {
    double number = 0;
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
    if (error != std::errc{} || number < 0) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    auto unit = std::ranges::find_if(units, [&](auto& u) { return text.starts_with(u.first); });
    if (unit == units.end()) return std::nullopt;
    text.remove_prefix(unit->first.size());
    total += number * unit->second;
  }
  constexpr double longest = 1e10;
  return seconds(std::llround(std::floor(std::clamp(total, 1.0, longest))));
}

std::string_view meaning_of(std::string_view text) {
  if (text == "@yearly" || text == "@annually") return "0 0 1 1 *";
  if (text == "@monthly") return "0 0 1 * *";
  if (text == "@weekly") return "0 0 * * 0";
  if (text == "@daily" || text == "@midnight") return "0 0 * * *";
  return text == "@hourly" ? "0 * * * *" : text;
}

} // namespace

struct cron_expression::bounds {
  unsigned first, last;
  const std::string_view* names = nullptr; ///< of the values from `first` to `last`

  [[nodiscard]] std::optional<unsigned> value(std::string_view text) const {
    for (unsigned i = 0; names && i <= last - first; ++i)
      if (same_word(text, names[i])) return first + i;
    return read_cron_number(text);
  }
};

/// `*`, `5`, `1-5`, `*/10`, `1-30/5`, `7/10`.
bool cron_expression::add_range(std::string_view text, const bounds& range, field& to) {
  auto slash = text.find('/');
  auto span = text.substr(0, slash);
  auto step = slash == text.npos ? std::optional(1U) : read_cron_number(text.substr(slash + 1));
  std::optional<unsigned> first = range.first, last = range.last;
  if (span != "*" && span != "?") {
    auto dash = span.find('-');
    first = range.value(span.substr(0, dash));
    if (dash != span.npos) last = range.value(span.substr(dash + 1));
    else if (slash == text.npos) last = first;
  } else if (step == 1U) {
    to.any = true;
  }
  if (!step || *step == 0 || !first || !last) return false;
  if (*first < range.first || *last > range.last || *first > *last) return false;
  for (auto i = *first; i <= *last; i += std::min(*step, range.last + 1)) to.bits |= std::uint64_t{1} << i;
  return true;
}

std::optional<cron_expression::field> cron_expression::parse_field(std::string_view text, const bounds& range) {
  field out;
  while (!text.empty()) {
    auto comma = std::min(text.find(','), text.size());
    if (comma > 0 && !add_range(text.substr(0, comma), range, out)) return std::nullopt;
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return out;
}

std::optional<cron_expression> cron_expression::parse(std::string_view text) {
  cron_expression out;
  if (constexpr std::string_view every = "@every "; text.starts_with(every)) {
    auto interval = read_interval(text.substr(every.size()));
    if (!interval) return std::nullopt;
    out.interval_ = *interval;
    return out;
  }
  const std::array<std::pair<field*, bounds>, 5> fields{{{&out.minutes_, {0, 59}},
                                                         {&out.hours_, {0, 23}},
                                                         {&out.days_, {1, 31}},
                                                         {&out.months_, {1, 12, month_names.data()}},
                                                         {&out.weekdays_, {0, 6, weekday_names.data()}}}};
  auto words = words_of(meaning_of(text));
  if (words.size() != fields.size()) return std::nullopt;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    auto parsed = parse_field(words[i], fields[i].second);
    if (!parsed) return std::nullopt;
    *fields[i].first = *parsed;
  }
  return out;
}

/// If both days are restricted, either is enough: "0 0 13 * 5" is each 13th and each Friday.
bool cron_expression::is_day(sys_days day) const {
  bool of_month = days_.has(static_cast<unsigned>(year_month_day(day).day()));
  bool of_week = weekdays_.has(weekday(day).c_encoding());
  return days_.any || weekdays_.any ? of_month && of_week : of_month || of_week;
}

seconds cron_expression::distance(sys_seconds on_clock) const {
  auto day = floor<days>(on_clock);
  year_month_day date(day);
  hh_mm_ss time(on_clock - day);
  if (!months_.has(static_cast<unsigned>(date.month())))
    return sys_days((date.year() / date.month() + months(1)) / 1) - on_clock;
  if (!is_day(day)) return day + days(1) - on_clock;
  if (!hours_.has(static_cast<unsigned>(time.hours().count()))) return floor<hours>(on_clock) + hours(1) - on_clock;
  return minutes(minutes_.has(static_cast<unsigned>(time.minutes().count())) ? 0 : 1);
}

std::optional<sys_seconds> cron_expression::next(sys_seconds t, const cron_zone& zone) const {
  if (interval_ > seconds(0)) return t + interval_;
  auto end = t + years(5);
  for (t = floor<minutes>(t) + minutes(1); t <= end;) {
    auto offset = zone.offset_at(t);
    auto step = distance(t + offset);
    if (step == seconds(0)) return t;
    // A change of the clocks must not be jumped over: the time that is looked for may lie right behind it.
    while (step > minutes(1) && zone.offset_at(t + step) != offset)
      step = std::max<seconds>(minutes(1), floor<minutes>(step / 2));
    t += step;
  }
  return std::nullopt;
}

} // namespace troupe::policies::controllers
