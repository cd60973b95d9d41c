#include "policies/api/services/nginx_snippet.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <optional>
#include <span>

namespace troupe::policies::ingress {

namespace {

struct nginx_directive {
  std::vector<std::string> words; ///< Never empty
  bool has_block = false;
  std::vector<nginx_directive> block{};
  std::string_view source{};

  [[nodiscard]] bool is(std::initializer_list<std::string_view> expected) const {
    return !has_block && std::ranges::equal(words, expected);
  }
};

/// Follows nginx's tokenizer. A difference could hide a directive that restricts access, so doubtful input is invalid.
class snippet_parser {
public:
  explicit snippet_parser(std::string_view snippet) : rest_(snippet) {}

  std::optional<std::vector<nginx_directive>> read_block(int depth = 0) {
    constexpr int depth_max = 8;
    std::vector<nginx_directive> out;
    for (skip_space(); !rest_.empty() && rest_.front() != '}'; skip_space()) {
      auto next = depth < depth_max ? read_directive(depth) : std::nullopt;
      if (!next) return std::nullopt;
      out.push_back(std::move(*next));
    }
    if (depth > 0 ? !take('}') : !rest_.empty()) return std::nullopt;
    return out;
  }

private:
  static constexpr std::string_view delimiters = " \t\r\n;{";

  bool take(char expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  void skip_space() {
    for (rest_ = text::trim(rest_); rest_.starts_with('#'); rest_ = text::trim(rest_))
      text::take_until(rest_, '\n');
  }

  std::optional<nginx_directive> read_directive(int depth) {
    const auto start = rest_;
    nginx_directive out;
    for (; !rest_.starts_with(';') && !rest_.starts_with('{'); skip_space()) {
      auto word = rest_.starts_with('}') ? std::nullopt : read_word();
      if (!word) return std::nullopt;
      out.words.push_back(std::move(*word));
    }
    if (out.words.empty()) return std::nullopt;
    out.has_block = !take(';') && take('{');
    if (out.has_block) {
      auto inner = read_block(depth + 1);
      if (!inner) return std::nullopt;
      out.block = std::move(*inner);
    }
    out.source = start.substr(0, static_cast<std::size_t>(rest_.data() - start.data()));
    return out;
  }

  std::optional<std::string> read_word() {
    const std::string_view quote = take('"') ? "\"" : take('\'') ? "'" : "";
    std::string out;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      const bool opens_variable = rest_.front() == '{' && out.ends_with('$');
      if (quote.empty() ? delimiters.find(rest_.front()) != delimiters.npos && !opens_variable : take(quote.front()))
        return out;
      if (rest_.front() != '\\' || rest_.size() == 1) {
        out += rest_.front();
        continue;
      }
      rest_.remove_prefix(1);
      const auto known = std::string_view("\"'\\trn").find(rest_.front());
      if (known == std::string_view::npos) out += '\\';
      out += known == std::string_view::npos ? rest_.front() : "\"'\\\t\r\n"[known];
    }
    return std::nullopt;
  }

  std::string_view rest_;
};

bool is_printable_ascii(std::string_view word) {
  return std::ranges::all_of(word, [](char c) { return c >= ' ' && c <= '~'; });
}

bool is_literal_word(std::string_view word) { return is_printable_ascii(word) && word.find('$') == word.npos; }

/// The proxy behaves as these directives ask, without them.
bool needs_no_translation(const nginx_directive& directive) {
  const auto& words = directive.words;
  return directive.is({"server_tokens", "off"}) || directive.is({"access_log", "off"}) ||
         directive.is({"log_not_found", "off"}) || directive.is({"proxy_http_version", "1.1"}) ||
         directive.is({"proxy_set_header", "Upgrade", "$http_upgrade"}) ||
         directive.is({"proxy_set_header", "Authorization", "$http_authorization"}) ||
         (words.size() == 3 && directive.is({"proxy_set_header", "Connection", words[2]}) &&
          text::lower(words[2]).ends_with("upgrade"));
}

std::optional<std::vector<snippet_header>> header_changes(const nginx_directive& directive) {
  using action = snippet_header::action;
  const auto& name = directive.words.front();
  const auto arguments = std::span(directive.words).subspan(1);
  std::vector<snippet_header> out;
  if (name == "add_header" && (arguments.size() == 2 || (arguments.size() == 3 && arguments[2] == "always"))) {
    out.push_back({action::add, arguments[0], arguments[1]});
  } else if (name == "proxy_hide_header" || name == "more_clear_headers" || name == "more_set_headers") {
    for (std::string_view rest : arguments) {
      const auto field = text::take_until(rest, ':'), value = text::trim(rest);
      out.push_back({value.empty() ? action::remove : action::set, std::string(field), std::string(value)});
    }
  }
  // This excludes options such as -s, wildcards, and the headers that delimit a response.
  const auto is_plain = [](const snippet_header& each) {
    return !each.name.empty() && each.name.size() <= 256 && text::is_letter(each.name.front()) &&
           std::ranges::all_of(each.name, [](char c) { return text::is_alnum(c) || c == '-' || c == '_'; }) &&
           !text::iequals(each.name, "content-length") && !text::iequals(each.name, "transfer-encoding") &&
           is_literal_word(each.value) && (each.change == action::remove || !each.value.empty());
  };
  if (out.empty() || directive.has_block || !std::ranges::all_of(out, is_plain)) return std::nullopt;
  return out;
}

/// A rewritten request keeps its route, so only these fixed paths are safe: others could bypass another route's
/// authentication.
std::optional<snippet_rule> well_known_rewrite(const nginx_directive& directive) {
  const auto& words = directive.words;
  if (directive.has_block || words.front() != "rewrite" || words.size() < 3 || words.size() > 4) return std::nullopt;
  if (words.size() == 4 && words[3] != "last" && words[3] != "break") return std::nullopt;
  const auto &pattern = words[1], &target = words[2];
  if (!pattern.starts_with("^/.well-known/") && !pattern.starts_with("^/\\.well-known/")) return std::nullopt;
  if (!is_printable_ascii(pattern) || pattern.find('|') != pattern.npos || !target.starts_with('/') ||
      !is_literal_word(target) || target.find_first_of(" %") != target.npos || target.find("/..") != target.npos)
    return std::nullopt;
  return snippet_rule{pattern, 0, target};
}

std::optional<std::string> location_pattern(const std::vector<std::string>& words) {
  const std::string_view modifier = words.size() == 3 ? std::string_view(words[1]) : "", path = words.back();
  if (words.size() < 2 || words.size() > 3 || path.size() > 512 || !is_printable_ascii(path)) return std::nullopt;
  if (modifier == "~" || modifier == "~*") return (modifier == "~" ? "" : "(?i)") + std::string(path);
  if (!path.starts_with('/') || (!modifier.empty() && modifier != "=" && modifier != "^~")) return std::nullopt;
  std::string out = "^";
  for (const char c : path)
    out.append(text::is_alnum(c) || c == '/' ? "" : "\\").append(1, c);
  return modifier == "=" ? out + "\\z" : out;
}

/// Returns the status and the redirect target of a directive in a location.
std::optional<snippet_rule> location_response(const nginx_directive& directive) {
  if (directive.is({"deny", "all"})) return snippet_rule{{}, 403, {}};
  if (directive.is({"internal"})) return snippet_rule{{}, 404, {}};
  const auto& words = directive.words;
  if (directive.has_block || words.front() != "return" || words.size() < 2 || words.size() > 3) return std::nullopt;
  const auto status = text::parse_integer<std::int64_t>(words[1]).value_or(0);
  // With 444, nginx closes the connection.
  if (status >= 400 && status <= 599) return snippet_rule{{}, status == 444 ? 403 : status, {}};
  const bool redirects = (status >= 301 && status <= 303) || status == 307 || status == 308;
  if (!redirects || words.size() != 3 || !is_printable_ascii(words[2])) return std::nullopt;
  return snippet_rule{{}, status, words[2]};
}

/// Returns false if the directive is not a location that only responds or allows all.
bool add_location(std::vector<snippet_rule>& to, const nginx_directive& directive) {
  if (!directive.has_block || directive.words.front() != "location") return false;
  const auto pattern = location_pattern(directive.words);
  if (!pattern) return false;
  std::optional<snippet_rule> rule;
  bool allows_all = false;
  for (const auto& inner : directive.block) {
    const auto response = location_response(inner);
    allows_all = allows_all || inner.is({"allow", "all"});
    if (!response && !inner.is({"allow", "all"}) && !needs_no_translation(inner)) return false;
    // nginx evaluates `return` before `deny`.
    if (response && (!rule || (rule->status == 403 && inner.words.front() == "return"))) rule = response;
  }
  // nginx selects one location, but here all of them apply. So a general one would also cover the Ingress's paths.
  if (!rule || allows_all || *pattern == "^/") return !rule;
  rule->pattern = *pattern;
  to.push_back(std::move(*rule));
  return true;
}

bool contains_directive(const nginx_directive& directive, bool (*matches)(const nginx_directive&)) {
  return matches(directive) ||
         std::ranges::any_of(directive.block, [&](const auto& inner) { return contains_directive(inner, matches); });
}

bool responds_or_redirects(const nginx_directive& directive) {
  const auto& words = directive.words;
  return words.front() == "return" ||
         (words.front() == "rewrite" && (words.back() == "redirect" || words.back() == "permanent" ||
                                         (words.size() > 2 && words[2].find("://") != std::string::npos)));
}

bool returns_error(const nginx_directive& directive) {
  const auto& words = directive.words;
  return words.front() == "return" && words.size() > 1 && text::parse_integer<int>(words[1]).value_or(0) >= 400;
}

bool mentions_any_word(std::string_view source, std::initializer_list<std::string_view> words) {
  const auto lower = text::lower(source);
  return std::ranges::any_of(words, [&](auto word) { return lower.find(word) != lower.npos; });
}

/// Without proxy_pass, a location never reaches the backend in nginx, whatever it responds. Returns false for another
/// directive, and for public files, for which the backend's response is better than an error.
bool close_location(std::vector<snippet_rule>& to, const nginx_directive& directive) {
  const auto pattern = directive.words.front() == "location" ? location_pattern(directive.words) : std::nullopt;
  if (!pattern || *pattern == "^/" || !contains_directive(directive, responds_or_redirects) ||
      contains_directive(directive, [](const nginx_directive& each) { return each.words.front() == "proxy_pass"; }) ||
      mentions_any_word(directive.words.back(), {"robots", "health", "well-known", "favicon"}))
    return false;
  to.push_back({*pattern, 503, {}});
  return true;
}

/// Most redirects protect nothing. One that depends on the client's identity, or leads to a login page, does.
bool may_block_requests(const nginx_directive& directive) {
  return contains_directive(directive, returns_error) ||
         (contains_directive(directive, responds_or_redirects) &&
          mentions_any_word(directive.source,
                            {"$cookie_", "$http_cookie", "$remote_", "$ssl_client", "$http_authorization", "token",
                             "login", "signin", "sign_in", "/auth", "oauth"}));
}

} // namespace

nginx_snippet translate_snippet(std::string_view snippet) {
  const auto directives = snippet.size() <= snippet_bytes_max ? snippet_parser(snippet).read_block() : std::nullopt;
  if (!directives) return {{}, {}, {std::string(snippet)}, snippet.find("return") != snippet.npos};
  nginx_snippet out;
  for (const auto& directive : *directives) {
    const bool has_room = out.rules.size() < snippet_rules_max;
    if (auto headers = header_changes(directive))
      out.response_headers.insert(out.response_headers.end(), headers->begin(), headers->end());
    else if (auto rewrite = well_known_rewrite(directive); rewrite && has_room)
      out.rules.push_back(std::move(*rewrite));
    else if (!needs_no_translation(directive) && (!has_room || !add_location(out.rules, directive))) {
      out.untranslated.emplace_back(directive.source);
      if (!has_room || !close_location(out.rules, directive)) out.may_block |= may_block_requests(directive);
    }
  }
  // As in nginx, rewrites come first, then exact locations, then expressions, and prefixes yield to these.
  std::ranges::stable_sort(out.rules, {}, [](const snippet_rule& rule) {
    return rule.status == 0 ? 0 : rule.pattern.ends_with("\\z") ? 1 : rule.status >= 400 ? 2 : 3;
  });
  return out;
}

} // namespace troupe::policies::ingress
