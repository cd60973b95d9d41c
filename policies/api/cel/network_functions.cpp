// Kubernetes' libraries of IP addresses, CIDRs and URLs. An address or prefix is held as its bytes, a URL as its text.
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

using namespace std::string_view_literals;

bool is_mapped_ipv4(std::string_view bytes) { return bytes.starts_with("\0\0\0\0\0\0\0\0\0\0\xFF\xFF"sv); }

/// Takes an address as it is.
value ip_from(context& run, const value& given) {
  if (given.kind == kind::opaque) return given;
  const auto zone = given.text().find('%');
  const auto bytes = parse_address(given.text().substr(0, zone));
  if (bytes && zone == std::string_view::npos && !is_mapped_ipv4(*bytes)) return run.opaque(library_type("IP"), *bytes);
  const auto shown = api::quote_string(given.text());
  if (!bytes)
    return run.error(fmt::format(
        "IP Address {0} parse error during conversion from string: ParseAddr({0}): unable to parse IP", shown));
  if (is_mapped_ipv4(*bytes)) return run.error(fmt::format("IPv4-mapped IPv6 address {} is not allowed", shown));
  return run.error(fmt::format("IP address {} with zone value is not allowed", shown));
}

value cidr_from(context& run, const value& given) {
  if (given.kind == kind::opaque) return given;
  const auto bytes = parse_prefix(given.text());
  if (bytes && !is_mapped_ipv4(*bytes)) return run.opaque(library_type("CIDR"), *bytes);
  const auto shown = api::quote_string(given.text());
  const auto why =
      bytes ? fmt::format("IPv4-mapped IPv6 address {} is not allowed", shown)
            : fmt::format("netip.ParsePrefix({}): {}", shown,
                          given.text().find('/') == std::string_view::npos ? "no '/'" : "unable to parse prefix");
  return run.error("network address parse error during conversion from string: " + why);
}

std::string_view address_of(const value& cidr) { return cidr.text().substr(0, cidr.size - 1); }
int prefix_length(const value& cidr) { return static_cast<unsigned char>(cidr.text().back()); }

std::string masked_address(std::string_view address, int length) {
  std::string out(address);
  for (char& byte : out)
    byte = char(byte & (0xFF00 >> std::clamp(length, 0, 8))), length -= 8;
  return out;
}

bool covers(const value& cidr, std::string_view address) {
  return masked_address(address, prefix_length(cidr)) == masked_address(address_of(cidr), prefix_length(cidr));
}

value contains_ip(const call& c) {
  const auto ip = ip_from(c.run, c[1]);
  return ip.failed() ? ip : bool_value(covers(c[0], ip.text()));
}

value contains_cidr(const call& c) {
  const auto other = cidr_from(c.run, c[1]);
  return other.failed() ? other
                        : bool_value(prefix_length(other) >= prefix_length(c[0]) && covers(c[0], address_of(other)));
}

value masked_cidr(const call& c) {
  return c.run.opaque(library_type("CIDR"), masked_address(address_of(c[0]), prefix_length(c[0])) + c[0].text().back());
}

value is_canonical_ip(const call& c) {
  const auto ip = ip_from(c.run, c[0]);
  return ip.failed() ? ip : bool_value(address_text(ip.text()) == c[0].text());
}

text::ip_address receiver_ip(const call& c) { return address_from(c[0].text()); }

value is_global_unicast(const call& c) {
  const auto ip = receiver_ip(c);
  const bool multicast_or_broadcast = ip.v6 ? ip.bytes[0] == 0xFF : ip.bytes[0] >> 4 == 0xE || ip.v4() == 0xFFFFFFFF;
  return bool_value(!ip.unspecified() && !ip.loopback() && !ip.link_local() && !multicast_or_broadcast);
}

value url_from(const call& c) {
  const auto parsed = parse_url(c[0].text());
  if (!parsed) return c.run.error("URL parse error during conversion from string: " + parsed.error().message());
  return c.run.opaque(library_type("URL"), c[0].text());
}

url parts_of_url(const call& c) {
  c.run.work(c[0].size);
  return parse_url(c[0].text().substr(0, c[0].text().find('#'))).value_or(url{});
}

value url_scheme(const call& c) { return c.run.text(text::lower(parts_of_url(c).scheme)); }

bool is_plain_in_path(char c) { return text::is_alnum(c) || "-_.~$&+,/:;=@"sv.find(c) != std::string::npos; }

/// Keeps the original encoding if it is valid.
value url_escaped_path(const call& c) {
  const auto path = parts_of_url(c).path;
  const auto is_valid = [](char x) { return is_plain_in_path(x) || "!'()*[]%"sv.find(x) != std::string::npos; };
  if (std::all_of(path.begin(), path.end(), is_valid)) return c.run.text(path);
  return c.run.text(text::percent_encode(percent_decode(path).value_or(""), is_plain_in_path));
}

value url_query(const call& c) {
  std::string query(parts_of_url(c).query);
  std::replace(query.begin(), query.end(), '+', ' ');
  std::map<std::string, std::vector<value>> found;
  for (const auto pair : split(query, '&')) {
    const auto sign = std::min(pair.find('='), pair.size());
    const auto key = percent_decode(pair.substr(0, sign)),
               content = percent_decode(pair.substr(std::min(sign + 1, pair.size())));
    if (!pair.empty() && pair.find(';') == pair.npos && key && content) found[*key].push_back(c.run.text(*content));
  }
  std::vector<entry> entries;
  for (const auto& [key, contents] : found)
    entries.push_back({c.run.text(key), c.run.list(contents)});
  return c.run.map(std::move(entries));
}

constexpr declaration network_table[] = {
    {"ip(string) -> IP", [](const call& c) { return ip_from(c.run, c[0]); }, pricing::scan},
    {"isIP(string) -> bool", [](const call& c) { return bool_value(!ip_from(c.run, c[0]).failed()); }, pricing::scan},
    {"ip.isCanonical(string) -> bool", is_canonical_ip, pricing::scan_twice},
    {"string(IP) -> string", [](const call& c) { return c.run.text(address_text(c[0].text())); }, pricing::short_text},
    {"IP::family() -> int", [](const call& c) { return int_value(c[0].size == 4 ? 4 : 6); }},
    {"IP::isUnspecified() -> bool", [](const call& c) { return bool_value(receiver_ip(c).unspecified()); }},
    {"IP::isLoopback() -> bool", [](const call& c) { return bool_value(receiver_ip(c).loopback()); }},
    {"IP::isLinkLocalUnicast() -> bool", [](const call& c) { return bool_value(receiver_ip(c).link_local()); }},
    {"IP::isLinkLocalMulticast() -> bool",
     [](const call& c) { return bool_value(receiver_ip(c).link_local_multicast()); }},
    {"IP::isGlobalUnicast() -> bool", is_global_unicast},
    {"cidr(string) -> CIDR", [](const call& c) { return cidr_from(c.run, c[0]); }, pricing::scan},
    {"isCIDR(string) -> bool", [](const call& c) { return bool_value(!cidr_from(c.run, c[0]).failed()); },
     pricing::scan},
    {"string(CIDR) -> string", [](const call& c) { return c.run.text(prefix_text(c[0].text())); }, pricing::short_text},
    {"CIDR::containsIP(T) -> bool for IP string", contains_ip, pricing::join_texts},
    {"CIDR::containsCIDR(T) -> bool for CIDR string", contains_cidr, pricing::join_texts},
    {"CIDR::ip() -> IP", [](const call& c) { return c.run.opaque(library_type("IP"), address_of(c[0])); }},
    {"CIDR::masked() -> CIDR", masked_cidr},
    {"CIDR::prefixLength() -> int", [](const call& c) { return int_value(prefix_length(c[0])); }},
    {"url(string) -> URL", url_from, pricing::scan},
    {"isURL(string) -> bool",
     [](const call& c) { return c.run.work(c[0].size), bool_value(parse_url(c[0].text()).has_value()); }},
    {"URL::getScheme() -> string", url_scheme, pricing::same},
    {"URL::getHost() -> string", [](const call& c) { return c.run.text(parts_of_url(c).host); }, pricing::same},
    {"URL::getHostname() -> string", [](const call& c) { return c.run.text(parts_of_url(c).hostname); }, pricing::same},
    {"URL::getPort() -> string", [](const call& c) { return c.run.text(parts_of_url(c).port); }, pricing::same},
    {"URL::getEscapedPath() -> string", url_escaped_path, pricing::same},
    {"URL::getQuery() -> map<string, list<string>>", url_query},
};

} // namespace

std::span<const declaration> network_functions() { return network_table; }

} // namespace troupe::policies::cel
