// Kubernetes' library of named formats. One is held as its name.
#include "policies/api/cel/formats.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

using complaints = std::vector<std::string>;

constexpr std::string_view format_names[] = {"dns1123Label",
                                             "dns1123Subdomain",
                                             "dns1035Label",
                                             "qualifiedName",
                                             "dns1123LabelPrefix",
                                             "dns1123SubdomainPrefix",
                                             "dns1035LabelPrefix",
                                             "labelValue",
                                             "uri",
                                             "uuid",
                                             "byte",
                                             "date",
                                             "datetime"};

complaints label_complaints(std::string_view text, bool letter_first) {
  complaints out;
  if (text.size() > 63) out.emplace_back("must be no more than 63 characters");
  const auto as_subdomain = api::subdomain_errors(text);
  const bool shaped = as_subdomain.size() == std::size_t(text.size() > 253), dotted = text.find('.') != text.npos;
  if (letter_first && (!shaped || dotted || !is_letter(text[0])))
    out.emplace_back("a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an "
                     "alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', "
                     "regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')");
  else if (!shaped)
    out.emplace_back("a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must "
                     "start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for "
                     "validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')");
  else if (dotted)
    out.emplace_back("must not contain dots");
  return out;
}

complaints format_complaints(std::string_view name, std::string text) {
  // More will follow a prefix, so it may end with a dash.
  if (name.ends_with("Prefix") && text.size() > 1 && text.back() == '-') text.replace(text.size() - 2, 2, "a");
  if (name.starts_with("dns1123Subdomain")) return api::subdomain_errors(text);
  if (name.starts_with("dns")) return label_complaints(text, name.starts_with("dns1035"));
  if (name == "qualifiedName") return api::label_key_errors(text);
  if (name == "labelValue") return api::label_value_errors(text);
  if (has_format(name, text)) return {};
  if (name == "uri") return {parse_url(text).error()};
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
  if (std::find(std::begin(format_names), std::end(format_names), c[0].text()) == std::end(format_names))
    return none_value();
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
