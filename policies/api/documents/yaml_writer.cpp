#include "policies/api/documents/yaml_writer.hpp"
#include "policies/api/schema/yaml_scalar.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::documents {

namespace {

namespace json = api::json;

/// Only digits and signs that numbers, times and dates have: `1:30` is 90 to some readers, and `2024-01-01` a date.
bool may_be_number(std::string_view text) {
  if (!text::is_digit(text[0]) && text.find_first_of("-+.") != 0) return false;
  if (text.find('.', std::min(text.find('.'), text.size() - 1) + 1) != text.npos) return false; // An address.
  return text.find_first_not_of("0123456789abcdefABCDEFxXoO_+-.:TZtz ") == text.npos;
}

/// Nothing that another reader of YAML could see as anything but this text.
bool is_plain(std::string_view text) {
  constexpr std::string_view indicators = "-?:,[]{}#&*!|>'\"%@`=<~ ";
  if (text.empty() || indicators.find(text[0]) != indicators.npos || text.back() == ' ' || text.back() == ':')
    return false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] < 0x20 || text[i] == 0x7f) return false; // Control characters, and all beyond ASCII.
    if ((text[i] == ':' && text[i + 1] == ' ') || (text[i] == ' ' && text[i + 1] == '#')) return false;
  }
  if (may_be_number(text)) return false;
  schema::document_tree tree;
  schema::node meaning;
  return schema::resolve_yaml_scalar(std::string(text), "?", tree, meaning) &&
         meaning.is == schema::node::shape::string;
}

/// Characters that end a line in YAML, or may not stand in it.
std::string_view escape_of(std::string_view rest) {
  if (rest.starts_with("\u2028")) return "\\L";
  if (rest.starts_with("\u2029")) return "\\P";
  if (rest.starts_with("\ufeff")) return "\\uFEFF";
  return {};
}

std::string double_quote(std::string_view text) {
  std::string out = "\"";
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c == '"' || c == '\\')
      (out += '\\') += text[i];
    else if (c == '\n')
      out += "\\n";
    else if (c == '\t')
      out += "\\t";
    else if (c < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02X}", c);
    else if (c == 0xc2 && i + 1 < text.size() && static_cast<unsigned char>(text[i + 1]) < 0xa0)
      out += fmt::format("\\x{:02X}", static_cast<unsigned char>(text[++i]));
    else if (auto escape = escape_of(text.substr(i, 3)); !escape.empty())
      out += escape, i += 2;
    else
      out += text[i];
  }
  return out + '"';
}

/// Readers of YAML 1.1 want a point in what has an exponent.
std::string number_text(double number) {
  auto out = fmt::format("{}", number);
  if (const auto e = out.find('e'); e != out.npos && out.find('.') == out.npos) out.insert(e, ".0");
  return out;
}

std::string scalar(const json::value& v, yaml_scalars scalars) {
  const bool plain = scalars == yaml_scalars::plain;
  if (v.is_double()) return plain ? number_text(v.get_double()) : fmt::format("{}", v.get_double());
  return v.is_string() && plain ? yaml_string(v.get_string()) : json::serialize(v);
}

bool is_block(const json::value& v) {
  return (v.is_object() && !v.get_object().empty()) || (v.is_array() && !v.get_array().empty());
}

/// After a key or a dash. The first member or item of what follows a dash stands in the same line.
void write(std::string& to, const json::value& v, yaml_scalars scalars, std::size_t indent, bool in_line) {
  if (!is_block(v)) {
    to += scalar(v, scalars) + '\n';
    return;
  }
  auto line = [&] {
    if (!std::exchange(in_line, false)) to.append(indent, ' ');
  };
  if (auto* items = v.if_array()) {
    for (auto& each : *items) {
      line();
      to += "- ";
      write(to, each, scalars, indent + 2, true);
    }
    return;
  }
  for (auto& member : v.get_object()) {
    line();
    to += scalar(json::value(member.key()), scalars) + ":" + (is_block(member.value()) ? "\n" : " ");
    write(to, member.value(), scalars, indent + 2, false);
  }
}

} // namespace

std::string yaml_string(std::string_view text) { return is_plain(text) ? std::string(text) : double_quote(text); }

std::string write_yaml(const json::value& value, yaml_scalars scalars) {
  std::string out;
  write(out, value, scalars, 0, false);
  return out;
}

} // namespace troupe::policies::documents
