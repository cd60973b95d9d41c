#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/diagnostics/why/notebook.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <map>
#include <utility>

namespace troupe::policies::inspection {

namespace {

constexpr std::size_t error_line_bytes_max = 400, final_lines_max = 5, error_repeats_min = 3;

/// The texts of libc, Go, Node.js, Java and common clients. The first match counts.
constexpr std::pair<log_error_kind, std::string_view> error_phrases[] = {
    {log_error_kind::no_space,
     "no space left|enospc|disk quota exceeded|disk full|i/o error|input/output error|short write"},
    {log_error_kind::read_only, "read-only file system|erofs:"},
    {log_error_kind::port_in_use, "address already in use|address in use|eaddrinuse"},
    {log_error_kind::limit, "too many open files|emfile:|can't fork|cannot fork|cannot allocate memory|out of memory"},
    {log_error_kind::format, "exec format error|bad interpreter|syntax error|illegal option|invalid number|bad "
                             "number|bad port|invalid port|invalid literal"},
    {log_error_kind::tls, "x509:|certificate verify failed|ssl certificate problem|no alternative certificate|pkix "
                          "path|wrong version number"},
    {log_error_kind::lookup,
     "bad address|no such host|not resolve|can't resolve|name or service not known|nxdomain|failure in name "
     "resolution|getaddrinfo|unknownhost|no servers could be reached"},
    {log_error_kind::connection,
     "connection refused|econnrefused|timed out|etimedout|i/o timeout|is unreachable|no route to host|can't "
     "connect|failed to connect|could not connect|cannot assign requested"},
    {log_error_kind::unauthorized,
     "unauthorized|403 forbidden|is forbidden|error: 401|error: 403|authentication failed"},
    {log_error_kind::http,
     "returned error: |http/1.1 5|404 not found|bad gateway|service unavailable|internal server error"},
    {log_error_kind::denied, "permission denied|eacces:|operation not permitted|eperm:"},
    {log_error_kind::missing,
     "no such file|enoent|: not found|is a directory|not a directory|nonexistent directory|resource busy"},
};

/// klog starts a line with its severity and the date, as in "I0105 08:55:43".
bool is_klog_info(std::string_view line) {
  return line.size() > 5 && line[0] == 'I' && text::all_digits(line.substr(1, 4)) && line[5] == ' ';
}

std::optional<log_error_kind> classify_line(std::string_view line) {
  line = text::first_bytes(line, error_line_bytes_max);
  for (const auto& [kind, phrases] : error_phrases)
    if (has_phrase(line, phrases)) return kind;
  // A shell prints these for a child that the kernel or `timeout` has stopped.
  if (line == "Killed") return log_error_kind::limit;
  if (line == "Terminated") return log_error_kind::other;
  if (line == "401" || line == "403") return log_error_kind::unauthorized;
  if (line == "000" || line == "404" || (line.size() == 3 && line.starts_with("50"))) return log_error_kind::other;
  if (is_klog_info(line) ||
      has_phrase(line, R"(no error| 0 failed|failed=0|failed: 0|error=0|error=nil|"error":null|level=info|"info")"))
    return std::nullopt;
  for (const auto word : terms_in(line, "_-/"))
    for (const auto* known : {"error", "fatal", "fail", "failed", "panic", "exception", "cannot", "denied", "invalid"})
      if (text::iequals(word, known)) return log_error_kind::other;
  return std::nullopt;
}

logged_error error_of_line(log_error_kind kind, logged_line line) {
  return {kind, text::valid_utf8(std::string(text::first_bytes(line.content, error_line_bytes_max))), line.time};
}

} // namespace

bool has_phrase(std::string_view input, std::string_view phrases) {
  const auto lowercase = text::lower(input);
  while (!phrases.empty())
    if (lowercase.find(text::take_until(phrases, '|')) != std::string::npos) return true;
  return false;
}

std::vector<std::string_view> terms_in(std::string_view input, std::string_view punctuation) {
  std::vector<std::string_view> out;
  for (std::size_t start = 0, end = 0; end <= input.size(); ++end) {
    if (end < input.size() && (text::is_alnum(input[end]) || punctuation.find(input[end]) != std::string_view::npos))
      continue;
    if (end > start) out.push_back(input.substr(start, end - start));
    start = end + 1;
  }
  return out;
}

std::vector<logged_line> parse_logged_lines(std::string_view log) {
  std::vector<logged_line> out;
  for (const auto line : text::split(log, '\n')) {
    auto rest = line;
    const auto time = api::parse_time(text::take_until(rest, ' '));
    if (const auto content = text::trim(time ? rest : line, "\r"); !content.empty()) out.push_back({time, content});
  }
  return out;
}

std::vector<logged_error> ongoing_errors(const std::vector<logged_line>& lines, api::time_point now) {
  constexpr std::chrono::seconds window{300}, burst{10}, slack{10};
  struct series {
    api::time_point first, last;
    api::time_point::duration longest_pause{};
    std::size_t count = 0;
    std::string_view line{};
  };
  std::map<log_error_kind, series> by_kind;
  for (const auto& each : lines) {
    const auto time = each.time.value_or(api::time_point());
    const auto kind = time > now - window ? classify_line(each.content) : std::nullopt;
    if (!kind) continue;
    auto& seen = by_kind.try_emplace(*kind, series{time, time}).first->second;
    seen = {seen.first, time, std::max(seen.longest_pause, time - seen.last), seen.count + 1, each.content};
  }
  std::vector<logged_error> out;
  for (const auto& [kind, seen] : by_kind) {
    // The end of a busy log covers less time than a burst.
    const bool lasts = seen.last - seen.first >= burst || seen.count >= log_lines_max / 4;
    if (seen.count >= error_repeats_min && lasts && now - seen.last <= 2 * seen.longest_pause + slack)
      out.push_back(error_of_line(kind, {seen.last, seen.line}));
  }
  return out;
}

std::optional<logged_error> ongoing_wait(const std::vector<logged_line>& lines) {
  constexpr std::chrono::seconds duration_min{20};
  const auto is_wait = [](const logged_line& line) {
    return has_phrase(text::first_bytes(line.content, error_line_bytes_max),
                      "wait|retry|not ready|not yet|unavailable");
  };
  const auto first = std::find_if_not(lines.rbegin(), lines.rend(), is_wait).base();
  if (std::cmp_less(lines.end() - first, error_repeats_min)) return std::nullopt;
  const auto lasted = lines.back().time.value_or(api::time_point()) - first->time.value_or(api::time_point());
  if (lasted < duration_min && std::cmp_less(lines.end() - first, log_lines_max)) return std::nullopt;
  return error_of_line(log_error_kind::other, lines.back());
}

std::vector<logged_error> final_errors(const std::vector<logged_line>& lines) {
  std::vector<logged_error> out;
  for (std::size_t back = 1; back <= std::min(lines.size(), final_lines_max); ++back) {
    const auto line = lines[lines.size() - back];
    if (const auto kind = classify_line(line.content)) out.push_back(error_of_line(*kind, line));
  }
  return out;
}

} // namespace troupe::policies::inspection
