#include "policies/proxy/gateway/route_rule.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::gateway {

namespace {

using http_routes::header_change, http_routes::request_match, http_routes::treatment;

class rule_reader {
public:
  void add_match(bool grpc, const json::value& match);
  void apply_filters(const json::value& owner, treatment& to);
  void read_timeouts(const json::value& rule);
  void unsupported(const std::string& what);
  route_rule out;

private:
  std::string checked_path(std::string_view text, bool prefix);
  std::string checked_host(const json::object& filter);
  void check_header(std::string_view name, std::string_view value);
  void read_pairs(const json::array& pairs, bool headers, std::map<std::string, std::string>& to);
  void change_headers(const json::object& filter, bool of_response, treatment& to);
  void change_path(const json::object& filter, treatment& to);
  void redirect(const json::object& filter, treatment& to);
  void allow_origins(const json::object& filter, treatment& to);
  std::size_t complaints_ = 0;
};

void rule_reader::unsupported(const std::string& what) {
  if (complaints_++ == 0) out.complaint = what + " is not supported";
}

std::string rule_reader::checked_path(std::string_view text, bool prefix) {
  using http_routes::path_match;
  auto path = http_routes::match_of({}, text, prefix ? path_match::segments : path_match::exact).path;
  if (!text.starts_with('/') || path.size() > http_routes::path_bytes_max) unsupported("the path " + in_quotes(text));
  return path;
}

std::string rule_reader::checked_host(const json::object& filter) {
  auto host = api::string_at(filter, {"hostname"});
  if (!host.empty() && (!http_routes::is_host(host) || host.starts_with('*')))
    unsupported("the hostname " + in_quotes(host));
  return std::string(host);
}

void rule_reader::check_header(std::string_view name, std::string_view value) {
  auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 127; };
  if (!http_routes::is_field_name(name)) unsupported("the name " + in_quotes(name));
  if (value.empty() || value.size() > 4096 || std::ranges::any_of(value, is_control))
    unsupported("the value of " + in_quotes(name));
}

/// Of two with one name the first counts.
void rule_reader::read_pairs(const json::array& pairs, bool headers, std::map<std::string, std::string>& to) {
  if (pairs.size() > 16) unsupported("a match of more than 16 headers or parameters");
  for (auto& each : pairs) {
    auto name = api::string_at(each, {"name"}), value = api::string_at(each, {"value"});
    if (auto type = api::string_at(each, {"type"}, "Exact"); type != "Exact")
      unsupported("a match of type " + in_quotes(type));
    check_header(name, value);
    to.try_emplace(headers ? text::lower(name) : std::string(name), value);
  }
}

void rule_reader::add_match(bool grpc, const json::value& match) {
  using part = request_match::part;
  const auto before = complaints_;
  request_match m;
  auto type = api::string_at(match, {grpc ? "method" : "path", "type"}, grpc ? "Exact" : "PathPrefix");
  if (type != "Exact" && (grpc || type != "PathPrefix")) unsupported("a match of type " + in_quotes(type));
  if (grpc) {
    auto service = api::string_at(match, {"method", "service"}), method = api::string_at(match, {"method", "method"});
    m.of_path = method.empty() ? part::first_segments : service.empty() ? part::last_segment : part::whole;
    for (auto segment : {service, method})
      if (!segment.empty()) m.path.append("/").append(segment);
    if (!m.path.empty()) m.path = checked_path(m.path, false);
  } else {
    m.of_path = type == "Exact" ? part::whole : part::first_segments;
    m.path = checked_path(api::string_at(match, {"path", "value"}, "/"), type != "Exact");
    m.method = api::string_at(match, {"method"});
    if (!m.method.empty() && !http_routes::is_field_name(m.method)) unsupported("the method " + in_quotes(m.method));
    read_pairs(list_at(match, {"queryParams"}), false, m.query);
  }
  read_pairs(list_at(match, {"headers"}), true, m.headers);
  if (complaints_ == before) out.matches.push_back(std::move(m));
}

void rule_reader::change_headers(const json::object& filter, bool of_response, treatment& to) {
  using verb = header_change::verb;
  auto change = [&](verb what, std::string_view name, std::string_view value) {
    check_header(name, what == verb::remove ? "none" : value);
    // With these, one route could make the messages of others on the same connection mean something else.
    for (std::string_view framing : {"content-length", "transfer-encoding", "connection", "upgrade"})
      if (text::lower(name) == framing) unsupported("modifying the header " + in_quotes(name));
    to.headers.push_back({what, of_response, std::string(name), std::string(value)});
  };
  for (auto what : {verb::set, verb::add})
    for (auto& each : list_at(filter, {what == verb::set ? "set" : "add"}))
      change(what, api::string_at(each, {"name"}), api::string_at(each, {"value"}));
  for (auto& each : list_at(filter, {"remove"}))
    change(verb::remove, each.is_string() ? std::string_view(each.get_string()) : std::string_view(), {});
}

void rule_reader::change_path(const json::object& filter, treatment& to) {
  auto* path = api::object_at(filter, {"path"});
  if (!path) return;
  auto type = api::string_at(*path, {"type"});
  const bool prefix = type == "ReplacePrefixMatch";
  if (!prefix && type != "ReplaceFullPath") return unsupported("a path modifier of type " + in_quotes(type));
  if (to.path) return unsupported("more than one path modifier");
  if (prefix && (out.matches.size() != 1 || out.matches[0].of_path != request_match::part::first_segments))
    return unsupported("ReplacePrefixMatch without exactly one PathPrefix match");
  auto text = api::string_at(*path, {prefix ? "replacePrefixMatch" : "replaceFullPath"});
  to.path = http_routes::path_change{checked_path(text.empty() ? "/" : text, prefix), std::nullopt};
  if (prefix) to.path->prefix_bytes = out.matches[0].path.size();
}

void rule_reader::redirect(const json::object& filter, treatment& to) {
  auto status = api::int_at(filter, {"statusCode"}, 302), port = api::int_at(filter, {"port"});
  auto scheme = api::string_at(filter, {"scheme"});
  if ((status < 301 || status > 303) && status != 307 && status != 308)
    unsupported("the status code " + std::to_string(status));
  if (!scheme.empty() && scheme != "http" && scheme != "https") unsupported("the scheme " + in_quotes(scheme));
  if (port < 0 || port > 65535) unsupported("the port " + std::to_string(port));
  to.redirect =
      http_routes::redirection{status, std::string(scheme), checked_host(filter), static_cast<std::uint16_t>(port)};
  change_path(filter, to);
}

void rule_reader::allow_origins(const json::object& filter, treatment& to) {
  auto text_of = [](const json::value& v) { return v.is_string() ? std::string(v.get_string()) : std::string(); };
  auto joined = [&](std::string_view member) {
    std::string all;
    for (auto& each : list_at(filter, {member}))
      all += (all.empty() ? "" : ", ") + text_of(each);
    if (!all.empty()) check_header(member, all);
    return all;
  };
  auto& cors = to.cors.emplace();
  cors.methods = joined("allowMethods");
  cors.headers = joined("allowHeaders");
  cors.exposed = joined("exposeHeaders");
  cors.credentials = api::bool_at(filter, {"allowCredentials"});
  cors.max_age = api::int_at(filter, {"maxAge"}, 5);
  for (auto& each : list_at(filter, {"allowOrigins"})) {
    auto origin = text::lower(text_of(each));
    if (origin.empty() || origin.size() > 253) unsupported("the origin " + in_quotes(origin));
    if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) origin.erase(origin.rfind(':'));
    cors.origins.push_back(std::move(origin));
  }
}

void rule_reader::apply_filters(const json::value& owner, treatment& to) {
  for (auto& filter : list_at(owner, {"filters"})) {
    auto type = api::string_at(filter, {"type"});
    auto settings = [&](std::string_view of_type, std::string_view member) {
      return type == of_type ? api::object_at(filter, {member}) : nullptr;
    };
    if (auto* request = settings("RequestHeaderModifier", "requestHeaderModifier")) {
      change_headers(*request, false, to);
    } else if (auto* response = settings("ResponseHeaderModifier", "responseHeaderModifier")) {
      change_headers(*response, true, to);
    } else if (auto* elsewhere = settings("RequestRedirect", "requestRedirect")) {
      redirect(*elsewhere, to);
    } else if (auto* rewrite = settings("URLRewrite", "urlRewrite")) {
      if (rewrite->contains("hostname")) to.host = checked_host(*rewrite);
      change_path(*rewrite, to);
    } else if (auto* cors = settings("CORS", "cors")) {
      allow_origins(*cors, to);
    } else {
      unsupported("the filter " + in_quotes(type));
    }
  }
}

/// A request goes to a backend once, so the shorter limit counts.
void rule_reader::read_timeouts(const json::value& rule) {
  for (std::string_view name : {"request", "backendRequest"}) {
    if (!api::find(rule, {"timeouts", name})) continue;
    auto text = api::string_at(rule, {"timeouts", name});
    // The Gateway API allows only whole numbers of h, m, s and ms.
    const bool is_allowed = text.size() <= 28 && text != "0" && text.find_first_not_of("0123456789hms") == text.npos;
    std::optional<std::int64_t> limit;
    if (const auto parsed = text::parse_duration(text); parsed && is_allowed)
      limit = *parsed / std::chrono::milliseconds(1);
    auto& present = out.own.timeout_ms;
    if (!limit)
      unsupported("the timeout " + in_quotes(text));
    else if (present.value_or(0) == 0 || (*limit != 0 && limit < present))
      present = limit;
  }
}

} // namespace

route_rule read_rule(std::string_view route_kind, const json::value& rule) {
  rule_reader reader;
  auto& out = reader.out;
  const bool grpc = route_kind == "GRPCRoute";
  out.own.tcp = !grpc && route_kind != "HTTPRoute";
  if (out.own.tcp || list_at(rule, {"matches"}).empty()) out.matches.emplace_back();
  if (!out.own.tcp) {
    for (auto& match : list_at(rule, {"matches"}))
      reader.add_match(grpc, match);
    reader.apply_filters(rule, out.own);
    reader.read_timeouts(rule);
  }
  for (std::string_view member : {"retry", "sessionPersistence"})
    if (api::find(rule, {member})) reader.unsupported(std::string(member));
  for (auto& backend : list_at(rule, {"backendRefs"})) {
    out.of_backends.push_back(out.own);
    if (!out.own.tcp) reader.apply_filters(backend, out.of_backends.back());
    if (auto weight = api::int_at(backend, {"weight"}); weight < 0 || weight > 1'000'000)
      reader.unsupported("the weight " + std::to_string(weight));
  }
  return std::move(out);
}

} // namespace troupe::policies::gateway
