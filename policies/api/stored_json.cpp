#include "policies/api/stored_json.hpp"
#include "policies/api/resource.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <array>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>
#include <cmath>
#include <fmt/format.h>
#include <memory>

namespace troupe::api {

namespace {

/// Hosts that run an earlier release cannot read deeper documents.
constexpr std::size_t written_depth_max = 128;
/// Leaves room for unfolded managed fields, and for documents that were stored without a limit.
constexpr std::size_t read_depth_max = 512;

/// Builds the same value as `json::parser`, whose conversion of decimal fractions can be wrong in the last digit.
class exact_builder {
public:
  using error = boost::system::error_code;
  static constexpr std::size_t max_object_size = json::object::max_size(), max_array_size = json::array::max_size(),
                               max_key_size = json::string::max_size(), max_string_size = json::string::max_size();

  explicit exact_builder(json::value_stack* values) : values_(*values) {}

  static bool on_document_begin(error&) { return true; }
  static bool on_document_end(error&) { return true; }
  static bool on_object_begin(error&) { return true; }
  static bool on_array_begin(error&) { return true; }
  static bool on_number_part(json::string_view, error&) { return true; }
  static bool on_comment_part(json::string_view, error&) { return true; }
  static bool on_comment(json::string_view, error&) { return true; }
  bool on_object_end(std::size_t size, error&) { return values_.push_object(size), true; }
  bool on_array_end(std::size_t size, error&) { return values_.push_array(size), true; }
  bool on_key_part(json::string_view part, std::size_t, error&) { return values_.push_chars(part), true; }
  bool on_key(json::string_view rest, std::size_t, error&) { return values_.push_key(rest), true; }
  bool on_string_part(json::string_view part, std::size_t, error&) { return values_.push_chars(part), true; }
  bool on_string(json::string_view rest, std::size_t, error&) { return values_.push_string(rest), true; }
  bool on_int64(std::int64_t number, json::string_view, error&) { return values_.push_int64(number), true; }
  bool on_uint64(std::uint64_t number, json::string_view, error&) { return values_.push_uint64(number), true; }
  bool on_bool(bool value, error&) { return values_.push_bool(value), true; }
  bool on_null(error&) { return values_.push_null(), true; }
  bool on_double(double number, json::string_view digits, error&) {
    std::from_chars(digits.data(), digits.data() + digits.size(), number); // Keeps `number` if it is out of range.
    values_.push_double(number);
    return true;
  }

private:
  json::value_stack& values_;
};

/// Accepts invalid UTF-8. Its large stack frame must stay out of the recursion of `stored_reader`.
[[gnu::noinline]] json::value parse_exactly(std::string_view text) {
  alignas(json::value) std::array<unsigned char, 4096> buffer; // NOLINT(cppcoreguidelines-pro-type-member-init)
  json::value_stack values(json::storage_ptr(), buffer.data(), buffer.size());
  values.reset();
  json::parse_options options;
  options.max_depth = read_depth_max;
  options.allow_invalid_utf8 = true;
  json::basic_parser<exact_builder> parser(options, &values);
  boost::system::error_code error;
  if (parser.write_some(false, text.data(), text.size(), error) != text.size() || error) return nullptr;
  return values.release();
}

/// Builds the same value as `parse_exactly` from valid UTF-8. Boost.JSON unescapes byte by byte, and managed fields
/// and embedded files are full of escapes. Rare tokens are left to `parse_exactly`.
class stored_reader {
public:
  stored_reader(std::string_view input, json::value_stack& values)
      : at_(input.data()), end_(at_ + input.size()), values_(values) {}

  bool read_document() { return read_value(0) && peek() == 0 && at_ == end_; }

private:
  /// Skips whitespace, and returns the next byte or 0.
  char peek() {
    for (; at_ != end_; ++at_)
      if (*at_ > ' ' || (*at_ != ' ' && *at_ != '\n' && *at_ != '\t' && *at_ != '\r')) return *at_;
    return 0;
  }
  bool take(char c) { return peek() == c && (++at_, true); }

  bool read_value(std::size_t depth) {
    std::string_view string;
    if (take('"')) return read_quoted(string) && (values_.push_string(string), true);
    const bool is_object = take('{');
    if (!is_object && !take('[')) return read_literal();
    if (depth == read_depth_max) return false;
    std::size_t size = 0;
    for (; !take(is_object ? '}' : ']'); ++size) {
      if (size > 0 && !take(',')) return false;
      if (is_object) {
        if (!take('"') || !read_quoted(string) || !take(':')) return false;
        values_.push_key(string);
      }
      if (!read_value(depth + 1)) return false;
    }
    is_object ? values_.push_object(size) : values_.push_array(size);
    return true;
  }

  bool read_literal() {
    const char* const first = at_;
    at_ = std::find_if(at_, end_, [](char c) { return c == ',' || c == '}' || c == ']' || c <= ' '; });
    const std::string_view token(first, at_);
    if (token == "true" || token == "false") return values_.push_bool(*first == 't'), true;
    if (token == "null") return values_.push_null(), true;
    std::int64_t integer = 0;
    const auto [last, problem] = std::from_chars(first, at_, integer);
    if (problem == std::errc{} && last == at_ && (*first > '0' || token.size() == 1))
      return values_.push_int64(integer), true;
    const auto number = parse_exactly(token);
    if (number.is_int64()) values_.push_int64(number.get_int64());
    if (number.is_uint64()) values_.push_uint64(number.get_uint64());
    if (number.is_double()) values_.push_double(number.get_double());
    return number.is_number();
  }

  /// Starts after the opening quote. `out` is valid until the next call.
  bool read_quoted(std::string_view& out) {
    const char* const first = at_;
    at_ += text::plain_json_prefix({at_, end_});
    if (at_ == end_ || *at_ != '"') return read_escaped(first, out);
    out = {first, at_++};
    return true;
  }

  bool read_escaped(const char* first, std::string_view& out) {
    // No later string is longer than the rest of the text, and unescaping never makes one longer.
    if (!unescaped_) unescaped_ = std::make_unique_for_overwrite<char[]>(static_cast<std::size_t>(end_ - first));
    const char *from = first, *const end = end_;
    char* to = unescaped_.get();
    bool has_rare_escape = false;
    for (;; from += 2, ++to) {
      const auto plain = text::copy_plain_json(to, {from, end});
      from += plain;
      to += plain;
      if (end - from < 2 || *from != '\\') break;
      *to = text::unescaped_json_bytes[static_cast<unsigned char>(from[1])];
      has_rare_escape |= *to == 0;
    }
    if (from == end || *from != '"') return false;
    at_ = from + 1;
    if (has_rare_escape) {
      const auto string = parse_exactly({first - 1, at_});
      if (!string.is_string()) return false;
      to = std::ranges::copy(string.get_string(), unescaped_.get()).out;
    }
    out = {unescaped_.get(), to};
    return true;
  }

  const char *at_, *end_;
  json::value_stack& values_;
  std::unique_ptr<char[]> unescaped_;
};

/// Replaces the words that `json::serialize` writes for numbers that JSON does not have.
std::string with_finite_numbers(std::string_view text) {
  std::string out;
  for (bool quoted = false; !text.empty();) {
    const auto replace = [&](std::string_view word, std::string_view value) {
      if (quoted || !text.starts_with(word)) return false;
      out += value;
      text.remove_prefix(word.size());
      return true;
    };
    if (replace("NaN", "null") || replace("Infinity", "1.7976931348623157E308")) continue;
    const auto next = text.substr(0, text.front() == '\\' ? 2 : 1);
    if (next == "\"") quoted = !quoted;
    out += next;
    text.remove_prefix(next.size());
  }
  return out;
}

/// Keeps the name in line with the object's key, and the field managers within the length that an update accepts.
void repair_metadata(json::object& metadata) {
  if (const auto name = string_at(metadata, {"name"}); !text::is_utf8(name)) metadata["name"] = served_name(name);
  if (array_at(metadata, {"managedFields"}) == nullptr) return;
  constexpr std::size_t manager_bytes_max = 128;
  for (auto& entry : metadata["managedFields"].get_array())
    if (const auto manager = string_at(entry, {"manager"}); !text::is_utf8(manager))
      entry.get_object()["manager"] = text::first_bytes(text::valid_utf8(manager), manager_bytes_max);
}

struct document_shape {
  std::size_t depth = 0;
  bool finite = true;

  void add_object(const json::object& object, std::size_t level) {
    depth = std::max(depth, level);
    for (const auto& member : object)
      if (!member.value().is_string()) add_value(member.value(), level + 1);
  }

  void add_value(const json::value& value, std::size_t level) {
    if (value.is_object()) return add_object(value.get_object(), level);
    if (value.is_double() && !std::isfinite(value.get_double())) finite = false;
    if (!value.is_array()) return;
    depth = std::max(depth, level);
    for (const auto& item : value.get_array())
      add_value(item, level + 1);
  }
};

void replace_in_value(json::value& value) {
  if (auto* string = value.if_string()) {
    if (!text::is_utf8(*string)) *string = text::valid_utf8(*string);
  } else if (value.is_object()) {
    replace_invalid_utf8(value.get_object());
  } else if (value.is_array()) {
    std::ranges::for_each(value.get_array(), replace_in_value);
  }
}

} // namespace

json::value parse_stored(std::string_view text, const json::storage_ptr& memory) {
  alignas(json::value) std::array<unsigned char, 4096> buffer; // NOLINT(cppcoreguidelines-pro-type-member-init)
  json::value_stack values(json::storage_ptr(), buffer.data(), buffer.size());
  values.reset(memory);
  if (text::is_utf8(text) && stored_reader(text, values).read_document()) return values.release();
  auto repaired = parse_exactly(with_finite_numbers(text));
  if (object_at(repaired, {"metadata"}) != nullptr) repair_metadata(ensure_object(repaired.get_object(), {"metadata"}));
  replace_in_value(repaired);
  json::value copy(repaired, memory);
  return copy;
}

error_or<> check_storable(const json::object& document, const json::object* before) {
  if (!text::is_utf8(string_at(document, {"metadata", "name"}))) return troupe::failure("its name is not valid UTF-8");
  document_shape shape, stored;
  shape.add_object(document, 1);
  if (!shape.finite) return troupe::failure("it contains NaN or an infinite number");
  if (shape.depth <= written_depth_max) return {};
  // It must be possible to remove the finalizers of an object that is already too deep.
  if (before != nullptr) stored.add_object(*before, 1);
  if (shape.depth <= stored.depth) return {};
  return troupe::failure(
      fmt::format("it has {} levels of nesting, and the limit is {}", shape.depth, written_depth_max));
}

void replace_invalid_utf8(json::object& document) {
  for (auto& member : document)
    replace_in_value(member.value());
  if (std::ranges::all_of(document, [](const auto& member) { return text::is_utf8(member.key()); })) return;
  json::object renamed(document.storage());
  for (auto& member : document)
    renamed[text::valid_utf8(member.key())] = std::move(member.value());
  document = std::move(renamed);
}

} // namespace troupe::api
