#include "policies/apiserver/managed_fields/check.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>
#include <set>
#include <vector>

namespace troupe::policies::managed_fields {

namespace {

using schema::value_kind;

constexpr std::size_t complaints_max = 100;
constexpr std::size_t path_bytes_max = 1024; ///< A path is copied for every value below it.

class checker {
public:
  std::vector<std::string> found;

  void check(const json::value& value, const shape& declared, const std::string& whole_path) {
    if (value.is_null() || found.size() >= complaints_max) return;
    const std::string path(text::first_bytes(whole_path, path_bytes_max));
    const auto type = declared.seen_in(value);
    switch (type.is) {
    case shape::form::free:
      return;
    case shape::form::scalar:
      return check_scalar(value, type, path);
    case shape::form::list:
      if (!value.is_array()) return mismatch("list", value, path);
      return check_items(value.get_array(), type, path);
    default:
      if (!value.is_object()) return mismatch("map", value, path);
      for (auto& member : value.get_object()) {
        auto at = path + "." + std::string(member.key());
        if (type.is == shape::form::record && !type.type->open && !type.declares(member.key()))
          return complain(at, "field not declared in schema");
        check(member.value(), type.member(member.key()), at);
      }
    }
  }

private:
  void complain(const std::string& path, const std::string& what) {
    found.push_back(path.empty() ? what : path + ": " + what);
  }
  void mismatch(std::string_view wanted, const json::value& value, const std::string& path) {
    complain(path, fmt::format("expected {}, got &{{{}}}", wanted, patch::go_text(value)));
  }

  void check_scalar(const json::value& value, const shape& type, const std::string& path) {
    switch (type.scalar) {
    case value_kind::any:
    case value_kind::int_or_string:
      return;
    case value_kind::boolean:
      if (!value.is_bool()) mismatch("boolean", value, path);
      return;
    case value_kind::int32:
    case value_kind::int64:
    case value_kind::number:
      if (value.is_number()) return;
      return complain(path, fmt::format("expected numeric (int or float), got {}", value.is_string() ? "string"
                                                                                   : value.is_bool() ? "bool"
                                                                                   : value.is_array()
                                                                                       ? "[]interface {}"
                                                                                       : "map[string]interface {}"));
    case value_kind::string:
    case value_kind::bytes:
    case value_kind::duration:
      if (!value.is_string())
        complain(path,
                 fmt::format("expected string, got &value.valueUnstructured{{Value:{}}}", patch::go_syntax(value)));
      return;
    default:
      if (value.is_structured()) mismatch("any scalar", value, path);
    }
  }

  void check_items(const json::array& items, const shape& type, const std::string& path) {
    const auto item = type.item();
    std::set<std::string> seen;
    for (std::size_t i = 0; i < items.size() && found.size() < complaints_max; ++i) {
      auto element = type.atomic ? fmt::format("i:{}", i) : type.element_of(items[i]);
      if (element.empty()) return complain(path, fmt::format("element {}: {}", i, why_no_element(items[i], type)));
      auto shown = shown_element(element);
      if (!type.atomic && !seen.insert(std::move(element)).second) complain(path, "duplicate entries for key " + shown);
      check(items[i], item, path + shown);
    }
  }

  static std::string why_no_element(const json::value& item, const shape& type) {
    if (type.keys.empty())
      return item.is_null()    ? "associative list without keys has an element that's an explicit null"
             : item.is_array() ? "not supported: associative list with lists as elements"
                               : "associative list without keys has an element that's a map type";
    if (item.is_null()) return "associative list with keys may not have a null element";
    if (!item.is_object()) return "associative list with keys may not have non-map elements";
    std::string names;
    for (auto key : type.keys)
      names += (names.empty() ? "\"" : " \"") + std::string(key) + "\"";
    return fmt::format("associative list with keys has an element that omits all key fields [{}] (and doesn't have "
                       "default values for any key fields)",
                       names);
  }
};

} // namespace

std::string complaints_about(const json::value& config, const shape& type) {
  checker all;
  all.check(config, type, {});
  if (all.found.size() < 2) return all.found.empty() ? std::string() : all.found.front();
  return fmt::format("errors:\n  {}", fmt::join(all.found, "\n  "));
}

} // namespace troupe::policies::managed_fields
