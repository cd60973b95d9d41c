#include "policies/api/documents/document.hpp"
#include "policies/api/documents/cause.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/api/schema/json_reader.hpp"
#include <charconv>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::documents {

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
