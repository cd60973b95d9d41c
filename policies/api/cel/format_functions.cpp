// Kubernetes' library of named formats. One is held as its name.
#include "policies/api/cel/formats.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

using complaints = std::vector<std::string>;

complaints format_complaints(std::string_view name, std::string text) {
  if (name.ends_with("Prefix")) text = validation::masked_trailing_dash(text);
  if (name.starts_with("dns1123Subdomain")) return validation::is_dns_subdomain(text);
  if (name.starts_with("dns1035")) return validation::is_dns_1035_label(text);
  if (name.starts_with("dns")) return validation::is_dns_label(text);
  if (name == "qualifiedName") return validation::is_qualified_name(text);
  if (name == "labelValue") return validation::is_label_value(text);
  if (has_format(name, text)) return {};
  if (name == "uri") return {parse_url(text).error().message()};
  return {name == "uuid"   ? "does not match the UUID format"
          : name == "byte" ? "invalid base64"
                           : "invalid " + std::string(name)};
}

value validate_format(const call& c) {
  std::vector<value> found;
  for (const auto& each : format_complaints(c[0].text(), std::string(c[1].text())))
    found.push_back(c.run.text(each));
  return found.empty() ? none_value() : c.run.optional(c.run.list(found));
}

value named_format(const call& c) {
  constexpr std::size_t longer_than_any_name = 32;
  const auto name = std::string(c[0].text().substr(0, longer_than_any_name));
  if (name == "named" || overloads_of("format." + name).empty()) return none_value();
  return c.run.optional(c.run.opaque(library_type("Format"), c[0].text()));
}

/// The name of the format is that of the function.
value constant_format(const call& c) {
  return c.run.opaque(library_type("Format"), c.chosen.name.substr(sizeof "format"));
}

constexpr declaration format_table[] = {
    {"Format::validate(string) -> optional<list<string>>", validate_format, pricing::validate},
    {"format.named(string) -> optional<Format>", named_format},
    {"format.dns1123Label() -> Format", constant_format},
    {"format.dns1123Subdomain() -> Format", constant_format},
    {"format.dns1035Label() -> Format", constant_format},
    {"format.qualifiedName() -> Format", constant_format},
    {"format.dns1123LabelPrefix() -> Format", constant_format},
    {"format.dns1123SubdomainPrefix() -> Format", constant_format},
    {"format.dns1035LabelPrefix() -> Format", constant_format},
    {"format.labelValue() -> Format", constant_format},
    {"format.uri() -> Format", constant_format},
    {"format.uuid() -> Format", constant_format},
    {"format.byte() -> Format", constant_format},
    {"format.date() -> Format", constant_format},
    {"format.datetime() -> Format", constant_format},
};

} // namespace

std::span<const declaration> format_functions() { return format_table; }

} // namespace troupe::policies::cel
