#include "policies/api/json.hpp"
#include "policies/text/byte_scan.hpp"
#include <algorithm>
#include <cmath>

namespace troupe::api {

const json::value* member(const json::object& object, std::string_view name) noexcept {
  constexpr std::size_t scanned_max = 24;
  if (object.size() > scanned_max || name.empty()) return object.if_contains(name);
  for (const auto& each : object)
    if (text::equal_bytes(each.key(), name)) return &each.value();
  return nullptr;
}

const json::value* find(const json::object& root, path where) noexcept {
  const json::object* at = &root;
  const json::value* value = nullptr;
  for (auto name : where) {
    if (!at) return nullptr;
    value = member(*at, name);
    if (!value) return nullptr;
    at = value->if_object();
  }
  return value;
}

const json::value* find(const json::value& root, path where) noexcept {
  if (where.size() == 0) return &root;
  auto* object = root.if_object();
  return object ? find(*object, where) : nullptr;
}

namespace {

template <class Root> std::string_view read_string(const Root& root, path where, std::string_view otherwise) noexcept {
  auto* value = find(root, where);
  auto* text = value ? value->if_string() : nullptr;
  return text ? std::string_view(*text) : otherwise;
}

template <class Root> std::int64_t read_int(const Root& root, path where, std::int64_t otherwise) noexcept {
  auto* value = find(root, where);
  if (!value) return otherwise;
  if (auto* number = value->if_int64()) return *number;
  if (auto* number = value->if_uint64()) return static_cast<std::int64_t>(*number);
  return otherwise;
}

template <class Root> bool read_bool(const Root& root, path where, bool otherwise) noexcept {
  auto* value = find(root, where);
  auto* truth = value ? value->if_bool() : nullptr;
  return truth ? *truth : otherwise;
}

bool is_empty(const json::value& v) noexcept {
  switch (v.kind()) {
    case json::kind::null: return true;
    case json::kind::object: {
      for (auto& member : v.get_object())
        if (!is_empty(member.value())) return false;
      return true;
    }
    case json::kind::array: return v.get_array().empty();
    default: return false;
  }
}

bool equal_objects(const json::object& a, const json::object& b) noexcept {
  for (auto& member : a) {
    auto* other = b.if_contains(member.key());
    if (!(other ? semantically_equal(member.value(), *other) : is_empty(member.value()))) return false;
  }
  for (auto& member : b)
    if (!a.contains(member.key()) && !is_empty(member.value())) return false;
  return true;
}

} // namespace

std::string_view string_at(const json::object& r, path w, std::string_view o) noexcept { return read_string(r, w, o); }
std::string_view string_at(const json::value& r, path w, std::string_view o) noexcept { return read_string(r, w, o); }
std::int64_t int_at(const json::object& r, path w, std::int64_t o) noexcept { return read_int(r, w, o); }
std::int64_t int_at(const json::value& r, path w, std::int64_t o) noexcept { return read_int(r, w, o); }
bool bool_at(const json::object& r, path w, bool o) noexcept { return read_bool(r, w, o); }
bool bool_at(const json::value& r, path w, bool o) noexcept { return read_bool(r, w, o); }

const json::object* object_at(const json::object& root, path where) noexcept {
  auto* value = find(root, where);
  return value ? value->if_object() : nullptr;
}
const json::object* object_at(const json::value& root, path where) noexcept {
  auto* value = find(root, where);
  return value ? value->if_object() : nullptr;
}
const json::array* array_at(const json::object& root, path where) noexcept {
  auto* value = find(root, where);
  return value ? value->if_array() : nullptr;
}
const json::array* array_at(const json::value& root, path where) noexcept {
  auto* value = find(root, where);
  return value ? value->if_array() : nullptr;
}

std::vector<std::string> strings_at(const json::value& root, path where) {
  const auto& list = list_at(root, where);
  std::vector<std::string> out;
  out.reserve(list.size());
  for (auto& item : list)
    if (auto* text = item.if_string()) out.emplace_back(*text);
  return out;
}

std::vector<const json::key_value_pair*> members_by_key(const json::object& object) {
  std::vector<const json::key_value_pair*> members;
  members.reserve(object.size());
  for (auto& member : object)
    members.push_back(&member);
  std::sort(members.begin(), members.end(), [](auto* a, auto* b) { return a->key() < b->key(); });
  return members;
}

json::value sorted_by_key(const json::value& value) {
  if (const auto* items = value.if_array()) {
    json::array out;
    for (const auto& item : *items)
      out.push_back(sorted_by_key(item));
    return out;
  }
  if (!value.is_object()) return json::value(value, json::storage_ptr());
  json::object out(value.get_object().size());
  for (const auto* each : members_by_key(value.get_object()))
    out.emplace(each->key(), sorted_by_key(each->value()));
  return out;
}

json::value parse_or_null(std::string_view text) {
  boost::system::error_code error;
  return json::parse(text, error);
}

json::object parse_or_empty(std::string_view text) {
  auto value = parse_or_null(text);
  return value.is_object() ? std::move(value.get_object()) : json::object();
}

json::array& ensure_array(json::object& parent, std::string_view name) {
  auto& value = parent[name];
  return value.is_array() ? value.get_array() : value.emplace_array();
}

json::object& ensure_object(json::object& root, path where) {
  json::object* at = &root;
  for (auto name : where) {
    auto& value = (*at)[name];
    if (!value.is_object()) value.emplace_object();
    at = &value.get_object();
  }
  return *at;
}

void set_at(json::object& root, path where, json::value value) {
  json::object* at = &root;
  std::size_t left = where.size();
  for (auto name : where) {
    auto& member = (*at)[name];
    if (--left == 0) {
      member = std::move(value);
      return;
    }
    if (!member.is_object()) member.emplace_object();
    at = &member.get_object();
  }
}

bool erase_at(json::object& root, path where) noexcept {
  json::object* at = &root;
  std::size_t left = where.size();
  for (auto name : where) {
    if (--left == 0) return at->erase(name) != 0;
    auto* member = at->if_contains(name);
    at = member ? member->if_object() : nullptr;
    if (!at) return false;
  }
  return false;
}

bool identical(const json::value& a, const json::value& b) noexcept {
  if (a.kind() != b.kind()) return false;
  if (a.is_string()) return text::equal_bytes(a.get_string(), b.get_string());
  const auto same_member = [](auto& x, auto& y) {
    return text::equal_bytes(x.key(), y.key()) && identical(x.value(), y.value());
  };
  // Cached and borrowed objects share their tables of members.
  if (a.is_object() && a.get_object().begin() == b.get_object().begin()) return true;
  if (a.is_object()) return std::ranges::equal(a.get_object(), b.get_object(), same_member);
  if (a.is_array()) return std::ranges::equal(a.get_array(), b.get_array(), identical);
  return a == b && (!a.is_double() || std::signbit(a.get_double()) == std::signbit(b.get_double()));
}

bool semantically_equal(const json::value& a, const json::value& b) noexcept {
  if (a.is_number() && b.is_number()) return a == b;
  if (a.kind() != b.kind()) return is_empty(a) && is_empty(b);
  switch (a.kind()) {
    case json::kind::object: return equal_objects(a.get_object(), b.get_object());
    case json::kind::array: {
      auto &x = a.get_array(), &y = b.get_array();
      return x.size() == y.size() && std::equal(x.begin(), x.end(), y.begin(), semantically_equal);
    }
    default: return a == b;
  }
}

} // namespace troupe::api
