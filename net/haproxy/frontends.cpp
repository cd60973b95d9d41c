#include "net/haproxy/frontends.hpp"
#include "net/certificates/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::haproxy {

namespace {

namespace model = policies::http_routes;

constexpr std::int64_t draws = std::int64_t{1} << 30; ///< of which each request gets one, for weights
constexpr std::int64_t longest_timeout_ms = 2'000'000'000;

bool is_host_or_any(std::string_view host) { return host.empty() || model::is_host(host); }

bool can_be_written(const model::rule& rule) {
  auto has_name = [](auto& pair) { return model::is_field_name(pair.first) && !pair.second.empty(); };
  return is_host_or_any(rule.host) && std::ranges::all_of(rule.when.headers, has_name) &&
         std::ranges::all_of(rule.when.query, has_name) &&
         (rule.when.method.empty() || model::is_field_name(rule.when.method));
}

/// Conditions have names, as a line takes only 64 words.
class choice_writer {
public:
  /// " NAME" of the condition.
  std::string test(const std::string& condition) {
    auto [known, fresh] = names_.try_emplace(condition, fmt::format(" c{}", names_.size()));
    if (fresh) text += fmt::format("  acl{} {}\n", known->second, condition);
    return known->second;
  }
  std::string host_test(std::string_view variable, std::string_view host) {
    if (host.empty()) return {};
    const bool wild = host.starts_with('*');
    return test(fmt::format("var({}) -m {} -- {}", variable, wild ? "end" : "str", host.substr(wild ? 1 : 0)));
  }
  std::string request_tests(const model::request_match& match);
  /// Sets `result` to the place of the first listener for the host in `variable`.
  void find_listener(std::string_view stage, const model::frontend& frontend, std::string_view variable,
                     std::string_view result);
  void add_rule(const std::string& tests, const std::vector<model::weighted_backend>& backends);
  std::string text;

private:
  std::map<std::string, std::string> names_;
};

std::string choice_writer::request_tests(const model::request_match& match) {
  using part = model::request_match::part;
  std::string out;
  if (auto path = hexadecimal(match.path); !path.empty())
    out += test(match.of_path == part::whole          ? "var(txn.path) -m str " + path
                : match.of_path == part::last_segment ? "var(txn.path) -m end " + path
                                                      : "var(txn.folder) -m beg " + path + "2F");
  if (!match.method.empty()) out += test("method " + match.method);
  for (auto& [name, value] : match.headers)
    out += test(fmt::format("req.fhdr({}),hex -m str {}", name, hexadecimal(value)));
  for (auto& [name, value] : match.query)
    out += test(fmt::format("urlp({}),url_dec(1),hex -m str {}", name, hexadecimal(value)));
  return out;
}

void choice_writer::find_listener(std::string_view stage, const model::frontend& frontend, std::string_view variable,
                                  std::string_view result) {
  text += fmt::format("  {} set-var({}) int(-1)\n", stage, result);
  for (auto place = frontend.listeners.size(); place-- > 0;) {
    auto& host = frontend.listeners[place].host;
    if (!is_host_or_any(host)) continue;
    auto tests = host_test(variable, host);
    text += fmt::format("  {} set-var({}) int({}){}{}\n", stage, result, place, tests.empty() ? "" : " if", tests);
  }
}

void choice_writer::add_rule(const std::string& tests, const std::vector<model::weighted_backend>& backends) {
  std::int64_t total = 0, so_far = 0;
  for (auto& each : backends)
    total += each.weight;
  for (auto& each : backends) {
    so_far += each.weight;
    const auto below = static_cast<double>(so_far) / static_cast<double>(total) * static_cast<double>(draws);
    auto drawn = so_far == total ? "" : test(fmt::format("var(txn.draw) -m int lt {:.0f}", below));
    text += fmt::format("  use_backend {} if{}{}\n", backend_name(each.name), tests, drawn);
  }
}

std::string path_format(const model::path_change& change) {
  if (!change.prefix_bytes) return verbatim(change.replacement);
  // What follows the prefix is nothing or begins with a slash, and a path must not be empty.
  if (change.replacement.empty()) return fmt::format("/%[path,bytes({})]", *change.prefix_bytes + 1);
  return fmt::format("{}%[path,bytes({})]", verbatim(change.replacement), *change.prefix_bytes);
}

std::string redirect_lines(const model::redirection& to) {
  std::string out;
  const bool secure = to.scheme == "https";
  if (!to.scheme.empty()) out += fmt::format("  http-request set-var(txn.scheme) str({})\n", secure ? "https" : "http");
  if (to.port != 0 || !to.scheme.empty())
    out += fmt::format("  http-request set-var(txn.port) str(:{})\n", to.port != 0 ? to.port : secure ? 443 : 80);
  out += "  http-request unset-var(txn.port) if { var(txn.scheme),concat(,txn.port) -m str http:80 https:443 }\n";
  return out + fmt::format("  http-request redirect code {} location %[var(txn.scheme)]://{}%[var(txn.port)]%[pathq]\n",
                           to.status, to.host.empty() ? "%[var(txn.host)]" : verbatim(to.host));
}

std::string origin_tests(std::string_view origin) {
  auto test = [](std::string_view how, std::string_view text) {
    return text.empty() ? "" : fmt::format(" {{ req.fhdr(origin,1),hex -m {} {} }}", how, hexadecimal(text));
  };
  auto star = origin.find('*');
  if (star == origin.npos) return origin.empty() ? " FALSE" : test("str", origin);
  auto out = " TRUE" + test("beg", origin.substr(0, star)) + test("end", origin.substr(star + 1));
  // Any host is not any port.
  return origin.ends_with("/*") ? out + " !{ req.fhdr(origin,1) -m reg ':[0-9]+$' }" : out;
}

/// `txn.origin` is set if the request's origin is allowed. The proxy answers preflights itself.
std::string cors_lines(const model::cross_origin& cors) {
  std::string out;
  for (auto& origin : cors.origins)
    out += fmt::format("  http-request set-var(txn.origin) req.fhdr(origin,1) if{}\n", origin_tests(origin));
  out += "  http-request set-var(txn.asked_method) req.fhdr(access-control-request-method) if METH_OPTIONS"
         " { req.fhdr(origin) -m found }\n"
         "  http-request set-var(txn.asked_headers) req.fhdr(access-control-request-headers)\n"
         "  http-request return status 204 if { var(txn.asked_method) -m found }\n"
         "  http-after-response add-header Vary Origin\n"
         "  http-after-response del-header access-control- -m beg\n";
  auto answer = [&](std::string_view name, std::string_view format, std::string_view only_with = "origin") {
    out += fmt::format("  http-after-response set-header Access-Control-{} {} if {{ var(txn.origin) -m found }}"
                       " {{ var(txn.{}) -m found }}\n",
                       name, format, only_with);
  };
  answer("Allow-Origin", "%[var(txn.origin)]");
  if (cors.credentials) answer("Allow-Credentials", "true");
  if (!cors.exposed.empty()) answer("Expose-Headers", verbatim(cors.exposed));
  if (!cors.methods.empty())
    answer("Allow-Methods", cors.methods == "*" ? "%[var(txn.asked_method)]" : verbatim(cors.methods), "asked_method");
  if (cors.headers == "*")
    answer("Allow-Headers", "%[var(txn.asked_headers)]", "asked_headers");
  else if (!cors.headers.empty())
    answer("Allow-Headers", verbatim(cors.headers), "asked_method");
  answer("Max-Age", std::to_string(cors.max_age), "asked_method");
  return out;
}

std::string variable_format(const std::string& name) {
  static const std::map<std::string_view, std::string_view> samples{{"host", "var(txn.host)"},
                                                                    {"server_name", "var(txn.host)"},
                                                                    {"http_host", "var(txn.authority)"},
                                                                    {"best_http_host", "var(txn.authority)"},
                                                                    {"scheme", "var(txn.proto)"},
                                                                    {"request_uri", "var(txn.uri)"},
                                                                    {"escaped_request_uri", "var(txn.uri),url_enc"},
                                                                    {"uri", "var(txn.uri),field(1,?)"},
                                                                    {"args", "var(txn.query)"},
                                                                    {"query_string", "var(txn.query)"},
                                                                    {"is_args", "var(txn.query),length,iif(?,)"},
                                                                    {"remote_addr", "src"},
                                                                    {"request_method", "method"}};
  if (const auto found = samples.find(name); found != samples.end()) return fmt::format("%[{}]", found->second);
  if (!policies::http_routes::is_field_name(name)) return {};
  if (text::all_digits(name)) return fmt::format("%[var(txn.groups),field({},?)]", name);
  if (name.starts_with("cookie_")) return fmt::format("%[req.cook({})]", name.substr(7));
  return name.starts_with("http_") ? fmt::format("%[req.fhdr({})]", text::replace_all(name.substr(5), "_", "-")) : "";
}

} // namespace

std::string escaped_word(std::string_view bytes) {
  std::string out;
  for (const unsigned char c : bytes)
    out += fmt::format("\\x{:02X}", c == 0 ? '?' : c); // A null byte would split the word.
  return out;
}

std::string verbatim(std::string_view bytes) {
  return bytes.empty() ? "%[str()]" : fmt::format("%[bin({})]", hexadecimal(bytes));
}

std::string template_format(const policies::http_routes::text_template& parts) {
  std::string out;
  for (const auto& part : parts)
    out += part.variable ? variable_format(part.text) : verbatim(part.text);
  return out.empty() ? verbatim("") : out;
}

std::string add_file(configuration& to, std::string content, std::string_view extension) {
  auto name = certificates::sha256(content).append(extension);
  to.files[name] = std::move(content);
  return name;
}

std::string hexadecimal(std::string_view bytes) { return text::upper(text::to_hex(bytes)); }

std::string choice_lines(const model::frontend& frontend) {
  using model::protocol;
  const bool http = frontend.speaks == protocol::http || frontend.speaks == protocol::https;
  const std::string_view stage = http ? "http-request" : "tcp-request content";
  choice_writer out;
  if (http)
    out.text = fmt::format("  http-request set-var(txn.folder) var(txn.path),concat(2F)\n"
                           "  http-request set-var(txn.scheme) ssl_fc,iif(https,http)\n"
                           "  http-request set-var(txn.port) str(:{})\n",
                           frontend.public_port);
  if (frontend.speaks == protocol::tls_terminated)
    out.text = "  tcp-request content set-var(txn.host) ssl_fc_sni,lower\n";
  if (frontend.speaks == protocol::tls_passthrough)
    out.text = "  tcp-request inspect-delay 10s\n"
               "  tcp-request content reject unless { req.ssl_hello_type 1 }\n"
               "  tcp-request content set-var(txn.host) req.ssl_sni,lower if { req.ssl_sni -m found }\n";
  out.text += fmt::format("  {} set-var(txn.draw) rand({})\n", stage, draws);
  out.find_listener(stage, frontend, "txn.host", "txn.listener");
  if (frontend.speaks == protocol::https) {
    // A client that has reused a connection for the host of another listener makes a new one.
    out.text += "  http-request set-var(txn.sni) ssl_fc_sni,lower\n";
    out.find_listener(stage, frontend, "txn.sni", "txn.greeted");
    out.text += "  http-request return status 421 if { var(txn.listener) -m int ge 0 }"
                " !{ var(txn.listener),sub(txn.greeted) -m int eq 0 }\n";
  }
  for (std::size_t place = 0; place < frontend.listeners.size(); ++place)
    for (auto& rule : frontend.listeners[place].rules) {
      if (!can_be_written(rule)) continue;
      auto tests = out.test(fmt::format("var(txn.listener) -m int eq {}", place));
      tests += out.host_test("txn.host", rule.host);
      tests += out.request_tests(rule.when);
      out.add_rule(tests, rule.to);
    }
  return std::move(out.text);
}

std::string treatment_lines(const model::treatment& how) {
  using verb = model::header_change::verb;
  if (how.tcp) return "  mode tcp\n";
  if (how.refusal != 0) return fmt::format("  http-request return status {}\n", how.refusal);
  std::string out;
  if (auto limit = how.timeout_ms)
    out +=
        fmt::format("  timeout server {}ms\n", *limit == 0 ? longest_timeout_ms : std::min(*limit, longest_timeout_ms));
  if (how.cors) out += cors_lines(*how.cors);
  for (auto& change : how.headers) {
    if (!model::is_field_name(change.name)) continue;
    const std::string_view stage = change.of_response ? "http-after-response" : "http-request";
    if (change.what == verb::remove)
      out += fmt::format("  {} del-header {}\n", stage, change.name);
    else
      out += fmt::format("  {} {}-header {} {}\n", stage, change.what == verb::set ? "set" : "add", change.name,
                         verbatim(change.value));
  }
  // Unlike set-header, this also changes the authority of HTTP/2.
  if (!how.host.empty()) out += fmt::format("  http-request replace-header Host .* {}\n", verbatim(how.host));
  if (how.path) out += fmt::format("  http-request set-path {}\n", path_format(*how.path));
  if (how.redirect) out += redirect_lines(*how.redirect);
  return out;
}

} // namespace troupe::net::haproxy
