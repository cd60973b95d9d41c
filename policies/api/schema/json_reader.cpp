#include "policies/api/schema/json_reader.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/api/schema/yaml_scalar.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <cstring>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::schema {

namespace {

using text::is_digit;

/// Recursive descent over the text. After the first error every method returns false up to the top.
class reader {
public:
  reader(std::string_view bytes, const decode_limits& limits, document_tree& tree)
      : at_(bytes.data()), end_(at_ + bytes.size()), limits_(limits), tree_(tree), valid_utf8_(text::is_utf8(bytes)) {}

  bool document() {
    skip_space();
    if (!value(tree_.root, 0)) return false;
    skip_space();
    return at_ == end_ || bad("after top-level value");
  }
  std::string error;
  /// False if YAML gives an escape or a key of the text another meaning, or rejects it.
  bool same_in_yaml = true;

private:
  void skip_space() {
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r'))
      ++at_;
  }

  bool fail(std::string text) {
    if (error.empty()) error = std::move(text);
    return false;
  }
  /// The character at the current position is wrong for the reason given.
  bool bad(std::string_view context) {
    if (at_ == end_) return fail("unexpected end of JSON input");
    return fail(fmt::format("invalid character {} {}", go_quote_byte(*at_), context));
  }

  bool value(node*& out, int depth) {
    if (at_ == end_) return bad("");
    if (depth > limits_.depth_max) return fail("exceeded max depth");
    if (tree_.count() >= limits_.values_max) return fail("the document has too many values");
    out = tree_.add();
    switch (*at_) {
    case '{':
      return object(*out, depth);
    case '[':
      return array(*out, depth);
    case '"':
      out->is = node::shape::string;
      ++at_;
      return string(out->text);
    case 't':
      out->truth = true;
      return literal(*out, "true", node::shape::truth);
    case 'f':
      return literal(*out, "false", node::shape::truth);
    case 'n':
      return literal(*out, "null", node::shape::null);
    default:
      if (*at_ == '-' || is_digit(*at_)) return number(*out);
      return bad("looking for beginning of value");
    }
  }

  bool object(node& out, int depth) {
    out.is = node::shape::object;
    ++at_;
    skip_space();
    if (at_ != end_ && *at_ == '}') return ++at_, true;
    for (node** tail = &out.first;; tail = &(*tail)->next) {
      if (at_ == end_ || *at_ != '"') return bad("looking for beginning of object key string");
      const char* const key_begin = at_++;
      std::string_view key;
      if (!string(key)) return false;
      // In YAML, a key and its colon must be on one line and within 1,024 characters.
      if (at_ - key_begin > 1000 || (at_ != end_ && *at_ != ':')) same_in_yaml = false;
      skip_space();
      if (at_ == end_ || *at_ != ':') return bad("after object key");
      ++at_;
      skip_space();
      if (!value(*tail, depth + 1)) return false;
      (*tail)->key = key;
      ++out.size;
      skip_space();
      if (at_ == end_ || (*at_ != ',' && *at_ != '}')) return bad("after object key:value pair");
      if (*at_++ == '}') return true;
      skip_space();
    }
  }

  bool array(node& out, int depth) {
    out.is = node::shape::array;
    ++at_;
    skip_space();
    if (at_ != end_ && *at_ == ']') return ++at_, true;
    for (node** tail = &out.first;; tail = &(*tail)->next) {
      if (!value(*tail, depth + 1)) return false;
      ++out.size;
      skip_space();
      if (at_ == end_ || (*at_ != ',' && *at_ != ']')) return bad("after array element");
      if (*at_++ == ']') return true;
      skip_space();
    }
  }

  bool literal(node& out, std::string_view word, node::shape shape) {
    for (std::size_t i = 0; i < word.size(); ++i, ++at_)
      if (at_ == end_ || *at_ != word[i])
        return bad(fmt::format("in literal {} (expecting {})", word, go_quote_byte(word[i])));
    out.is = shape;
    return true;
  }

  bool number(node& out) {
    const char* first = at_;
    if (*at_ == '-') ++at_;
    if (at_ == end_ || !is_digit(*at_)) return bad("in numeric literal");
    if (*at_ == '0')
      ++at_;
    else
      while (at_ != end_ && is_digit(*at_))
        ++at_;
    if (at_ != end_ && *at_ == '.') {
      ++at_;
      if (at_ == end_ || !is_digit(*at_)) return bad("after decimal point in numeric literal");
      while (at_ != end_ && is_digit(*at_))
        ++at_;
    }
    const bool has_exponent = at_ != end_ && (*at_ == 'e' || *at_ == 'E');
    if (has_exponent) {
      ++at_;
      if (at_ != end_ && (*at_ == '+' || *at_ == '-')) ++at_;
      if (at_ == end_ || !is_digit(*at_)) return bad("in exponent of numeric literal");
      while (at_ != end_ && is_digit(*at_))
        ++at_;
    }
    out.is = node::shape::number;
    out.text = {first, static_cast<std::size_t>(at_ - first)};
    const bool may_overflow = has_exponent || out.text.size() > std::numeric_limits<double>::max_exponent10;
    if (!may_overflow || std::isfinite(number_to_json(out.text).to_number<double>())) return true;
    return fail(fmt::format("json: cannot unmarshal number {:.100} into Go value of type float64", out.text));
  }

  bool string(std::string_view& out) {
    if (!string_bytes(out)) return false;
    if (!valid_utf8_) out = tree_.copy(text::valid_utf8(out));
    return true;
  }

  /// Reads up to the closing quote; most strings have no escape and need no copy.
  bool string_bytes(std::string_view& out) {
    const char* first = at_;
    at_ += text::plain_json_prefix({at_, end_});
    if (at_ == end_ || static_cast<unsigned char>(*at_) < 0x20) return bad("in string literal");
    if (*at_ == '"') {
      out = {first, static_cast<std::size_t>(at_++ - first)};
      return true;
    }
    const char* close = find_close();
    if (!close) return at_ = end_, bad("");
    // Every escape is at least as long as what it stands for.
    char* const begin = tree_.text(static_cast<std::size_t>(close - first));
    std::memcpy(begin, first, static_cast<std::size_t>(at_ - first));
    return unescape(begin, begin + (at_ - first), close, out);
  }

  const char* find_close() const {
    for (const char* p = at_; p != end_; ++p) {
      p += text::plain_json_prefix({p, end_});
      if (p == end_) break;
      if (*p == '"') return p;
      if (*p == '\\' && ++p == end_) return nullptr;
    }
    return nullptr;
  }

  bool unescape(char* begin, char* to, const char* close, std::string_view& out) {
    while (*at_ != '"') {
      if (static_cast<unsigned char>(*at_) < 0x20) return bad("in string literal");
      if (*at_ != '\\') {
        const auto plain = text::copy_plain_json(to, {at_, close});
        to += plain;
        at_ += plain;
        continue;
      }
      ++at_;
      if (const char byte = text::unescaped_json_bytes[static_cast<unsigned char>(*at_)]; byte != 0) {
        *to++ = byte;
        ++at_;
      } else if (*at_ != 'u') {
        return bad("in string escape code");
      } else if (!code_point(to)) {
        return false;
      }
    }
    ++at_;
    out = {begin, static_cast<std::size_t>(to - begin)};
    return true;
  }

  bool four_hex(std::uint32_t& out) {
    ++at_;
    out = 0;
    for (int i = 0; i < 4; ++i, ++at_) {
      int digit = at_ == end_ ? -1 : text::hex_value(*at_);
      if (digit < 0) return bad("in \\u hexadecimal character escape");
      out = out << 4 | static_cast<std::uint32_t>(digit);
    }
    return true;
  }

  /// At the `u`. A surrogate without its partner becomes U+FFFD, as in Go.
  bool code_point(char*& to) {
    std::uint32_t c = 0;
    if (!four_hex(c)) return false;
    if (c >= 0xd800 && c < 0xe000) same_in_yaml = false;
    if (c >= 0xd800 && c < 0xdc00 && end_ - at_ >= 6 && at_[0] == '\\' && at_[1] == 'u') {
      const char* back = at_;
      ++at_;
      std::uint32_t low = 0;
      if (!four_hex(low)) return false;
      if (low >= 0xdc00 && low < 0xe000) {
        to = text::write_utf8(to, 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00));
        return true;
      }
      at_ = back;
    }
    to = text::write_utf8(to, c >= 0xd800 && c < 0xe000 ? 0xfffd : c);
    return true;
  }

  const char* at_;
  const char* end_;
  const decode_limits& limits_;
  document_tree& tree_;
  bool valid_utf8_;
};

/// Whether YAML rejects a character of the text, or reads it as a line break or a byte-order mark.
bool has_special_yaml_character(std::string_view bytes) {
  bool ascii = true;
  for (auto rest = bytes;; rest.remove_prefix(1)) {
    rest.remove_prefix(text::bytes_before(rest, [](auto c) { return (c >= 0x7f) | (c == '\t'); }));
    if (rest.empty()) return !ascii && !text::is_utf8(bytes);
    ascii = false;
    const auto next = rest.substr(0, 3);
    const bool is_control = next[0] == '\t' || next[0] == 0x7f || (next >= "\xc2\x80" && next < "\xc2\xa0");
    if (is_control || next == "\u2028" || next == "\u2029" || next == "\ufeff") return true;
    if (next == "\xef\xbf\xbe" || next == "\xef\xbf\xbf") return true;
  }
}

/// YAML converts numbers when it reads them, so that `1.0` is an integer.
bool resolve_yaml_numbers(node& value, document_tree& tree) {
  if (value.is == node::shape::number)
    return resolve_yaml_scalar(std::string(value.text), "?", tree, value).has_value();
  for (auto* child = value.first; child; child = child->next)
    if (!resolve_yaml_numbers(*child, tree)) return false;
  return true;
}

} // namespace

bool read_json_as_yaml(std::string_view bytes, const decode_limits& limits, document_tree& into) {
  if (!bytes.starts_with('{') || has_special_yaml_character(bytes)) return false;
  // The YAML reader also counts keys as values, and the root as a level.
  const decode_limits stricter{limits.bytes_max, limits.depth_max - 1, limits.values_max / 2};
  reader parser(bytes, stricter, into);
  const bool same = parser.document() && parser.same_in_yaml && !has_duplicate_members(*into.root) &&
                    resolve_yaml_numbers(*into.root, into);
  if (!same) into.clear();
  return same;
}

error_or<> read_json(std::string_view bytes, const decode_limits& limits, document_tree& into) {
  reader read(bytes, limits, into);
  if (!read.document()) return tl::unexpected(std::move(read.error));
  return {};
}

} // namespace troupe::policies::schema
