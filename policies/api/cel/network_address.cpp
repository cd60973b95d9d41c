#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

std::optional<std::uint8_t> parse_octet(std::string_view text, bool lenient) {
  return !lenient && text.size() > 1 && text[0] == '0' ? std::nullopt : parse_integer<std::uint8_t>(text);
}

bool only_letters_digits_or(std::string_view text, std::string_view others) {
  return std::all_of(text.begin(), text.end(),
                     [&](char c) { return is_letter(c) || is_digit(c) || others.find(c) != others.npos; });
}

/// Reads the part between "//" and the path.
error_or<> read_authority(std::string_view authority, url& out) {
  const auto at = authority.rfind('@');
  if (at != authority.npos && !only_letters_digits_or(authority.substr(0, at), "-._:~!$&'()*+,;=%@"))
    return failure("net/url: invalid userinfo");
  out.hostname = out.host = authority.substr(at + 1);
  const bool bracketed = out.host.starts_with('[');
  const auto end = out.host.rfind(bracketed ? ']' : ':');
  if (bracketed && end == out.host.npos) return failure("missing ']' in host");
  if (end != out.host.npos) {
    const auto port = out.host.substr(end + bracketed);
    if (!port.empty() && (port[0] != ':' || (port.size() > 1 && !all_digits(port.substr(1)))))
      return failure(fmt::format("invalid port {} after host", api::quote_string(port)));
    out.port = port.substr(!port.empty());
    out.hostname = out.host.substr(bracketed, end - bracketed);
  }
  for (const char& c : out.host)
    if (!(c & 0x80) && !only_letters_digits_or({&c, 1}, "-._~!$&'()*+,;=:[]<>\"%"))
      return failure(fmt::format("invalid character {} in host name", api::quote_string({&c, 1})));
  return percent_decode(authority) ? error_or<>() : failure("invalid URL escape");
}

error_or<> read_url(std::string_view text, url& out) {
  if (text.empty()) return failure("empty url");
  if (std::any_of(text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == 0x7F; }))
    return failure("net/url: invalid control character in URL");
  if (text == "*") {
    out.path = text;
    return {};
  }
  if (text[0] == ':') return failure("missing protocol scheme");
  const auto colon = text.find(':');
  if (colon != text.npos && is_letter(text[0]) && only_letters_digits_or(text.substr(0, colon), "+-.")) {
    out.scheme = text.substr(0, colon);
    text.remove_prefix(colon + 1);
  }
  if (const auto mark = text.find('?'); mark != text.npos)
    out.query = text.substr(mark + 1), text = text.substr(0, mark);
  if (!text.starts_with('/')) return out.scheme.empty() ? failure("invalid URI for request") : error_or<>();
  if (!out.scheme.empty() && text.starts_with("//")) {
    const auto authority = text.substr(0, text.find('/', 2)).substr(2);
    if (auto checked = read_authority(authority, out); !checked) return checked;
    text.remove_prefix(2 + authority.size());
  }
  out.path = text;
  return percent_decode(text) ? error_or<>() : failure("invalid URL escape");
}

} // namespace

std::optional<std::string> parse_address(std::string_view text, bool lenient) {
  constexpr std::size_t address_text_max = 128;
  if (text.size() > address_text_max) return std::nullopt;
  const auto ip = lenient ? text::parse_strict_ip(text::without_leading_zeros(text)) : text::parse_strict_ip(text);
  if (!ip) return std::nullopt;
  return std::string(ip->bytes.begin(), ip->bytes.begin() + ip->size());
}

std::optional<std::string> parse_prefix(std::string_view text, bool lenient) {
  const auto slash = text.find('/');
  if (slash == text.npos) return std::nullopt;
  const auto address = parse_address(text.substr(0, slash), lenient);
  const auto length = parse_octet(text.substr(slash + 1), lenient);
  if (!address || !length || *length > 8 * address->size()) return std::nullopt;
  return *address + char(*length);
}

text::ip_address address_from(std::string_view bytes) {
  return text::ip_address::from_bytes(bytes.data(), bytes.size());
}

std::string address_text(std::string_view bytes) { return address_from(bytes).to_string(); }

std::string prefix_text(std::string_view bytes) {
  return address_text(bytes.substr(0, bytes.size() - 1)) + "/" +
         std::to_string(static_cast<unsigned char>(bytes.back()));
}

error_or<url> parse_url(std::string_view text) {
  url out;
  if (const auto read = read_url(text, out); !read) return failure("parse " + api::quote_string(text), read.error());
  return out;
}

} // namespace troupe::policies::cel
