#include "policies/api/cel/formats.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/pattern.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/cel/time_text.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

std::string without(std::string_view text, std::string_view dropped) {
  std::string out;
  std::copy_if(text.begin(), text.end(), std::back_inserter(out),
               [&](char c) { return dropped.find(c) == dropped.npos; });
  return out;
}

bool all_hex(std::string_view text) { return std::all_of(text.begin(), text.end(), is_hex); }

/// Dashes may be left out. A version of 0 stands for any.
bool is_uuid(std::string_view text, char version) {
  std::string digits;
  for (const std::size_t length : {8, 4, 4, 4, 12}) {
    if (!digits.empty() && text.starts_with('-')) text.remove_prefix(1);
    if (text.size() < length) return false;
    digits += text.substr(0, length);
    text.remove_prefix(length);
  }
  if (!text.empty() || !all_hex(digits) || (version != 0 && digits[12] != version)) return false;
  return version < '4' || std::string_view("89abAB").find(digits[16]) != text.npos;
}

/// As Kubernetes sees it: a name without dots has one dash at most, as its second character; the last part of a name
/// with dots is letters. What is not ASCII counts as letters.
bool is_hostname(std::string_view text) {
  const auto letter = [](char c) { return is_letter(c) || (c & 0x80) != 0; };
  const auto inner = [&](char c) {
    return letter(c) || is_digit(c) || c == '-' || std::string_view("$+<=>^`|~").find(c) != text.npos;
  };
  if (text.size() > 255) return false;
  const auto labels = split(text, '.');
  for (const auto label : labels)
    if (label.empty() || label.size() > 63 || label[0] == '-' || !std::all_of(label.begin(), label.end(), inner) ||
        (labels.size() > 1 && label.back() == '-'))
      return false;
  if (labels.size() == 1) return text.find('-', character_offset(text, 2)) == text.npos;
  return labels.back().size() >= 2 && std::all_of(labels.back().begin(), labels.back().end(), letter);
}

/// An address of RFC 5322, alone or in angle brackets behind a name.
bool is_email(std::string_view text) {
  static const auto form = [] {
    const std::string atom = R"([^\x00-\x20\x7F()<>\[\]:;@\\,."]+)", in_quotes = R"("([^"\\\r\n]|\\.)+")";
    const auto dotted = atom + R"((\.)" + atom + ")*";
    const auto address = "(" + dotted + "|" + in_quotes + ")@(" + dotted + R"(|\[[0-9a-fA-F.:]+\]))";
    return *pattern::compile(R"(^[ \t]*()" + address + "|(" + atom + "|" + in_quotes + R"(|[. \t])*<)" + address +
                             R"(>)[ \t]*(\([^()]*\)[ \t]*)?$)");
  }();
  return form.matches(text);
}

bool is_mac_address(std::string_view text) {
  if (text.size() < 14 || text.size() > 59) return false;
  const bool pairs = text[2] == ':' || text[2] == '-';
  const auto groups = split(text, pairs ? text[2] : '.');
  const auto bytes = groups.size() * (pairs ? 1 : 2);
  return (bytes == 6 || bytes == 8 || bytes == 20) &&
         std::all_of(groups.begin(), groups.end(),
                     [&](std::string_view group) { return group.size() == (pairs ? 2U : 4U) && all_hex(group); });
}

bool is_isbn10(std::string_view text) {
  const auto digits = without(text, " \t-");
  if (digits.size() != 10 || !all_digits(digits.substr(0, digits.back() == 'X' ? 9 : 10))) return false;
  int sum = 0, weight = 0;
  for (char digit : digits)
    sum += ++weight * (digit == 'X' ? 10 : digit - '0');
  return sum % 11 == 0;
}

bool is_isbn13(std::string_view text) {
  const auto digits = without(text, " \t-");
  if (digits.size() != 13 || !all_digits(digits)) return false;
  int sum = 0, place = 0;
  for (char digit : digits)
    sum += (place++ % 2 == 0 ? 1 : 3) * (digit - '0');
  return sum % 10 == 0;
}

/// The number of a known issuer, with Luhn's check digit.
bool is_credit_card(std::string_view text) {
  static const auto issuers =
      *pattern::compile(R"(^(4\d{12}(\d{3})?|5[1-5]\d{14}|6(011|5\d\d)\d{12}|3[47]\d{13}|3(0[0-5]|[68]\d)\d{11}|)"
                        R"((2131|1800|35\d{3})\d{11})$)");
  std::string digits;
  std::copy_if(text.rbegin(), text.rend(), std::back_inserter(digits), is_digit);
  if (!issuers.matches(std::string(digits.rbegin(), digits.rend()))) return false;
  int sum = 0, place = 0;
  for (char digit : digits) {
    const int weighted = (digit - '0') * (1 + place++ % 2);
    sum += weighted / 10 + weighted % 10;
  }
  return sum % 10 == 0;
}

bool is_social_security_number(std::string_view text) {
  const auto digits = without(text, "- ");
  return text.size() == 11 && !is_digit(text[3]) && !is_digit(text[6]) && digits.size() == 9 && all_digits(digits);
}

bool is_hex_color(std::string_view text) {
  text.remove_prefix(text.starts_with('#'));
  return (text.size() == 3 || text.size() == 6) && all_hex(text);
}

bool is_rgb_color(std::string_view text) {
  static const auto form = [] {
    const std::string part = R"(\s*([1-9]?\d|1\d\d|2[0-4]\d|25[0-5])\s*)";
    return *pattern::compile(R"(^rgb\()" + part + "," + part + "," + part + R"(\)$)");
  }();
  return form.matches(text);
}

bool is_date_time(std::string_view text) {
  // Its zone must be there.
  return text.size() > 19 && text.find_first_of("zZ+-", 19) != text.npos && parse_schema_timestamp(text);
}

bool has_any_of(std::string_view text, std::string_view characters) {
  return text.find_first_of(characters) != text.npos;
}

struct string_format {
  std::string_view name; ///< without dashes
  bool (*holds)(std::string_view);
};

constexpr string_format string_formats[] = {
    {"bsonobjectid", [](std::string_view text) { return text.size() == 24 && all_hex(text); }},
    {"byte", [](std::string_view text) { return !text.empty() && !has_any_of(text, "-_") && from_base64(text); }},
    {"cidr", [](std::string_view text) { return parse_prefix(text, true).has_value(); }},
    {"creditcard", is_credit_card},
    {"date", [](std::string_view text) { return parse_date(text).has_value(); }},
    {"datetime", is_date_time},
    {"duration", [](std::string_view text) { return parse_schema_duration(text).has_value(); }},
    {"email", is_email},
    {"hexcolor", is_hex_color},
    {"hostname", is_hostname},
    {"ipv4", [](std::string_view text) { return has_any_of(text, ".") && parse_address(text, true); }},
    {"ipv6", [](std::string_view text) { return has_any_of(text, ":") && parse_address(text); }},
    {"isbn", [](std::string_view text) { return is_isbn10(text) || is_isbn13(text); }},
    {"isbn10", is_isbn10},
    {"isbn13", is_isbn13},
    {"k8slongname", [](std::string_view text) { return validation::is_dns_subdomain(text).empty(); }},
    {"k8sshortname",
     [](std::string_view text) {
       return text.size() <= 63 && !has_any_of(text, ".") && validation::is_dns_subdomain(text).empty();
     }},
    {"mac", is_mac_address},
    {"password", [](std::string_view) { return true; }},
    {"rgbcolor", is_rgb_color},
    {"ssn", is_social_security_number},
    {"uri", [](std::string_view text) { return parse_url(text).has_value(); }},
    {"uuid", [](std::string_view text) { return is_uuid(text, 0); }},
    {"uuid3", [](std::string_view text) { return is_uuid(text, '3'); }},
    {"uuid4", [](std::string_view text) { return is_uuid(text, '4'); }},
    {"uuid5", [](std::string_view text) { return is_uuid(text, '5'); }},
};

const string_format* find_format(std::string_view name) {
  const auto bare = without(name, "-");
  for (const auto& each : string_formats)
    if (each.name == bare) return &each;
  return nullptr;
}

} // namespace

bool is_known_format(std::string_view name) { return find_format(name) != nullptr; }

bool has_format(std::string_view name, std::string_view text) {
  const auto* found = find_format(name);
  return !found || found->holds(text);
}

// Kubernetes' library of named formats. One is held as its name.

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
