#include "policies/api/cel/type.hpp"
#include "policies/api/cel/lexer.hpp"
#include "policies/api/cel/text.hpp"

namespace troupe::policies::cel {

namespace {

type_ptr sized_type(kind k, std::uint64_t max_size) {
  return max_size == unbounded ? plain_type(k) : make_type({.kind = k, .max_size = max_size});
}

} // namespace

type_ptr make_type(type t) { return std::make_shared<const type>(std::move(t)); }

/// Types without parts are shared: a schema has thousands of them.
const type_ptr& plain_type(kind k) {
  static const auto all = [] {
    std::vector<type_ptr> types;
    for (int i = 0; i <= int(kind::duration); ++i)
      types.push_back(make_type({.kind = kind(i)}));
    return types;
  }();
  return all[std::size_t(k)];
}

type_ptr dyn_type(std::uint64_t max_size) { return sized_type(kind::dyn, max_size); }
type_ptr null_type() { return plain_type(kind::null); }
type_ptr bool_type() { return plain_type(kind::boolean); }
type_ptr int_type() { return plain_type(kind::int64); }
type_ptr uint_type() { return plain_type(kind::uint64); }
type_ptr double_type() { return plain_type(kind::float64); }
type_ptr string_type(std::uint64_t max_size) { return sized_type(kind::string, max_size); }
type_ptr bytes_type(std::uint64_t max_size) { return sized_type(kind::bytes, max_size); }
type_ptr timestamp_type() { return plain_type(kind::timestamp); }
type_ptr date_type() { return make_type({.kind = kind::timestamp, .date_only = true}); }
type_ptr duration_type() { return plain_type(kind::duration); }
type_ptr optional_of(type_ptr inner) { return make_type({.kind = kind::optional, .parameters = {std::move(inner)}}); }
type_ptr opaque_type(std::string name) { return make_type({.kind = kind::opaque, .name = std::move(name)}); }

type_ptr list_of(type_ptr element, std::uint64_t max_size, list_type order, std::vector<std::string> keys) {
  return make_type({.kind = kind::list,
                    .parameters = {std::move(element)},
                    .max_size = max_size,
                    .order = order,
                    .keys = std::move(keys)});
}

type_ptr map_of(type_ptr key, type_ptr value, std::uint64_t max_size) {
  return make_type({.kind = kind::map, .parameters = {std::move(key), std::move(value)}, .max_size = max_size});
}

type_ptr object_type(std::string name, std::vector<field> fields) {
  type object{.kind = kind::object, .name = std::move(name)};
  for (auto& each : fields)
    if (auto escaped = escape_name(each.name)) object.fields.emplace(std::move(*escaped), std::move(each));
  return make_type(std::move(object));
}

std::optional<std::string> escape_name(std::string_view property) {
  if (property.empty() || is_digit(property[0])) return std::nullopt;
  if (is_reserved(property)) return "__" + std::string(property) + "__";
  std::string out;
  for (std::size_t at = 0; at < property.size(); ++at) {
    const char c = property[at];
    if (property.substr(at, 2) == "__")
      out += "__underscores__", ++at;
    else if (c == '.')
      out += "__dot__";
    else if (c == '-')
      out += "__dash__";
    else if (c == '/')
      out += "__slash__";
    else if (is_letter(c) || is_digit(c) || c == '_')
      out += c;
    else
      return std::nullopt;
  }
  return out;
}

const field* find_field(const type& object, std::string_view name) {
  auto found = object.fields.find(name);
  if (found == object.fields.end() && is_reserved(name)) found = object.fields.find(escape_name(name).value());
  return found == object.fields.end() ? nullptr : &found->second;
}

std::string to_text(const type& t) {
  static constexpr std::string_view names[] = {"dyn",    "null",          "bool",      "int",      "uint", "double",
                                               "string", "bytes",         "timestamp", "duration", "list", "map",
                                               "",       "optional_type", "type",      "",         "",     "!error!"};
  std::string out = t.name.empty() ? std::string(names[std::size_t(t.kind)]) : t.name;
  for (const auto& parameter : t.parameters) {
    out += &parameter == t.parameters.data() ? "(" : ", ";
    out += to_text(*parameter);
  }
  return t.parameters.empty() ? out : out + ")";
}

} // namespace troupe::policies::cel
