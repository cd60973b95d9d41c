#include "policies/proxy/ingress/annotation_reader.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::ingress {

void annotation_reader::reject(std::string_view name, std::string_view reason) {
  if (name.starts_with("auth-") || name.starts_with("proxy-ssl-") || name.ends_with("-source-range"))
    out.disable("AccessControlNotEnforced", fmt::format("annotation {}{} {}", nginx_prefix, name, reason));
  else
    warn(name, fmt::format("is ignored, because it {}", reason));
}

void annotation_reader::warn(std::string_view name, std::string_view message) {
  out.problems.emplace_back("InvalidAnnotation", fmt::format("annotation {}{} {}", nginx_prefix, name, message));
}

std::string_view annotation_reader::raw(std::string_view name) const {
  return text::trim(api::string_at(served_.body(), {"nginx", "annotations", name}));
}

bool annotation_reader::has(std::string_view name) const { return !raw(name).empty(); }

std::string annotation_reader::string(std::string_view name, std::string_view fallback) {
  const auto value = raw(name);
  if (value.size() > 2048)
    reject(name, "is longer than 2048 bytes");
  else if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c == 0x7F; }))
    reject(name, "contains a control character");
  else if (!value.empty())
    return std::string(value);
  return std::string(fallback);
}

bool annotation_reader::flag(std::string_view name, bool fallback) {
  const auto value = text::lower(raw(name));
  if (value == "true" || value == "t" || value == "1" || value == "on") return true;
  if (value == "false" || value == "f" || value == "0" || value == "off") return false;
  if (!value.empty()) reject(name, "is neither true nor false");
  return fallback;
}

std::int64_t annotation_reader::number(std::string_view name, std::int64_t fallback, std::string_view unit) {
  auto value = raw(name);
  if (value.empty()) return fallback;
  if (value.ends_with(unit)) value.remove_suffix(unit.size());
  if (const auto parsed = text::parse_integer<std::int32_t>(value); parsed && *parsed >= 0) return *parsed;
  reject(name, "is not a number from 0 to 2147483647");
  return fallback;
}

std::int64_t annotation_reader::bytes(std::string_view name) {
  auto value = raw(name);
  if (value.empty()) return 0;
  const auto unit = std::string_view("kmg").find(text::to_lower(value.back()));
  if (unit != value.npos) value.remove_suffix(1);
  if (const auto parsed = text::parse_integer<std::uint32_t>(value))
    return std::int64_t{*parsed} << (unit == value.npos ? 0 : 10 * (unit + 1));
  reject(name, "is not a size such as 8m");
  return 0;
}

std::string annotation_reader::field_name(std::string_view name, std::string_view fallback) {
  if (http_routes::is_field_name(raw(name))) return std::string(raw(name));
  if (has(name)) reject(name, "is not a name of letters, digits, '_', '-' and '.'");
  return std::string(fallback);
}

std::vector<std::string> annotation_reader::list(std::string_view name) const {
  std::vector<std::string> items;
  for (const auto item : text::split(raw(name), ','))
    if (!text::trim(item).empty()) items.emplace_back(text::trim(item));
  return items;
}

std::vector<std::string> annotation_reader::cidrs(std::string_view name) {
  std::vector<std::string> ranges;
  for (const auto& item : list(name)) {
    if (const auto range = text::parse_cidr(item)) {
      ranges.push_back(fmt::format("{}/{}", range->network().to_string(), range->prefix));
    } else if (const auto address = text::parse_ip(item)) {
      ranges.push_back(address->to_string());
    } else {
      reject(name, "is not a list of IP addresses and CIDRs");
      return {};
    }
  }
  return ranges;
}

http_routes::text_template annotation_reader::expand(std::string_view name, std::string_view value) {
  auto parsed = http_routes::parse_template(value);
  if (parsed) return std::move(*parsed);
  reject(name, "uses an unsupported nginx variable");
  return {};
}

std::map<std::string, std::string> annotation_reader::secret(std::string_view name) {
  std::map<std::string, std::string> data;
  if (const auto* found = api::object_at(served_.body(), {"nginx", "secrets", name}))
    for (const auto& [key, value] : *found)
      data.emplace(key, decode_(api::string_at(value, {})));
  else
    reject(name, "does not name a Secret in the namespace of the Ingress");
  return data;
}

} // namespace troupe::policies::ingress
