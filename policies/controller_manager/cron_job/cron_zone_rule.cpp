#include "policies/controller_manager/cron_job/cron_zone_rule.hpp"

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

/// Takes the text apart from left to right; after a mistake it stays failed.
class rule_reader {
public:
  explicit rule_reader(std::string_view text) : rest_(text) {}
  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] bool at_end() const noexcept { return rest_.empty(); }
  [[nodiscard]] char next() const noexcept { return rest_.empty() ? '\0' : rest_.front(); }

  bool take(char c) {
    if (next() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void need(char c) { failed_ |= !take(c); }

  /// "CET" or "<-03>".
  void name() {
    auto end = next() == '<' ? rest_.find('>') : rest_.find_first_of("+-,0123456789");
    if (end == rest_.npos) end = rest_.size();
    else if (rest_[end] == '>') ++end;
    failed_ |= end < 3;
    rest_.remove_prefix(end);
  }

  int number() {
    int out = 0, digits = 0;
    for (; next() >= '0' && next() <= '9' && digits < 4; ++digits) {
      out = out * 10 + next() - '0';
      rest_.remove_prefix(1);
    }
    failed_ |= digits == 0;
    return out;
  }

  /// "[+-]h[:m[:s]]"
  seconds time() {
    bool negative = take('-');
    if (!negative) take('+');
    seconds out = hours(number());
    if (take(':')) out += minutes(number());
    if (take(':')) out += seconds(number());
    return negative ? -out : out;
  }

  yearly_change change() {
    yearly_change out;
    if (take('M')) {
      out.month = number();
      need('.');
      out.week = number();
      need('.');
      out.day = number();
      failed_ |= out.month < 1 || out.month > 12 || out.week < 1 || out.week > 5 || out.day > 6;
    } else {
      out.kind = take('J') ? yearly_change::day_kind::without_leap : yearly_change::day_kind::with_leap;
      out.day = number();
    }
    if (take('/')) out.time = time();
    return out;
  }

private:
  std::string_view rest_;
  bool failed_ = false;
};

} // namespace

seconds yearly_change::since_epoch(year y) const {
  auto first = sys_days(y / January / 1);
  if (kind == day_kind::with_leap) return (first + days(day)).time_since_epoch() + time;
  // The 60th day is the first of March in all years.
  if (kind == day_kind::without_leap)
    return (first + days(day - (y.is_leap() && day >= 60 ? 0 : 1))).time_since_epoch() + time;
  auto m = std::chrono::month(static_cast<unsigned>(month));
  auto wanted = weekday(static_cast<unsigned>(day));
  auto found = week == 5 ? sys_days(y / m / wanted[last]) : sys_days(y / m / wanted[static_cast<unsigned>(week)]);
  return found.time_since_epoch() + time;
}

std::optional<cron_zone_rule> cron_zone_rule::parse(std::string_view text) {
  rule_reader in(text);
  cron_zone_rule out;
  in.name();
  // POSIX counts to the west.
  out.standard = out.summer = -in.time();
  if (!in.at_end()) {
    in.name();
    out.summer = out.standard + hours(1);
    if (in.next() != ',') out.summer = -in.time();
    in.need(',');
    out.begins = in.change();
    in.need(',');
    out.ends = in.change();
  }
  if (in.failed() || !in.at_end()) return std::nullopt;
  return out;
}

seconds cron_zone_rule::offset_at(sys_seconds t) const {
  if (!begins) return standard;
  auto y = year_month_day(floor<days>(t + standard)).year();
  auto begin = begins->since_epoch(y) - standard, end = ends->since_epoch(y) - summer, now = t.time_since_epoch();
  // South of the equator summer lasts over the new year.
  bool is_summer = begin <= end ? now >= begin && now < end : now >= begin || now < end;
  return is_summer ? summer : standard;
}

} // namespace troupe::policies::controllers
