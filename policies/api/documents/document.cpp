#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/api/documents/fault.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/json_reader.hpp"
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <optional>
#include <string_view>

namespace troupe::policies::documents {

/// Why a UTF-8 text is no YAML, in words for whoever wrote it: what can be seen in the line goes before what the parser
/// says, which often stumbles later.
[[nodiscard]] fault cause_of(std::string_view text, const schema::yaml_fault& found,
                             const schema::decode_limits& limits);

namespace {

using schema::yaml_fault;

constexpr std::string_view blank = " \t\r";

/// The line with this number, without its end.
std::string_view line_of(std::string_view text, std::uint32_t number) {
  for (; number > 1 && !text.empty(); --number) {
    const auto end = text.find_first_of("\r\n");
    if (end == text.npos) return {};
    text.remove_prefix(end + (text.substr(end, 2) == "\r\n" ? 2 : 1));
  }
  return text.substr(0, text.find_first_of("\r\n"));
}

text_place in_line(std::uint32_t number, std::string_view line, std::size_t byte) {
  return {number, place_in(line, byte).column};
}

/// Control characters end the parser without a place.
std::optional<fault> control_character(std::string_view text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if ((c >= 0x20 && c != 0x7f) || c == '\t' || c == '\n' || c == '\r') continue;
    return fault{fmt::format("the control character U+{:04X} is not allowed", c),
                 c == 0 ? "the file is damaged, or is not a text file"
                        : "remove it, or write it as an escape in double quotes",
                 place_in(text, i)};
  }
  return {};
}

constexpr std::array<std::pair<std::string_view, std::string_view>, 4> curly_quotes{
    {{"\u201c", "\""}, {"\u201d", "\""}, {"\u2018", "'"}, {"\u2019", "'"}}};

/// Where a key or value begins or ends. Elsewhere these characters belong to a text.
std::size_t find_at_edge(std::string_view line, std::string_view character) {
  for (auto at = line.find(character); at != line.npos; at = line.find(character, at + 1)) {
    const auto before = line.find_last_not_of(blank, at - (at > 0)), after = at + character.size();
    if (at == 0 || before == line.npos || std::string_view(":-,[{").find(line[before]) != std::string_view::npos ||
        after == line.size() || line[after] == ':')
      return at;
  }
  return line.npos;
}

/// What anybody can see in a line once it is pointed out.
std::optional<fault> visible_cause(std::string_view line, std::uint32_t number) {
  const auto begin = std::min(line.find_first_not_of(blank), line.size());
  const auto rest = line.substr(begin);
  if (rest.starts_with("```") || rest.starts_with("~~~"))
    return fault{"this is the fence of a Markdown code block", "delete this line and the other fence of the block",
                 in_line(number, line, begin)};
  if (const auto tab = line.substr(0, begin).find('\t'); tab != line.npos)
    return fault{"this line is indented with a tab", "YAML allows only spaces for indentation",
                 in_line(number, line, tab)};
  for (auto& each : schema::invisible_characters)
    if (const auto at = find_at_edge(line, each.utf8); at != line.npos)
      return fault{fmt::format("there is {}", each.name), "replace it with a normal space, or remove it",
                   in_line(number, line, at)};
  for (auto& [curly, straight] : curly_quotes)
    if (const auto at = find_at_edge(line, curly); at != line.npos)
      return fault{fmt::format("{} is a typographic quotation mark", curly), fmt::format("type {} instead", straight),
                   in_line(number, line, at)};
  return {};
}

/// `key:value` is a text that goes on in the next line, whose colon the parser then stumbles at.
std::optional<fault> missing_space(std::string_view line, std::uint32_t number) {
  const auto colon = line.find(':');
  if (colon == line.npos || colon + 1 == line.size() || line.find(": ") != line.npos) return {};
  if (auto cause = visible_cause(line, number)) return cause;
  return fault{"there is no space after this colon", "write \"key: value\"", in_line(number, line, colon)};
}

struct saying {
  std::string_view parser, what, advice;
  bool from_begin = false; ///< where the wrong part begins tells more than where it ends
};

constexpr saying sayings[] = {
    {"could not find expected ':'", "this line has no \"key: value\"", "put a colon and a space after the key", true},
    {"mapping values are not allowed in this context", "a colon and a space are not expected here",
     "put the value in quotes, or indent the line like its neighbors"},
    {"did not find expected key", "this does not continue the previous lines",
     "indent the line like its neighbors, and close quotes and brackets"},
    {"did not find expected '-' indicator", "this is not an item of the list above",
     "begin it with \"- \", or indent it like its neighbors"},
    {"found character that cannot start any token", "a value cannot begin with this character",
     "put the value in quotes"},
    {"found unexpected end of stream", "the quotation mark is never closed", "close it", true},
    {"did not find expected ',' or '}'", "the { is not closed, or a comma is missing", "check this part", true},
    {"did not find expected ',' or ']'", "the [ is not closed, or a comma is missing", "check this part", true},
    {"did not find expected node content", "a value is missing here, or a bracket is not closed", "check this part"},
    {"did not find expected alphabetic or numeric character", "& and * start an anchor or an alias",
     "put a string that begins with them in quotes", true},
    {"found unknown escape character", "unknown escape sequence", R"(write \\ for a backslash, or use single quotes)"},
    {"a second document begins here", "a second document begins here",
     "the file must contain only one document: remove the rest"},
    {"control characters are not allowed", "there is a control character", "remove it"}};

std::string limit_text(const yaml_fault& found, const schema::decode_limits& limits) {
  if (found.what == "exceeded max depth") return fmt::format("there are more than {} levels", limits.depth_max);
  if (found.what == "document contains excessive aliasing" || found.what == "the document has too many values")
    return fmt::format("there are more than {} values{}", limits.values_max,
                       found.what.starts_with("doc") ? " when all aliases are followed" : "");
  return {};
}

} // namespace

fault cause_of(std::string_view text, const yaml_fault& found, const schema::decode_limits& limits) {
  if (auto what = limit_text(found, limits); !what.empty()) return {std::move(what), "make it smaller", found.at};
  if (found.at.line == 0)
    if (auto control = control_character(text)) return *control;
  // The parser stumbles at the line that is wrong or, over a key that does not end, up to two lines later.
  const auto last = found.at.line,
             first = found.begin.line == 0 ? last : std::max(found.begin.line, last - std::min(last, 2U));
  if (found.what == "mapping values are not allowed in this context" && last > 1)
    if (auto cause = missing_space(line_of(text, last - 1), last - 1)) return *cause;
  for (auto number = std::max(first, 1U); number <= last; ++number)
    if (auto cause = visible_cause(line_of(text, number), number)) return *cause;
  for (auto& each : sayings)
    if (each.parser == found.what)
      return {std::string(each.what), std::string(each.advice),
              each.from_begin && found.begin.line != 0 ? found.begin : found.at};
  if (found.what.starts_with("unknown anchor"))
    return {found.what, "a string that begins with * must be in quotes", found.at};
  return {found.what, {}, found.at};
}

struct document::source {
  std::string text;
  schema::document_tree tree;
  std::vector<text_place> places;
};

namespace {

bool may_be_json(std::string_view text) {
  const auto first = text.find_first_not_of(" \t\r\n");
  return first != text.npos && (text[first] == '{' || text[first] == '[');
}

/// Numbers and truths become the texts that they were read from.
void keep_texts(schema::node& value) {
  using shape = schema::node::shape;
  if (value.is == shape::truth) value.text = value.truth ? "true" : "false";
  if (value.is == shape::truth || value.is == shape::number) value.is = shape::string;
  for (auto* each = value.first; each; each = each->next)
    keep_texts(*each);
}

/// JSON as such: YAML does not have all of its escapes, and ends lines at characters that are text here.
std::optional<api::json::value> read_as_json(std::string_view text, const document_options& options) {
  schema::document_tree tree;
  if (!may_be_json(text) || !schema::read_json(text, options.limits, tree)) return {};
  if (options.as_written) keep_texts(*tree.root);
  return schema::to_json(*tree.root);
}

/// The member that `field` begins with, which is taken off; keys may have dots themselves.
const schema::node* member_of(const schema::node& from, std::string_view& field) {
  const schema::node* found = nullptr;
  for (auto* each = from.first; each; each = each->next) {
    const auto rest = field.substr(std::min(each->key.size(), field.size()));
    if (field.starts_with(each->key) && (rest.empty() || rest[0] == '.' || rest[0] == '[') &&
        (!found || found->key.size() < each->key.size()))
      found = each;
  }
  if (found) field.remove_prefix(found->key.size());
  return found;
}

const schema::node* item_of(const schema::node& from, std::string_view& field) {
  std::size_t index = 0;
  const auto [end, error] = std::from_chars(field.data() + 1, field.data() + field.size(), index);
  if (error != std::errc{} || end == field.data() + field.size() || *end != ']') return nullptr;
  auto* found = from.first;
  for (; found && index > 0; --index)
    found = found->next;
  field.remove_prefix(static_cast<std::size_t>(end + 1 - field.data()));
  return found;
}

} // namespace

tl::expected<document, fault> document::read(std::string_view bytes, const document_options& options) {
  const auto& limits = options.limits;
  if (bytes.size() > limits.bytes_max)
    return tl::unexpected(fault{fmt::format("the text is larger than {} bytes", limits.bytes_max), {}});
  auto text = to_utf8(bytes);
  if (!text) return tl::unexpected(std::move(text.error()));
  auto from = std::make_shared<source>();
  from->text = std::move(*text);
  schema::yaml_reading how{
      .limits = limits, .places = &from->places, .as_written = options.as_written, .single = !options.lenient};
  auto read = schema::read_yaml_text(from->text, how, from->tree);
  auto json = read_as_json(from->text, options);
  if (!read && !json) return tl::unexpected(cause_of(from->text, read.error(), limits));
  if (!options.lenient && !how.duplicates.empty()) {
    auto& first = how.duplicates.front();
    return tl::unexpected(fault{first.what, "keep one of the two", first.at});
  }
  document out;
  out.value_ = json ? std::move(*json) : schema::to_json(*from->tree.root);
  out.source_ = std::move(from);
  return out;
}

text_place document::at(std::string_view field) const {
  const auto& places = source_->places;
  const auto* now = source_->tree.root; // Null pointer: JSON that is no YAML.
  auto out = now ? places[now->order] : text_place{};
  while (now && !field.empty()) {
    if (field[0] == '.') field.remove_prefix(1);
    const bool item = now->is == schema::node::shape::array && field.starts_with('[');
    now = item ? item_of(*now, field) : now->is == schema::node::shape::object ? member_of(*now, field) : nullptr;
    if (now) out = places[now->order];
  }
  return out;
}

error_or<api::json::object> read_object(std::string_view body) {
  auto read = document::read(body);
  if (!read) return tl::make_unexpected(read.error().text());
  if (read->value().is_null()) return {};
  if (auto* object = read->value().if_object()) return *object;
  return tl::make_unexpected(read->wrong("", "this is not an object", "write {\"name\": value}").text());
}

} // namespace troupe::policies::documents
