#include "policies/text/log_limiter.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::text {

namespace {

/// Removes a name and the separator after it. Returns nothing, and changes nothing, if the text starts otherwise.
std::string_view take_log_name(std::string_view& text, std::string_view separator) {
  constexpr std::size_t size_max = 64;
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  const auto name = text.substr(0, text.substr(0, size_max + 1).find_first_not_of(allowed));
  const auto rest = text.substr(name.size());
  if (name.empty() || name.size() > size_max || !(rest.empty() || rest.starts_with(separator))) return {};
  text = rest.substr(std::min(rest.size(), separator.size()));
  return name;
}

} // namespace

std::string truncate_log_message(std::string_view message) {
  if (message.size() <= log_message_bytes_max) return std::string(message);
  constexpr std::size_t end_bytes = 512, notice_bytes = 64;
  const auto start = first_bytes(message, log_message_bytes_max - end_bytes - notice_bytes);
  const auto end = last_bytes(message, end_bytes);
  return fmt::format("{}...({} bytes truncated)...{}", start, message.size() - start.size() - end.size(), end);
}

std::string log_message_kind(std::string_view message) {
  const auto component = take_log_name(message, ": ");
  if (component.empty() || message.empty()) return "other";
  const auto event = take_log_name(message, " ");
  const bool has_fields = !message.empty();
  const auto key = take_log_name(message, "=");
  if (event.empty() || (has_fields && (key.empty() || message.empty()))) return std::string(component);
  auto kind = fmt::format("{}: {}", component, event);
  if (const auto reason = take_log_name(message, " "); key == "reason" && !reason.empty())
    return fmt::format("{} reason={}", kind, reason);
  // Denied requests must not hide the record of the allowed ones.
  if (const auto at = message.rfind("allowed="); at != std::string_view::npos)
    kind += message.substr(at).starts_with("allowed=true") ? " allowed=true" : " allowed=false";
  return kind;
}

bool log_limiter::admit(std::string_view message, time_point now) {
  constexpr std::int64_t prefix_bytes = 48; // The time and the level
  constexpr auto time_per_byte = std::chrono::nanoseconds(std::chrono::seconds(1)) / bytes_per_second;
  if (now >= next_cleanup_) forget_idle_kinds(now);
  auto& found = bucket_of(log_message_kind(message));
  const auto full_at = std::max(found.full_at, now) + time_per_byte * (std::ssize(message) + prefix_bytes);
  if (full_at - now > time_per_byte * burst_bytes) {
    ++found.suppressed;
    return false;
  }
  found.full_at = full_at;
  return true;
}

std::vector<log_limiter::suppression> log_limiter::take_suppressed() {
  std::vector<suppression> out;
  for (auto& [component, kinds] : components_)
    for (auto& [kind, each] : kinds)
      if (each.suppressed > 0) out.push_back({kind, std::exchange(each.suppressed, 0U)});
  return out;
}

log_limiter::bucket& log_limiter::bucket_of(std::string kind) {
  auto component = kind.substr(0, kind.find(':'));
  if (components_.size() >= components_max && !components_.contains(component)) component = kind = "other";
  auto& kinds = components_[component];
  return kinds[kinds.size() < kinds_per_component_max || kinds.contains(kind) ? kind : component];
}

void log_limiter::forget_idle_kinds(time_point now) {
  next_cleanup_ = now + std::chrono::seconds(10);
  for (auto& [component, kinds] : components_)
    std::erase_if(kinds, [now](const auto& each) { return each.second.full_at <= now && each.second.suppressed == 0; });
  std::erase_if(components_, [](const auto& each) { return each.second.empty(); });
}

} // namespace troupe::text
