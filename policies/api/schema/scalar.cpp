#include "policies/api/schema/scalar.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/time.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <chrono>

namespace troupe::policies::schema {

namespace {

/// "2026-11-22T16:02:28Z" needs no work.
bool is_plain_time(std::string_view t) {
  constexpr std::string_view form = "dddd-dd-ddTdd:dd:ddZ";
  if (t.size() != form.size()) return false;
  for (std::size_t i = 0; i < form.size(); ++i)
    if (form[i] == 'd' ? !text::is_digit(t[i]) : t[i] != form[i]) return false;
  return true;
}

} // namespace

std::optional<std::string> normal_time(std::string_view text, bool micro) {
  auto parsed = api::parse_time(text);
  if (!parsed) return std::nullopt;
  if (!micro && is_plain_time(text)) return std::string(text);
  return micro ? api::format_micro_time(*parsed) : api::format_time(*parsed);
}

std::string time_from_unix(std::int64_t seconds, std::int32_t nanos, bool micro) {
  // Years 0001 to 9999, which is what the text form holds.
  seconds = std::clamp<std::int64_t>(seconds, -62135596800, 253402300799);
  nanos = std::clamp(nanos, 0, 999'999'999);
  api::time_point t{std::chrono::seconds(seconds) + std::chrono::microseconds(nanos / 1000)};
  return micro ? api::format_micro_time(t) : api::format_time(t);
}

std::optional<unix_time> time_to_unix(std::string_view text) {
  auto parsed = api::parse_time(text);
  if (!parsed) return std::nullopt;
  auto whole = std::chrono::floor<std::chrono::seconds>(*parsed);
  auto rest = std::chrono::duration_cast<std::chrono::nanoseconds>(*parsed - whole);
  return unix_time{whole.time_since_epoch().count(), static_cast<std::int32_t>(rest.count())};
}

std::optional<std::string> normal_quantity(std::string_view text) {
  auto parsed = api::quantity::parse(text);
  if (!parsed) return std::nullopt;
  return parsed->text();
}

} // namespace troupe::policies::schema
