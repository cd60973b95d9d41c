#include "policies/api/documents/encoding.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::documents {

namespace {

constexpr auto save_as = "save the file as UTF-8";

/// Characters of two or four bytes.
struct wide {
  std::size_t unit = 2;
  bool little = true;
  std::size_t mark = 0; ///< bytes of the byte-order mark
};

/// Text without a mark: in files of this kind most characters are of ASCII, which leaves every second byte empty.
bool looks_wide(std::string_view bytes, bool little) {
  constexpr std::size_t looked_at = 1024;
  const auto first = bytes.substr(0, looked_at);
  std::size_t empty = 0, wrong = 0;
  for (std::size_t i = 0; i < first.size(); ++i)
    if (first[i] == '\0') ++((i % 2 == 1) == little ? empty : wrong);
  return empty >= 2 && empty * 8 >= first.size() && wrong * 8 <= empty;
}

bool find_wide(std::string_view bytes, wide& out) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xff\xfe\0\0"sv)) return out = {4, true, 4}, true;
  if (bytes.starts_with("\0\0\xfe\xff"sv)) return out = {4, false, 4}, true;
  if (bytes.starts_with("\xff\xfe"sv)) return out = {2, true, 2}, true;
  if (bytes.starts_with("\xfe\xff"sv)) return out = {2, false, 2}, true;
  for (bool little : {true, false})
    if (looks_wide(bytes, little)) return out = {2, little, 0}, true;
  return false;
}

tl::expected<std::string, fault> from_wide(std::string_view bytes, const wide& how) {
  std::string out;
  out.reserve(bytes.size() / how.unit + 16);
  auto damaged = [&] {
    return tl::unexpected(
        fault{fmt::format("the text here is not valid UTF-{}", how.unit * 8), save_as, place_in(out, out.size())});
  };
  auto unit_at = [&](std::size_t at) {
    std::uint32_t c = 0;
    for (std::size_t i = 0; i < how.unit; ++i)
      c = c << 8 | static_cast<unsigned char>(bytes[at + (how.little ? how.unit - 1 - i : i)]);
    return c;
  };
  bytes.remove_prefix(how.mark);
  for (std::size_t at = 0; at < bytes.size(); at += how.unit) {
    if (bytes.size() - at < how.unit) return damaged();
    auto c = unit_at(at);
    if (how.unit == 2 && c >= 0xd800 && c < 0xdc00 && bytes.size() - at >= 4) {
      const auto low = unit_at(at + 2);
      if (low < 0xdc00 || low >= 0xe000) return damaged();
      c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
      at += 2;
    }
    if ((c >= 0xd800 && c < 0xe000) || c > 0x10ffff) return damaged();
    text::append_utf8(out, c);
  }
  return out;
}

} // namespace

text_place place_in(std::string_view text, std::size_t byte) noexcept {
  text_place out{1, 1};
  byte = std::min(byte, text.size());
  for (std::size_t i = 0; i < byte; ++i) {
    const bool pair = text[i] == '\r' && i + 1 < text.size() && text[i + 1] == '\n';
    if (text[i] == '\n' || (text[i] == '\r' && !pair))
      out = {out.line + 1, 1};
    else if (!text::is_continuation(text[i]))
      ++out.column;
  }
  return out;
}

tl::expected<std::string, fault> to_utf8(std::string_view bytes) {
  if (wide how; find_wide(bytes, how)) return from_wide(bytes, how);
  if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);
  if (const auto at = text::find_invalid_utf8(bytes); at != bytes.npos)
    return tl::unexpected(
        fault{fmt::format("the byte {:02x} is not valid UTF-8", static_cast<unsigned char>(bytes[at])), save_as,
              place_in(bytes, at)});
  return std::string(bytes);
}

tl::expected<std::string, fault> to_word(std::string_view bytes) {
  return to_utf8(bytes).map([](const std::string& content) { return std::string(text::trim(content)); });
}

} // namespace troupe::policies::documents
