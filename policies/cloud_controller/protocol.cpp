#include "policies/cloud_controller/protocol.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::cloud {

namespace {

constexpr std::size_t error_bytes_max = 500;

std::optional<api::duration> seconds_at(const json::object& body, std::string_view name, double most) {
  auto* value = body.if_contains(name);
  if (!value || !value->is_number()) return std::nullopt;
  const std::chrono::duration<double> seconds(std::clamp(value->to_number<double>(), 0.0, most));
  return std::chrono::duration_cast<api::duration>(seconds);
}

/// The member that an answer to this operation lacks; empty if it has all.
std::string_view missing_member(std::string_view asked, const json::object& body) {
  if (asked == operation::describe && api::string_at(body, {"name"}).empty()) return "name";
  if (asked == operation::ensure_balancer && !api::array_at(body, {"ingress"})) return "ingress";
  if (asked.starts_with("list") && !api::array_at(body, {"items"})) return "items";
  if (asked != operation::get_instance) return {};
  auto* exists = body.if_contains("exists");
  if (!exists || !exists->is_bool()) return "exists";
  return exists->get_bool() && api::string_at(body, {"providerID"}).empty() ? "providerID" : "";
}

} // namespace

answer read_answer(std::string_view operation_name, std::string_view text) {
  answer out;
  json::error_code wrong;
  auto parsed = json::parse(text, wrong);
  if (wrong || !parsed.is_object()) {
    out.error = "the provider's response is not a JSON object";
    return out;
  }
  out.body = std::move(parsed.get_object());
  if (auto* error = out.body.if_contains("error"); error && !error->is_null()) {
    auto said = api::string_at(out.body, {"error"});
    auto end = std::min(said.size(), error_bytes_max);
    while (end > 0 && end < said.size() && (said[end] & 0xc0) == 0x80)
      --end; // Not within a character.
    out.error = end == 0 ? "the provider reported an error" : said.substr(0, end);
    out.retry_after = seconds_at(out.body, "retryAfterSeconds", 600);
    out.final = api::bool_at(out.body, {"final"});
  } else if (auto lacking = missing_member(operation_name, out.body); !lacking.empty()) {
    out.error = fmt::format("the provider's response to {} has no \"{}\"", operation_name, lacking);
  }
  return out;
}

provider_facts facts_of(const json::object& description) {
  constexpr api::duration shortest = std::chrono::milliseconds(500);
  provider_facts out;
  out.name = api::string_at(description, {"name"});
  out.balancers = api::bool_at(description, {"loadBalancers"});
  out.instances = api::bool_at(description, {"instances"});
  out.routes = api::bool_at(description, {"routes"});
  out.balancer_class = api::string_at(description, {"loadBalancerClass"});
  out.endpoints = api::bool_at(description, {"endpoints"});
  out.timeout = std::max(shortest, seconds_at(description, "timeoutSeconds", 600).value_or(out.timeout));
  out.resync = seconds_at(description, "resyncSeconds", 86'400).value_or(out.resync);
  if (out.resync > api::duration::zero()) out.resync = std::max(shortest, out.resync);
  return out;
}

error_or<provider_url> parse_provider_url(std::string_view text) {
  auto wrong = [text](std::string_view why) { return failure(fmt::format("{} {}", text, why)); };
  provider_url out;
  out.tls = text.starts_with("https://");
  if (!out.tls && !text.starts_with("http://"))
    return wrong("must be builtin, none, external, or a URL such as https://provider.example:8443");
  auto rest = text.substr(text.find("//") + 2);
  if (std::ranges::any_of(rest, [](char c) { return c <= ' ' || c > '~'; }) || rest.find_first_of("@?#[") != rest.npos)
    return wrong("may contain only a host name or IPv4 address, a port and a path");
  auto authority = rest.substr(0, rest.find('/'));
  out.path = rest.substr(authority.size());
  while (out.path.ends_with('/'))
    out.path.pop_back();
  auto colon = authority.find(':');
  out.host = authority.substr(0, colon);
  if (out.host.empty()) return wrong("has no host");
  out.port = out.tls ? 443 : 80;
  if (colon != authority.npos) {
    auto digits = authority.substr(colon + 1);
    auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), out.port);
    if (error != std::errc{} || end != digits.data() + digits.size() || out.port == 0)
      return wrong("must have a port from 1 to 65535");
  }
  if (!out.tls && out.host != "localhost" && !services::parse_address(out.host).value_or(text::ip_address()).loopback())
    return wrong("is not on this host, so it needs https://");
  return out;
}

} // namespace troupe::policies::cloud
