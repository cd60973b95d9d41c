#include "policies/api/schema/yaml_reader.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/api/schema/json_reader.hpp"
#include "policies/api/schema/yaml_scalar.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <new>
#include <unordered_map>
#include <yaml.h>

namespace troupe::policies::schema {

[[nodiscard]] text_place place_of(const yaml_mark_t& mark);

/// The parser of libyaml, one event after the other. go-yaml was ported from it: it takes and refuses the same texts,
/// with the same words, but for one that is made up for here.
class yaml_events {
public:
  /// `bytes` must outlive it.
  explicit yaml_events(std::string_view bytes) : bytes_(bytes) { begin(); }
  yaml_events(const yaml_events&) = delete;
  yaml_events& operator=(const yaml_events&) = delete;
  ~yaml_events() { yaml_parser_delete(&parser_); }

  struct event : yaml_event_t {
    event() : yaml_event_t{} {}
    event(const event&) = delete;
    event& operator=(const event&) = delete;
    ~event() { yaml_event_delete(this); }
  };
  bool next(event& out);

  /// What `(*parser).fail` of go-yaml says.
  [[nodiscard]] yaml_fault fault() const;

private:
  void begin();
  bool resume_with_colons_masked();

  std::string_view bytes_;
  std::string masked_; ///< is read in place of the text once that was needed
  yaml_parser_t parser_{};
  std::size_t events_ = 0;
};

namespace {

/// One character of private use, so that columns stay as they are.
constexpr std::string_view masked_colon = "\U0010FFFD";

/// go-yaml takes `[fd00::]` and `[a:, b]` as texts that end with a colon; libyaml refuses them.
std::string with_colons_masked(std::string_view text) {
  constexpr std::string_view after_word = ",?[]{}", no_word_end = " \t\r\n\"',[]{}";
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i)
    if (text[i] == ':' && i > 0 && i + 1 < text.size() && after_word.find(text[i + 1]) != text.npos &&
        no_word_end.find(text[i - 1]) == text.npos)
      out += masked_colon;
    else
      out += text[i];
  return out;
}

void unmask_colons(yaml_event_t& scalar) {
  auto* value = scalar.data.scalar.value;
  auto& length = scalar.data.scalar.length;
  const std::string_view text(reinterpret_cast<const char*>(value), length);
  length = 0;
  for (std::size_t i = 0; i < text.size();) {
    const bool masked = text.substr(i).starts_with(masked_colon);
    value[length++] = masked ? ':' : value[i];
    i += masked ? masked_colon.size() : 1;
  }
  value[length] = 0;
}

} // namespace

text_place place_of(const yaml_mark_t& mark) {
  return {static_cast<std::uint32_t>(mark.line + 1), static_cast<std::uint32_t>(mark.column + 1)};
}

void yaml_events::begin() {
  if (!yaml_parser_initialize(&parser_)) throw std::bad_alloc();
  yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(bytes_.data()), bytes_.size());
}

/// Once for a text, so that it is read twice at most.
bool yaml_events::resume_with_colons_masked() {
  if (!masked_.empty() || !parser_.problem || std::string_view(parser_.problem) != "found unexpected ':'" ||
      parser_.encoding != YAML_UTF8_ENCODING || bytes_.find(masked_colon) != bytes_.npos)
    return false;
  bytes_ = masked_ = with_colons_masked(bytes_);
  yaml_parser_delete(&parser_);
  begin();
  for (std::size_t i = 0; i < events_; ++i)
    if (event known; !yaml_parser_parse(&parser_, &known)) return false;
  return true;
}

bool yaml_events::next(event& out) {
  while (!yaml_parser_parse(&parser_, &out))
    if (!resume_with_colons_masked()) return false;
  ++events_;
  if (!masked_.empty() && out.type == YAML_SCALAR_EVENT) unmask_colons(out);
  return true;
}

yaml_fault yaml_events::fault() const {
  if (parser_.error == YAML_MEMORY_ERROR) throw std::bad_alloc();
  yaml_fault out{parser_.problem ? parser_.problem : "unknown problem parsing YAML content"};
  // Errors of the reader have no place.
  out.at = parser_.error == YAML_READER_ERROR ? text_place{} : place_of(parser_.problem_mark);
  if (parser_.error == YAML_READER_ERROR) return out;
  if (parser_.context) out.begin = place_of(parser_.context_mark);
  if (parser_.problem_mark.line != 0)
    out.go_line = static_cast<std::uint32_t>(parser_.problem_mark.line + (parser_.error == YAML_SCANNER_ERROR));
  else
    out.go_line = static_cast<std::uint32_t>(parser_.context_mark.line);
  return out;
}

namespace {

/// A value as Go's %#v shows it, for keys that JSON cannot have.
std::string go_syntax(const node& value) {
  std::string out;
  switch (value.is) {
  case node::shape::null:
    return "interface {}(nil)";
  case node::shape::truth:
    return value.truth ? "true" : "false";
  case node::shape::number:
    return std::string(value.text);
  case node::shape::string:
    return go_quote(value.text);
  case node::shape::array:
  case node::shape::object:
    for (auto* each = value.first; each; each = each->next) {
      if (!out.empty()) out += ", ";
      if (value.is == node::shape::object) out += go_quote(each->key) + ":";
      out += go_syntax(*each);
    }
    return (value.is == node::shape::object ? "map[interface {}]interface {}{" : "[]interface {}{") + out + "}";
  }
  return out;
}

/// A no-break space, or another character that nobody sees, where a word begins or ends.
bool has_invisible_edge(std::string_view text) {
  return std::any_of(std::begin(invisible_characters), std::end(invisible_characters),
                     [&](auto& each) { return text.starts_with(each.utf8) || text.ends_with(each.utf8); });
}

/// Turns the parser's events into nodes. An alias becomes a copy of the one node that shares all children.
class yaml_builder {
public:
  yaml_builder(yaml_reading& how, document_tree& tree) : how_(how), tree_(tree) {}

  /// Takes one event of a document; false when something is wrong.
  bool take(const yaml_event_t& event) {
    now_ = place_of(event.start_mark);
    switch (event.type) {
    case YAML_SCALAR_EVENT:
      return scalar(event.data.scalar);
    case YAML_ALIAS_EVENT:
      return alias(text_of(event.data.alias.anchor));
    case YAML_SEQUENCE_START_EVENT:
      return open(node::shape::array, event.data.sequence_start.anchor);
    case YAML_MAPPING_START_EVENT:
      return open(node::shape::object, event.data.mapping_start.anchor);
    case YAML_MAPPING_END_EVENT:
      return merge_keys() && close();
    case YAML_SEQUENCE_END_EVENT:
      return close();
    default:
      return true;
    }
  }
  yaml_fault fault;

private:
  struct frame {
    node* value;
    text_place at;
    std::string anchor;
    std::size_t size = 1;
    int depth = 1;
    std::vector<node*> children{};
    std::unordered_map<std::string_view, std::size_t> keys{};
    std::vector<node*> merges{};
    node* key = nullptr;
    text_place key_at{};
  };
  struct anchored {
    node* value; ///< null pointer while it is being read
    std::size_t size;
    int depth;
  };

  static std::string text_of(const yaml_char_t* from) {
    return from ? std::string(reinterpret_cast<const char*>(from)) : std::string();
  }
  bool fail(std::string what, bool valid_yaml = false) {
    fault = {.what = std::move(what), .at = now_, .begin = now_, .valid_yaml = valid_yaml};
    return false;
  }

  /// Null pointer: there are too many.
  node* make() {
    if (tree_.count() >= how_.limits.values_max) return fail("the document has too many values"), nullptr;
    auto* made = tree_.add();
    if (how_.places) how_.places->push_back(now_);
    return made;
  }
  node* copy_of(const node& from) {
    auto* made = make();
    if (!made) return made;
    const auto order = made->order;
    *made = from;
    made->order = order;
    made->next = nullptr;
    return made;
  }

  template <class Scalar> bool scalar(const Scalar& from) {
    auto* made = make();
    if (!made) return false;
    const std::string text(reinterpret_cast<const char*>(from.value), from.length);
    const bool plain = from.style == YAML_PLAIN_SCALAR_STYLE;
    if (how_.single && plain && has_invisible_edge(text)) return fail("an invisible character is part of a word");
    const auto resolved = resolve_yaml_scalar(text, from.tag ? text_of(from.tag) : plain ? "?" : "!", tree_, *made);
    if (how_.as_written && !from.tag && made->key.empty() && (!resolved || made->is != node::shape::null)) {
      made->is = node::shape::string;
      made->text = tree_.copy(text);
    } else if (!resolved) {
      return fail(resolved.error().message(), resolved.error().code() == error_code::unsupported);
    }
    return add(made, now_, text_of(from.anchor), 1, 1);
  }

  bool alias(const std::string& name) {
    auto found = anchors_.find(name);
    if (found == anchors_.end()) return fail(fmt::format("unknown anchor '{}' referenced", name));
    if (!found->second.value) return fail(fmt::format("anchor '{}' value contains itself", name));
    expanded_ += found->second.size;
    if (expanded_ + tree_.count() > how_.limits.values_max) return fail("document contains excessive aliasing");
    auto* made = copy_of(*found->second.value);
    return made && add(made, now_, {}, found->second.size, found->second.depth);
  }

  bool open(node::shape shape, const yaml_char_t* anchor) {
    auto* made = make();
    if (!made) return false;
    made->is = shape;
    frames_.push_back({made, now_, text_of(anchor)});
    if (anchor) anchors_[frames_.back().anchor] = {nullptr, 0, 0};
    return frames_.size() <= static_cast<std::size_t>(how_.limits.depth_max) || fail("exceeded max depth");
  }

  bool close() {
    frame done = std::move(frames_.back());
    frames_.pop_back();
    node** tail = &done.value->first;
    for (auto* child : done.children) {
      *tail = child;
      tail = &child->next;
    }
    *tail = nullptr;
    done.value->size = static_cast<std::uint32_t>(done.children.size());
    return add(done.value, done.at, done.anchor, done.size, done.depth);
  }

  /// Puts a finished value into the map or list around it. `size` and `depth` are those of the whole value.
  bool add(node* made, text_place at, const std::string& anchor, std::size_t size, int depth) {
    if (!anchor.empty()) anchors_[anchor] = {made, size, depth};
    if (frames_.empty()) {
      tree_.root = made;
      return true;
    }
    auto& parent = frames_.back();
    parent.size += size;
    parent.depth = std::max(parent.depth, depth + 1);
    if (static_cast<std::size_t>(depth) + frames_.size() > static_cast<std::size_t>(how_.limits.depth_max))
      return fail("exceeded max depth");
    if (parent.value->is == node::shape::array) {
      parent.children.push_back(made);
      return true;
    }
    if (parent.key) return add_member(parent, made, at);
    parent.key = made;
    parent.key_at = at;
    return true;
  }

  bool add_member(frame& parent, node* made, text_place at) {
    const auto& named = *std::exchange(parent.key, nullptr);
    if (named.key == yaml_merge_mark) {
      parent.merges.push_back(made);
      return true;
    }
    std::string_view key;
    if (named.is == node::shape::null)
      return fail("unsupported map key of type: %!s(<nil>), key: <nil>, value: " + go_syntax(*made),
                  /*valid_yaml=*/true);
    if (!yaml_key_text(named, key)) return fail("invalid map key: " + go_syntax(named));
    made->key = key;
    if (how_.places) (*how_.places)[made->order] = parent.key_at;
    auto [found, fresh] = parent.keys.try_emplace(key, parent.children.size());
    if (fresh) {
      parent.children.push_back(made);
      return true;
    }
    if (how_.duplicates.size() < 100)
      how_.duplicates.push_back(
          {fmt::format("key {} already set in map", go_quote(key)), parent.key_at, parent.key_at, at.line});
    parent.children[found->second] = made;
    return true;
  }

  /// `<<: *base`: members that the map does not have itself.
  bool merge_keys() {
    constexpr auto wrong = "map merge requires map or sequence of maps as the value";
    auto& map = frames_.back();
    for (auto* source : map.merges) {
      if (source->is == node::shape::object) {
        if (!merge_from(map, *source)) return false;
        continue;
      }
      if (source->is != node::shape::array) return fail(wrong);
      for (auto* item = source->first; item; item = item->next) {
        if (item->is != node::shape::object) return fail(wrong);
        if (!merge_from(map, *item)) return false;
      }
    }
    return true;
  }

  bool merge_from(frame& map, const node& source) {
    for (auto* member = source.first; member; member = member->next) {
      if (!map.keys.try_emplace(member->key, map.children.size()).second) continue;
      auto* copy = copy_of(*member);
      if (!copy) return false;
      map.children.push_back(copy);
    }
    return true;
  }

  yaml_reading& how_;
  document_tree& tree_;
  text_place now_;
  std::vector<frame> frames_;
  std::unordered_map<std::string, anchored> anchors_;
  std::size_t expanded_ = 0; ///< values that aliases stand for
};

bool is_utf16(std::string_view bytes) { return bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff"); }

bool is_other_version(const yaml_event_t& event) {
  if (event.type != YAML_DOCUMENT_START_EVENT) return false;
  auto* version = event.data.document_start.version_directive;
  return version && (version->major != 1 || version->minor != 1);
}

/// After the first document. A line of `---` and comments make an empty one.
tl::expected<void, yaml_fault> expect_end(yaml_events& parser) {
  for (;;) {
    yaml_events::event event;
    if (!parser.next(event)) return tl::unexpected(parser.fault());
    const bool empty = event.type == YAML_SCALAR_EVENT && event.data.scalar.length == 0;
    if (event.type == YAML_STREAM_END_EVENT) return {};
    if (event.type != YAML_DOCUMENT_START_EVENT && event.type != YAML_DOCUMENT_END_EVENT && !empty)
      return tl::unexpected(yaml_fault{"a second document begins here", place_of(event.start_mark)});
  }
}

} // namespace

tl::expected<void, yaml_fault> read_yaml_text(std::string_view bytes, yaml_reading& how, document_tree& into) {
  if (!is_utf16(bytes))
    if (auto at = text::find_invalid_utf8(bytes); at != bytes.npos)
      return tl::unexpected(yaml_fault{"invalid UTF-8 at byte " + std::to_string(at)});
  yaml_events parser(bytes);
  yaml_builder build(how, into);
  for (;;) {
    yaml_events::event event;
    if (!parser.next(event)) return tl::unexpected(parser.fault());
    if (event.type == YAML_STREAM_END_EVENT) break;
    if (is_other_version(event) && !how.single)
      return tl::unexpected(yaml_fault{"found incompatible YAML document", place_of(event.start_mark)});
    if (!build.take(event)) return tl::unexpected(std::move(build.fault));
    if (event.type != YAML_DOCUMENT_END_EVENT) continue;
    if (auto ended = how.single ? expect_end(parser) : tl::expected<void, yaml_fault>(); !ended) return ended;
    break;
  }
  if (!into.root) {
    into.root = into.add();
    if (how.places) how.places->push_back({1, 1});
  }
  return {};
}

error_or<> read_yaml(std::string_view bytes, const decode_limits& limits, document_tree& into,
                     std::vector<std::string>& duplicates) {
  if (read_json_as_yaml(bytes, limits, into)) return {};
  yaml_reading how{limits};
  auto read = read_yaml_text(bytes, how, into);
  for (auto& each : how.duplicates)
    duplicates.push_back(fmt::format("line {}: {}", each.go_line, each.what));
  if (read) return {};
  const auto& why = read.error();
  const auto line = why.go_line == 0 ? std::string() : fmt::format("line {}: ", why.go_line);
  return failure("error converting YAML to JSON", error((why.valid_yaml ? "" : "yaml: ") + line + why.what));
}

} // namespace troupe::policies::schema
