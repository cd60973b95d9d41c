#include "policies/cluster/interface/join_string.hpp"
#include "policies/api/json.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

constexpr std::string_view mark = "troupe1.", family = "troupe";
constexpr std::size_t addresses_max = 16, text_max = 8192, ca_digits = 64;

tl::unexpected<error> unusable(std::string_view what) {
  return failure(fmt::format(
      "{}; copy the whole string, or create a new one with 'troupe token create' on a control-plane node", what));
}

bool is_hash(std::string_view text) {
  return text.size() == ca_digits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

} // namespace

std::string to_text(const address& a) { return text::join_host_port(a.host, a.port); }

error_or<address> parse_address(std::string_view text) {
  auto bad = [&] { return failure(fmt::format("\"{}\" is not in the form HOST:PORT", text)); };
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return bad();
  auto host = text.substr(0, colon), port = text.substr(colon + 1);
  if (host.front() == '[') {
    if (host.size() < 3 || host.back() != ']') return bad();
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return bad();
  }
  // Names and addresses have nothing that means something in a URL or on a terminal.
  auto plain = [](char c) { return text::is_alnum(c) || c == '.' || c == '-' || c == ':' || c == '%'; };
  if (!std::all_of(host.begin(), host.end(), plain)) return bad();
  const auto number = text::parse_integer<std::uint16_t>(port).value_or(0);
  if (number == 0) return bad();
  return address{std::string(host), number};
}

std::string encode(const join_string& s) {
  json::array addresses;
  for (auto& a : s.addresses)
    addresses.emplace_back(to_text(a));
  json::object document{{"addresses", std::move(addresses)}, {"ca", s.ca}, {"id", s.id}, {"secret", s.secret}};
  return std::string(mark) + text::encode_base64url(json::serialize(document));
}

error_or<join_string> parse_join_string(std::string_view text) {
  text = text::trim(text);
  if (text.size() > text_max || !text.starts_with(family)) return unusable("this is not a join string");
  if (!text.starts_with(mark)) {
    auto digits = text.substr(family.size(), text.find('.') - family.size());
    if (!text::all_digits(digits)) return unusable("this is not a join string");
    return failure(fmt::format("the join string has format {}, which this version does not support; "
                               "install the cluster's version of troupe on this host",
                               digits));
  }
  auto bytes = text::decode_base64url(text.substr(mark.size()));
  boost::system::error_code error;
  auto value = bytes ? json::parse(*bytes, error, {}, {.max_depth = 4}) : json::value();
  auto* document = value.if_object();
  if (!bytes || error || !document) return unusable("the join string is damaged");
  join_string out;
  if (auto* all = api::array_at(*document, {"addresses"}))
    for (auto& each : *all) {
      auto a = each.is_string() ? parse_address(each.get_string()) : failure(std::string());
      if (!a) return unusable("the join string is damaged");
      out.addresses.push_back(std::move(*a));
    }
  out.ca = api::string_at(*document, {"ca"});
  out.id = api::string_at(*document, {"id"});
  out.secret = api::string_at(*document, {"secret"});
  if (out.addresses.empty() || out.addresses.size() > addresses_max || !is_hash(out.ca) || out.id.empty() ||
      out.secret.empty())
    return unusable("the join string is damaged");
  return out;
}

} // namespace troupe::policies::joining
