#include "policies/framework/tracing/traceparent.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tracing {

namespace {

constexpr std::string_view trace_parameter = "troupeTrace=";

bool is_header_hex(std::string_view field, std::size_t digits) {
  return field.size() == digits && field.find_first_not_of("0123456789abcdef") == field.npos;
}

std::uint64_t header_number(std::string_view hex) { return text::parse_integer<std::uint64_t>(hex, 16).value_or(0); }

trace_id header_trace_id(std::string_view hex) {
  if (!is_header_hex(hex, 32)) return {};
  return {header_number(hex.substr(0, 16)), header_number(hex.substr(16))};
}

} // namespace

std::optional<traceparent> parse_traceparent(std::string_view value) {
  constexpr std::size_t version_00_bytes = 55;
  auto rest = value;
  const auto version = text::take_until(rest, '-');
  if (!is_header_hex(version, 2) || version == "ff") return std::nullopt;
  if (version == "00" && value.size() != version_00_bytes) return std::nullopt;
  const auto trace = header_trace_id(text::take_until(rest, '-'));
  const auto parent = text::take_until(rest, '-');
  const auto flags = text::take_until(rest, '-');
  if (!trace || !is_header_hex(parent, 16) || header_number(parent) == 0 || !is_header_hex(flags, 2))
    return std::nullopt;
  return traceparent{trace, header_number(parent), (header_number(flags) & 1) != 0};
}

std::string format_traceparent(const traceparent& header) {
  return fmt::format("00-{:016x}{:016x}-{:016x}-{}", header.trace.high, header.trace.low, header.parent,
                     header.sampled ? "01" : "00");
}

trace_id take_trace_prefix(std::string& path) {
  constexpr std::string_view prefix = "/troupe/trace/";
  if (!path.starts_with(prefix)) return {};
  auto rest = std::string_view(path).substr(prefix.size());
  const auto trace = header_trace_id(text::take_until(rest, '/'));
  if (trace) path = fmt::format("/{}", rest);
  return trace;
}

std::string with_trace_parameter(std::string_view target, trace_id trace) {
  const char separator = target.find('?') == target.npos ? '?' : '&';
  return fmt::format("{}{}{}{:016x}{:016x}", target, separator, trace_parameter, trace.high, trace.low);
}

trace_id take_trace_parameter(std::string& query) {
  const auto separator = query.rfind('&');
  const auto last = std::string_view(query).substr(separator == query.npos ? 0 : separator + 1);
  if (!last.starts_with(trace_parameter)) return {};
  const auto trace = header_trace_id(last.substr(trace_parameter.size()));
  if (trace) query.erase(separator == query.npos ? 0 : separator);
  return trace;
}

std::string location_without_prefix(std::string_view path, std::string_view query, trace_id trace) {
  std::string out = "../.."; // "troupe/trace"; each slash in the path stands for one more directory.
  for (auto directories = std::ranges::count(path, '/'); directories > 0; --directories)
    out += "/..";
  out += path;
  if (!query.empty()) out.append("?").append(query);
  return with_trace_parameter(out, trace);
}

bool sample_limiter::try_take(std::chrono::steady_clock::time_point now) {
  const auto next = std::max(refilled_, now) + interval;
  if (next - now > burst * interval) return false;
  refilled_ = next;
  return true;
}

} // namespace troupe::tracing
