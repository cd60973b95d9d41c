#include "policies/apiserver/managed_fields/fields_text.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/text/byte_scan.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

constexpr std::string_view self_key = ".";

void write_set(std::string& out, const field_set& all, bool with_self) {
  out += '{';
  if (with_self) out += "\".\":{}";
  for (auto& node : all.nodes) {
    if (out.back() != '{') out += ',';
    append_quoted(out, node.element);
    out += ':';
    write_set(out, node.below, node.member && !node.below.empty());
  }
  out += '}';
}

/// Reads objects in objects. After something else every call fails.
class text_reader {
public:
  explicit text_reader(std::string_view text) : rest_(text) {}

  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] bool done() const noexcept { return rest_.empty(); }

  bool take(char c) noexcept {
    if (rest_.empty() || rest_.front() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char c) noexcept { failed_ = !take(c) || failed_; }

  /// The next key with its colon. The view lives until the next call.
  std::string_view key() {
    expect('"');
    const auto end = end_of_quoted();
    if (failed_) return {};
    auto raw = rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    expect(':');
    return raw.find('\\') == raw.npos ? raw : plain(raw);
  }

  /// Passes over one object.
  void skip() noexcept {
    expect('{');
    for (std::size_t depth = 1; depth > 0 && !failed_;) {
      if (rest_.empty()) return fail();
      const char c = rest_.front();
      rest_.remove_prefix(1);
      if (c == '"')
        rest_.remove_prefix(std::min(end_of_quoted() + 1, rest_.size()));
      else if (c == '{' || c == '}')
        depth += c == '{' ? 1 : std::size_t(-1);
    }
  }

  /// Whether the object that comes next says that its own path is in the set.
  [[nodiscard]] bool has_self() const noexcept { return rest_.starts_with("{}") || rest_.starts_with("{\".\":"); }

  void fail() noexcept {
    failed_ = true;
    rest_ = {};
  }

private:
  std::size_t end_of_quoted() noexcept {
    for (std::size_t i = 0; i < rest_.size(); ++i) {
      i += text::plain_json_prefix(rest_.substr(i));
      if (i == rest_.size()) break;
      if (rest_[i] == '"') return i;
      if (rest_[i] == '\\') ++i;
    }
    fail();
    return 0;
  }

  std::string_view plain(std::string_view raw) {
    unescaped_.clear();
    for (std::size_t i = 0; i < raw.size(); ++i) {
      const bool escaped = raw[i] == '\\';
      if (escaped) ++i;
      if (!escaped || (i < raw.size() && (raw[i] == '"' || raw[i] == '\\' || raw[i] == '/'))) {
        unescaped_ += raw[i];
      } else {
        boost::system::error_code error;
        auto value = json::parse("\"" + std::string(raw) + "\"", error);
        if (error) fail();
        unescaped_ = error ? std::string_view() : std::string_view(value.get_string());
        break;
      }
    }
    return unescaped_;
  }

  std::string_view rest_;
  std::string unescaped_;
  bool failed_ = false;
};

constexpr bool is_known(std::string_view key) noexcept {
  return key.size() < 2 || key[1] != ':' || std::string_view("fkvi").find(key[0]) != std::string_view::npos;
}

/// `is_member`: whether the object says so of its own path.
field_set read_set(text_reader& from, bool& is_member, int depth = 0) {
  // A client can send the set as a string, to which the depth limit of request bodies does not apply.
  constexpr int depth_max = 256;
  if (depth > depth_max) from.fail();
  field_set out;
  from.expect('{');
  is_member = false;
  while (!from.failed() && !from.take('}')) {
    auto key = from.key();
    if (from.failed()) break;
    if (key == self_key || !is_known(key)) {
      is_member = is_member || key == self_key;
      from.skip();
    } else {
      auto element = normal_element(key);
      bool member = false;
      auto below = read_set(from, member, depth + 1);
      if (element.empty()) from.fail();
      append(out, std::move(element), member, std::move(below));
    }
    if (!from.take(',')) {
      from.expect('}');
      break;
    }
  }
  is_member = is_member || out.empty();
  put_in_order(out);
  return out;
}

std::size_t count_below(text_reader& from, const field_set& wanted) {
  std::size_t out = 0;
  from.expect('{');
  if (from.take('}')) return 0;
  do {
    auto key = from.key();
    if (from.failed()) return 0;
    auto* node = key.size() > 2 && key[1] == ':' ? find_node(wanted, key) : nullptr;
    if (node && node->member && from.has_self()) ++out;
    if (node && !node->below.empty())
      out += count_below(from, node->below);
    else
      from.skip();
  } while (from.take(','));
  from.expect('}');
  return out;
}

} // namespace

std::string to_text(const field_set& all) {
  std::string out;
  write_set(out, all, false);
  return out;
}

std::optional<field_set> from_text(std::string_view text) {
  text_reader from(text);
  bool unused = false;
  auto out = read_set(from, unused);
  return from.failed() || !from.done() ? std::nullopt : std::optional(std::move(out));
}

std::size_t count_common(std::string_view text, const field_set& wanted) {
  text_reader from(text);
  return wanted.empty() ? 0 : count_below(from, wanted);
}

} // namespace troupe::policies::managed_fields
