#include "policies/api/cli/view.hpp"
#include "policies/api/cli/failure.hpp"
#include <algorithm>
#include <charconv>
#include <cmath>

namespace troupe::policies::kubectl {

namespace {

void write_json_string(std::string& to, std::string_view text) {
  to += '"';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    constexpr std::string_view special = "\"\\\n\r\t\b\f", letters = "\"\\nrtbf";
    if (const auto at = special.find(c); at != special.npos) {
      (to += '\\') += letters[at];
    } else if (static_cast<unsigned char>(c) < 0x20 || c == '<' || c == '>' || c == '&') {
      to += fmt::format("\\u{:04x}", static_cast<int>(c));
    } else if (c == '\xe2' && (text.substr(i, 3) == "\u2028" || text.substr(i, 3) == "\u2029")) {
      to += text[i + 2] == '\xa8' ? "\\u2028" : "\\u2029";
      i += 2;
    } else {
      to += c;
    }
  }
  to += '"';
}

std::string json_number(double number) {
  const bool plain = number == 0 || (std::abs(number) >= 1e-6 && std::abs(number) < 1e21);
  char digits[64];
  const auto format = plain ? std::chars_format::fixed : std::chars_format::scientific;
  std::string out(digits, std::to_chars(digits, digits + sizeof digits, number, format).ptr);
  if (const auto at = out.find("e-0"); at != out.npos) out.erase(at + 2, 1);
  return out;
}

void write_json(std::string& to, const json::value& value, json_style style, std::size_t depth) {
  bool first = true;
  const auto line = [&](std::size_t level) {
    if (style.indent != 0) (to += '\n').append(level * static_cast<std::size_t>(style.indent), ' ');
  };
  const auto next = [&] {
    if (!std::exchange(first, false)) to += ',';
    line(depth + 1);
  };
  if (const auto* items = value.if_array()) {
    to += '[';
    for (const auto& each : *items) {
      next();
      write_json(to, each, style, depth + 1);
    }
    if (!first) line(depth);
    to += ']';
  } else if (const auto* object = value.if_object()) {
    std::vector<const json::key_value_pair*> members;
    for (const auto& each : *object)
      members.push_back(&each);
    if (style.sorted) std::sort(members.begin(), members.end(), [](auto* a, auto* b) { return a->key() < b->key(); });
    to += '{';
    for (const auto* each : members) {
      next();
      write_json_string(to, each->key());
      to += style.indent != 0 ? ": " : ":";
      write_json(to, each->value(), style, depth + 1);
    }
    if (!first) line(depth);
    to += '}';
  } else if (value.is_string()) {
    write_json_string(to, value.get_string());
  } else {
    to += value.is_double() ? json_number(value.get_double()) : json::serialize(value);
  }
}

} // namespace

view view::member(std::string_view name) const {
  const auto* found = api::find(value(), {name});
  return found != nullptr ? view(*found) : view();
}

view view::operator[](std::string_view path) const {
  const auto dot = path.find('.');
  return dot == path.npos ? member(path) : member(path.substr(0, dot))[path.substr(dot + 1)];
}

view view::item(std::size_t index) const {
  return value().is_array() && index < size() ? view(value_->get_array()[index]) : view();
}

view view::item_with(std::string_view name, std::string_view text) const {
  for (const auto each : items())
    if (each[name] == text) return each;
  return {};
}

std::vector<view> view::items() const {
  if (!value().is_array()) return {};
  return {value_->get_array().begin(), value_->get_array().end()};
}

std::vector<std::pair<std::string, view>> view::members() const {
  std::vector<std::pair<std::string, view>> out;
  if (!value().is_object()) return out;
  for (const auto* each : api::members_by_key(value_->get_object()))
    out.emplace_back(std::string(each->key()), view(each->value()));
  return out;
}

std::vector<std::string> view::texts() const {
  std::vector<std::string> out;
  for (const auto each : items())
    out.push_back(each.text());
  return out;
}

std::size_t view::size() const {
  return value().is_array() ? value_->get_array().size() : value().is_object() ? value_->get_object().size() : 0;
}

std::string view::text(std::string_view otherwise) const {
  if (!*this) return std::string(otherwise);
  if (!value_->is_string()) return go_json(*value_);
  return std::string(value_->get_string().empty() ? otherwise : std::string_view(value_->get_string()));
}

std::int64_t view::number(std::int64_t otherwise) const { return value().is_int64() ? value_->get_int64() : otherwise; }

const json::value& view::value() const {
  static const json::value nothing;
  return value_ != nullptr ? *value_ : nothing;
}

json::value& place(json::value& root, std::string_view path) {
  if (path.empty()) return root;
  const auto dot = path.find('.');
  auto& member = (root.is_object() ? root.get_object() : root.emplace_object())[path.substr(0, dot)];
  return dot == path.npos ? member : place(member, path.substr(dot + 1));
}

json::object& object_place(json::value& root, std::string_view path) {
  auto& found = place(root, path);
  return found.is_object() ? found.get_object() : found.emplace_object();
}

json::array& array_place(json::value& root, std::string_view path) {
  auto& found = place(root, path);
  return found.is_array() ? found.get_array() : found.emplace_array();
}

void erase(json::value& root, std::string_view path) {
  auto* object = root.if_object();
  if (object == nullptr) return;
  const auto dot = path.find('.');
  if (dot == path.npos) {
    object->stable_erase(path);
  } else if (auto* below = object->if_contains(path.substr(0, dot))) {
    erase(*below, path.substr(dot + 1));
  }
}

json::array array_of(const std::vector<std::string>& texts) { return json::array(texts.begin(), texts.end()); }

std::string go_json(const json::value& value, json_style style) {
  std::string out;
  write_json(out, value, style, 0);
  return out;
}

json::value parse_json(std::string_view text) {
  boost::system::error_code error;
  json::parse_options options;
  options.max_depth = 256; // Schemas of custom resources and their managed fields are deep.
  auto value = json::parse(text, error, {}, options);
  if (error) fail("invalid JSON: {}", error.message());
  return value;
}

} // namespace troupe::policies::kubectl
