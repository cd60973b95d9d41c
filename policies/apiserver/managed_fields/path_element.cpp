#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

namespace troupe::policies::managed_fields {

namespace {

bool needs_no_escapes(std::string_view string) { return text::plain_json_prefix(string) == string.size(); }

/// Concatenates with at most one allocation.
template <class... Parts> std::string element_text(const Parts&... parts) {
  std::string out((std::string_view(parts).size() + ...), '\0');
  char* to = out.data();
  ((to = std::ranges::copy(std::string_view(parts), to).out), ...);
  return out;
}

std::string quoted_in_element(std::string_view string) {
  return needs_no_escapes(string) ? element_text("\"", string, "\"") : json::serialize(string);
}

/// Recognizes `k:{"name":"value"}` without escapes, which is the form of most keys and is canonical.
bool is_plain_key(std::string_view rest) {
  for (const std::string_view opening : {R"(k:{")", R"(":")"}) {
    if (!rest.starts_with(opening)) return false;
    rest.remove_prefix(opening.size());
    rest.remove_prefix(text::plain_json_prefix(rest));
  }
  return rest == R"("})";
}

void append_scalar(std::string& out, const json::value& value) {
  if (value.is_string()) {
    out += quoted_in_element(value.get_string());
    return;
  }
  if (value.is_int64()) {
    out += std::to_string(value.get_int64());
    return;
  }
  // 1.0 and 1 are the same item.
  constexpr double whole_max = 9007199254740992.0;
  if (auto* number = value.if_double(); number && std::trunc(*number) == *number && std::abs(*number) <= whole_max)
    out += std::to_string(static_cast<std::int64_t>(*number));
  else
    out += json::serialize(value);
}

/// The scalar of a compact JSON text that a position is in.
struct scalar_place {
  std::size_t begin = 0;
  bool in_quotes = false;
};

scalar_place place_of(std::string_view text, std::size_t position) noexcept {
  scalar_place out;
  for (std::size_t i = 0; i < position; ++i) {
    const char c = text[i];
    if (out.in_quotes) {
      if (c == '\\')
        ++i;
      else if (c == '"')
        out.in_quotes = false;
    } else if (c == '"') {
      out = {i, true};
    } else if (c == ':' || c == ',' || c == '{' || c == '[') {
      out.begin = i + 1;
    }
  }
  return out;
}

std::optional<double> number_at(std::string_view text, std::size_t begin) noexcept {
  double out = 0;
  auto [end, error] = std::from_chars(text.data() + begin, text.data() + text.size(), out);
  return error == std::errc{} ? std::optional(out) : std::nullopt;
}

/// The order of kinds: numbers, texts, truths, lists, maps, nulls. What ends comes before what goes on.
int rank_at(std::string_view text, std::size_t begin) noexcept {
  if (begin >= text.size()) return 0;
  switch (text[begin]) {
  case '}':
  case ']':
    return 0;
  case ',':
    return 1;
  case '"':
    return 3;
  case 'f':
    return 4;
  case 't':
    return 5;
  case '[':
    return 6;
  case '{':
    return 7;
  case 'n':
    return 8;
  default:
    return 2;
  }
}

int sign(auto a, auto b) noexcept { return a < b ? -1 : b < a ? 1 : 0; }

/// Both texts are compact, with their members in order.
int compare_values(std::string_view a, std::string_view b) noexcept {
  const auto at = static_cast<std::size_t>(
      std::mismatch(a.begin(), a.begin() + static_cast<std::ptrdiff_t>(std::min(a.size(), b.size())), b.begin()).first -
      a.begin());
  if (at == a.size() && at == b.size()) return 0;
  const auto place = place_of(a, at);
  if (place.in_quotes && at < a.size() && at < b.size()) {
    if (a[at] == '"' || b[at] == '"') return a[at] == '"' ? -1 : 1;
    return sign(static_cast<unsigned char>(a[at]), static_cast<unsigned char>(b[at]));
  }
  const auto x = number_at(a, place.begin), y = number_at(b, place.begin);
  if (x && y) return *x != *y ? sign(*x, *y) : sign(rank_at(a, at), rank_at(b, at));
  return sign(rank_at(a, place.begin), rank_at(b, place.begin));
}

int order_of(char kind) noexcept { return kind == 'f' ? 0 : kind == 'k' ? 1 : kind == 'v' ? 2 : 3; }

} // namespace

void append_quoted(text::appender& out, std::string_view string) {
  char* to = out.reserve(2 * string.size() + 2);
  *to++ = '"';
  for (const char c : string) {
    if (static_cast<unsigned char>(c) < ' ') return out += json::serialize(string);
    if (c == '"' || c == '\\') *to++ = '\\';
    *to++ = c;
  }
  *to++ = '"';
  out.commit(to);
}

int compare_elements(std::string_view a, std::string_view b) noexcept {
  if (a.front() != b.front()) return sign(order_of(a.front()), order_of(b.front()));
  if (a.front() == 'f') {
    if (a.size() < 3 || b.size() < 3 || a[2] == b[2]) return a.compare(b);
    return static_cast<unsigned char>(a[2]) - static_cast<unsigned char>(b[2]);
  }
  return compare_values(a.substr(2), b.substr(2));
}

std::string member_element(std::string_view name) { return element_text("f:", name); }

std::string value_element(const json::value& item) {
  std::string out = "v:";
  append_scalar(out, item);
  return out;
}

std::string key_element(std::vector<std::pair<std::string_view, const json::value*>> keys) {
  std::sort(keys.begin(), keys.end(), [](auto& a, auto& b) { return a.first < b.first; });
  std::string out = "k:{";
  for (auto& [name, value] : keys) {
    if (out.size() > 3) out += ',';
    out += quoted_in_element(name);
    out += ':';
    append_scalar(out, *value);
  }
  return out += '}';
}

std::string key_element(std::string_view name, const json::value& value) {
  if (value.is_string() && needs_no_escapes(name) && needs_no_escapes(value.get_string()))
    return element_text(R"(k:{")", name, R"(":")", value.get_string(), R"("})");
  return key_element({{name, &value}});
}

std::string normal_element(std::string_view text) {
  if (text.size() < 2 || text[1] != ':') return {};
  if (text[0] == 'f' || (is_plain_key(text) && text::is_utf8(text))) return std::string(text);
  auto value = api::parse_stored(text.substr(2));
  if (value.is_null() && text != "v:null") return {};
  if (text[0] == 'v') return value_element(value);
  if (text[0] == 'i') return value.is_int64() ? "i:" + std::to_string(value.get_int64()) : std::string();
  auto* keys = text[0] == 'k' ? value.if_object() : nullptr;
  if (!keys) return {};
  std::vector<std::pair<std::string_view, const json::value*>> all;
  for (auto& member : *keys)
    all.emplace_back(member.key(), &member.value());
  return key_element(std::move(all));
}

std::string shown_element(std::string_view element) {
  auto rest = element.substr(2);
  if (element[0] == 'f') return std::string(".").append(rest);
  if (element[0] == 'v') return std::string("[=").append(rest) + "]";
  if (element[0] == 'i') return std::string("[").append(rest) + "]";
  std::string out = "[";
  auto keys = api::parse_or_null(rest);
  if (auto* members = keys.if_object())
    for (auto& member : *members) {
      if (out.size() > 1) out += ',';
      out += member.key();
      out += '=';
      append_scalar(out, member.value());
    }
  return out += ']';
}

} // namespace troupe::policies::managed_fields
