#include "net/http/h1_head.hpp"
#include "net/http/message.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace troupe::net::http::h1 {

namespace {

using failure = tl::unexpected<refusal>;

constexpr auto token_characters = [] {
  std::array<bool, 256> allowed{};
  for (char c = 'a'; c <= 'z'; ++c) allowed[static_cast<unsigned char>(c)] = true;
  for (char c = 'A'; c <= 'Z'; ++c) allowed[static_cast<unsigned char>(c)] = true;
  for (char c = '0'; c <= '9'; ++c) allowed[static_cast<unsigned char>(c)] = true;
  for (const char c : std::string_view("!#$%&'*+-.^_`|~")) allowed[static_cast<unsigned char>(c)] = true;
  return allowed;
}();

/// Visible characters, space, tab and bytes above ASCII; no other control characters.
bool is_field_value(std::string_view text) noexcept {
  return std::ranges::none_of(text, [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; });
}

bool is_target(std::string_view text) noexcept {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return c > 0x20 && c < 0x7f; });
}

/// The next line without its CRLF.
std::string_view take_line(std::string_view& text) noexcept {
  const auto end = text.find("\r\n");
  const auto line = text.substr(0, end);
  text.remove_prefix(end + 2);
  return line;
}

tl::expected<headers, refusal> parse_fields(std::string_view text) {
  headers fields;
  while (!text.empty()) {
    const auto line = take_line(text);
    if (line.empty()) return fields;
    if (line.front() == ' ' || line.front() == '\t') return failure({400, "folded header lines are not allowed"});
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) return failure({400, "a header line has no colon"});
    const auto name = line.substr(0, colon);
    if (!is_token(name)) return failure({400, "invalid header field name"});
    const auto value = text::trim_blanks(line.substr(colon + 1));
    if (!is_field_value(value)) return failure({400, "invalid header field value"});
    fields.add(name, value);
  }
  return fields;
}

struct body_framing {
  h1::framing kind = framing::none;
  std::uint64_t length = 0;
};

/// RFC 9112 section 6: at most one of Content-Length and Transfer-Encoding, and no value that needs interpretation.
tl::expected<std::optional<body_framing>, refusal> parse_framing(const headers& fields) {
  const auto lengths = fields.count("content-length");
  const auto encodings = fields.count("transfer-encoding");
  if (lengths + encodings == 0) return std::optional<body_framing>();
  if (lengths > 0 && encodings > 0) return failure({400, "both Content-Length and Transfer-Encoding are given"});
  if (encodings > 0) {
    if (encodings > 1 || !iequals(fields.find("transfer-encoding"), "chunked"))
      return failure({501, "unsupported transfer encoding"});
    return body_framing{framing::chunked};
  }
  if (lengths > 1) return failure({400, "Content-Length is given more than once"});
  const auto text = fields.find("content-length");
  const auto length = text::parse_integer<std::uint64_t>(text);
  if (!length || text.size() > 18) return failure({400, "invalid Content-Length"});
  return body_framing{framing::length, *length};
}

tl::expected<version, refusal> parse_version(std::string_view text) {
  if (text == "HTTP/1.1") return version::http_1_1;
  if (text == "HTTP/1.0") return version::http_1_0;
  if (text.starts_with("HTTP/") && text.size() == 8) return failure({505, "unsupported HTTP version"});
  return failure({400, "malformed HTTP version"});
}

bool wants_keep_alive(http::version version, const headers& fields) {
  if (version == version::http_1_0) return fields.has_token("connection", "keep-alive");
  return !fields.has_token("connection", "close");
}

} // namespace

bool is_token(std::string_view text) noexcept {
  for (const char c : text)
    if (!token_characters[static_cast<unsigned char>(c)]) return false;
  return !text.empty();
}

tl::expected<void, refusal> split_target(std::string_view target, request& into) {
  if (!is_target(target)) return failure({400, "malformed request target"});
  if (target.starts_with("http://") || target.starts_with("https://")) {
    const auto path = target.find('/', target.find("//") + 2);
    target = path == std::string_view::npos ? "/" : target.substr(path);
  }
  if (target.front() != '/' && !(target == "*" && into.method == "OPTIONS"))
    return failure({400, "malformed request target"});
  target = target.substr(0, target.find('#'));
  const auto question = target.find('?');
  into.path = target.substr(0, question);
  if (question != std::string_view::npos) into.query = target.substr(question + 1);
  return {};
}

void head_reader::discard() noexcept {
  std::string().swap(partial_);
  done_ = false;
}

tl::expected<std::string_view, refusal> head_reader::feed(std::string_view& input) {
  if (done_) discard();
  // Robustness of RFC 9112 section 2.2: empty lines before a request are skipped.
  while (partial_.empty() && input.starts_with("\r\n")) input.remove_prefix(2);
  std::size_t from = 0;
  for (;;) {
    const auto newline = input.find('\n', from);
    if (newline == std::string_view::npos) break;
    const auto total = partial_.size() + newline;
    if (total >= bytes_max_) break;
    const auto before = [&](std::size_t back) {
      if (back <= newline) return input[newline - back];
      return back - newline <= partial_.size() ? partial_[partial_.size() - (back - newline)] : '\0';
    };
    if (before(1) != '\r') return failure({400, "a line ends without CR"});
    if (before(2) == '\n') {
      const auto end = newline + 1;
      done_ = true;
      if (partial_.empty()) {
        const auto head = input.substr(0, end);
        input.remove_prefix(end);
        return head;
      }
      partial_.append(input.substr(0, end));
      input.remove_prefix(end);
      return std::string_view(partial_);
    }
    from = newline + 1;
  }
  if (partial_.size() + input.size() >= bytes_max_) return failure({431, "request header fields too large"});
  partial_.append(input);
  input = {};
  return std::string_view();
}

tl::expected<request_head, refusal> parse_request(std::string_view text) {
  const auto line = take_line(text);
  const auto first_space = line.find(' ');
  const auto last_space = line.rfind(' ');
  if (first_space == std::string_view::npos || first_space == last_space)
    return failure({400, "malformed request line"});
  request_head head;
  auto& request = head.request;
  request.method = line.substr(0, first_space);
  if (!is_token(request.method)) return failure({400, "invalid method"});
  const auto version = parse_version(line.substr(last_space + 1));
  if (!version) return failure(version.error());
  request.version = *version;
  if (auto ok = split_target(line.substr(first_space + 1, last_space - first_space - 1), request); !ok)
    return failure(ok.error());
  auto fields = parse_fields(text);
  if (!fields) return failure(fields.error());
  request.fields = std::move(*fields);

  const auto hosts = request.fields.count("host");
  if (hosts > 1) return failure({400, "too many Host headers"});
  if (hosts == 0 && *version == version::http_1_1) return failure({400, "missing required Host header"});
  const auto body = parse_framing(request.fields);
  if (!body) return failure(body.error());
  if (*body) {
    if ((*body)->kind == framing::chunked && *version == version::http_1_0)
      return failure({400, "Transfer-Encoding needs HTTP/1.1"});
    head.framing = (*body)->kind;
    head.content_length = (*body)->length;
    if (head.framing == framing::length && head.content_length == 0) head.framing = framing::none;
  }
  head.keep_alive = wants_keep_alive(*version, request.fields);
  if (const auto expect = request.fields.find("expect"); !expect.empty()) {
    if (!iequals(expect, "100-continue")) return failure({417, "unknown expectation"});
    head.expects_continue = *version == version::http_1_1 && head.framing != framing::none;
  }
  return head;
}

tl::expected<response_head, refusal> parse_response(std::string_view text, bool to_head) {
  const auto line = take_line(text);
  response_head head;
  const auto version = parse_version(line.substr(0, line.find(' ')));
  if (!version) return failure(version.error());
  const auto code = line.size() >= 12 ? line.substr(9, 3) : std::string_view();
  head.status = text::parse_integer<int>(code).value_or(0);
  if (head.status < 100 || (line.size() > 12 && line[12] != ' '))
    return failure({502, "malformed status line"});
  auto fields = parse_fields(text);
  if (!fields) return failure(fields.error());
  head.fields = std::move(*fields);
  head.keep_alive = wants_keep_alive(*version, head.fields);
  if (to_head || head.status < 200 || head.status == 204 || head.status == 304) return head;
  const auto body = parse_framing(head.fields);
  if (!body) return failure(body.error());
  if (*body) {
    head.framing = (*body)->kind;
    head.content_length = (*body)->length;
  } else {
    head.framing = framing::until_close;
    head.keep_alive = false;
  }
  return head;
}

namespace {

void append_number(std::string& out, std::uint64_t value, int base = 10) {
  char digits[24];
  const auto end = std::to_chars(digits, digits + sizeof digits, value, base).ptr;
  out.append(digits, end);
}

bool framing_field(std::string_view name) noexcept {
  return iequals(name, "content-length") || iequals(name, "transfer-encoding");
}

/// Header injection ends here: values with line breaks never reach the wire.
bool sendable(std::string_view value) noexcept {
  return std::none_of(value.begin(), value.end(), [](char c) { return c == '\r' || c == '\n' || c == '\0'; });
}

void append_fields(std::string& out, const headers& fields, bool skip_connection) {
  for (const auto& [name, value] : fields) {
    if (framing_field(name) || !sendable(value) || !sendable(name)) continue;
    if (skip_connection && iequals(name, "connection")) continue;
    out.append(name).append(": ").append(value).append("\r\n");
  }
}

void append_framing(std::string& out, const outgoing_body& body) {
  if (body.chunked) out += "Transfer-Encoding: chunked\r\n";
  if (body.length) {
    out += "Content-Length: ";
    append_number(out, *body.length);
    out += "\r\n";
  }
}

} // namespace

std::string encode_response(int status, const headers& fields, const outgoing_body& body, bool keep_alive,
                            std::string_view date) {
  std::string out;
  out.reserve(256);
  out += "HTTP/1.1 ";
  append_number(out, static_cast<std::uint64_t>(status));
  out += ' ';
  out += reason_phrase(status);
  out += "\r\n";
  append_fields(out, fields, status != 101);
  if (!date.empty() && status >= 200) out.append("Date: ").append(date).append("\r\n");
  append_framing(out, body);
  if (!keep_alive && status != 101) out += "Connection: close\r\n";
  out += "\r\n";
  return out;
}

std::string encode_request(std::string_view method, std::string_view target, std::string_view host,
                           const headers& fields, const outgoing_body& body) {
  std::string out;
  out.reserve(256);
  out.append(method).append(" ").append(target).append(" HTTP/1.1\r\n");
  if (!fields.contains("host")) out.append("Host: ").append(host).append("\r\n");
  append_fields(out, fields, false);
  append_framing(out, body);
  out += "\r\n";
  return out;
}

std::string chunk_size_line(std::size_t size) {
  std::string out;
  append_number(out, size, 16);
  out += "\r\n";
  return out;
}

} // namespace troupe::net::http::h1
