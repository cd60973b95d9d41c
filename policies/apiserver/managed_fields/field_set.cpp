#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <boost/container/small_vector.hpp>

namespace troupe::policies::managed_fields {

namespace {

bool before(const field_node& a, const field_node& b) noexcept { return compare_elements(a.element, b.element) < 0; }

/// Goes through both sets at once. `both` gets the nodes with the same element, `left` those that only `a` has.
template <class Left, class Right, class Both>
void zip(const field_set& a, const field_set& b, Left left, Right right, Both both) {
  auto x = a.nodes.begin(), y = b.nodes.begin();
  while (x != a.nodes.end() && y != b.nodes.end()) {
    const int order = x->element == y->element ? 0 : compare_elements(x->element, y->element);
    if (order < 0)
      left(*x++);
    else if (order > 0)
      right(*y++);
    else
      both(*x++, *y++);
  }
  for (; x != a.nodes.end(); ++x)
    left(*x);
  for (; y != b.nodes.end(); ++y)
    right(*y);
}

constexpr auto skip = [](const field_node&) {};

void show(const field_set& all, const std::string& whole_prefix, std::vector<std::string>& out) {
  constexpr std::size_t prefix_bytes_max = 512; // It is repeated for every path below it.
  const std::string prefix(text::first_bytes(whole_prefix, prefix_bytes_max));
  for (auto& node : all.nodes)
    if (node.member) out.push_back(prefix + shown_element(node.element));
  for (auto& node : all.nodes)
    if (!node.below.empty()) show(node.below, prefix + shown_element(node.element), out);
}

} // namespace

std::size_t field_set::size() const noexcept {
  std::size_t out = 0;
  for (auto& node : nodes)
    out += node.below.size() + (node.member ? 1 : 0);
  return out;
}

bool field_set::operator==(const field_set& other) const noexcept {
  return std::equal(nodes.begin(), nodes.end(), other.nodes.begin(), other.nodes.end(), [](auto& a, auto& b) {
    return a.member == b.member && a.element == b.element && a.below == b.below;
  });
}

const field_node* find_node(const field_set& in, std::string_view element) noexcept {
  auto at = std::lower_bound(in.nodes.begin(), in.nodes.end(), element,
                             [](auto& node, auto wanted) { return compare_elements(node.element, wanted) < 0; });
  return at != in.nodes.end() && at->element == element ? &*at : nullptr;
}

void insert(field_set& to, std::span<const std::string_view> path) {
  auto* in = &to;
  for (std::size_t i = 0; i < path.size(); ++i) {
    auto at = std::lower_bound(in->nodes.begin(), in->nodes.end(), path[i],
                               [](auto& node, auto wanted) { return compare_elements(node.element, wanted) < 0; });
    if (at == in->nodes.end() || at->element != path[i])
      at = in->nodes.insert(at, field_node{std::string(path[i]), false, {}});
    if (i + 1 == path.size()) at->member = true;
    in = &at->below;
  }
}

bool contains(const field_set& in, std::span<const std::string_view> path) noexcept {
  const auto* at = &in;
  for (std::size_t i = 0; i < path.size(); ++i) {
    auto* node = find_node(*at, path[i]);
    if (!node) return false;
    if (i + 1 == path.size()) return node->member;
    at = &node->below;
  }
  return false;
}

field_set joined(const field_set& a, const field_set& b) {
  field_set out;
  out.nodes.reserve(std::max(a.nodes.size(), b.nodes.size()));
  auto take = [&](const field_node& node) { out.nodes.push_back(node); };
  zip(a, b, take, take, [&](const field_node& x, const field_node& y) {
    out.nodes.push_back({x.element, x.member || y.member, joined(x.below, y.below)});
  });
  return out;
}

field_set joined(std::span<const field_set> all) {
  if (all.size() < 2) return all.empty() ? field_set{} : all.front();
  return joined(joined(all.first(all.size() / 2)), joined(all.subspan(all.size() / 2)));
}

// These two search `b` instead of walking it: each of many small managers is compared with one large change.
field_set common(const field_set& a, const field_set& b) {
  field_set out;
  for (auto& x : a.nodes)
    if (auto* y = find_node(b, x.element)) append(out, x.element, x.member && y->member, common(x.below, y->below));
  return out;
}

field_set without(const field_set& a, const field_set& b) {
  field_set out;
  for (auto& x : a.nodes)
    if (auto* y = find_node(b, x.element))
      append(out, x.element, x.member && !y->member, without(x.below, y->below));
    else
      out.nodes.push_back(x);
  return out;
}

field_set without_parts(const field_set& a, const field_set& b) {
  field_set out;
  zip(
      a, b, [&](const field_node& node) { out.nodes.push_back(node); }, skip,
      [&](const field_node& x, const field_node& y) {
        if (!y.member) append(out, x.element, x.member, without_parts(x.below, y.below));
      });
  return out;
}

std::vector<std::string> shown_paths(const field_set& all) {
  std::vector<std::string> out;
  show(all, {}, out);
  return out;
}

void append(field_set& to, std::string element, bool member, field_set below) {
  if (!member && below.empty()) return;
  constexpr std::size_t usual_nodes = 4;
  if (to.nodes.capacity() == 0) to.nodes.reserve(usual_nodes);
  to.nodes.push_back({std::move(element), member, std::move(below)});
}

void put_in_order(field_set& all) {
  if (std::is_sorted(all.nodes.begin(), all.nodes.end(), before)) return;
  // Moving a node costs more than comparing it, so each one is moved only once.
  boost::container::small_vector<field_node*, 32> order;
  for (auto& node : all.nodes)
    order.push_back(&node);
  std::sort(order.begin(), order.end(), [](auto* a, auto* b) { return before(*a, *b); });
  std::vector<field_node> sorted;
  sorted.reserve(order.size());
  for (auto* node : order)
    sorted.push_back(std::move(*node));
  all.nodes = std::move(sorted);
}

namespace {

constexpr std::string_view self_key = ".";

void write_set(text::appender& out, const field_set& all, bool with_self) {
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
  {
    text::appender writer(out);
    write_set(writer, all, false);
  }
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
