#include "policies/api/patch/json_patch.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <fmt/format.h>

namespace troupe::policies::patch {

namespace {

/// kube-apiserver does not tell the client which operation failed or why.
api::status does_not_apply() {
  return {422, "Invalid", "the server rejected our request due to an error in our request"};
}

std::size_t depth(const json::value& v) {
  std::size_t deepest = 0;
  if (auto* object = v.if_object())
    for (auto& member : *object) deepest = std::max(deepest, depth(member.value()));
  else if (auto* array = v.if_array())
    for (auto& item : *array) deepest = std::max(deepest, depth(item));
  else return 0;
  return deepest + 1;
}

std::size_t bytes(const json::value& v) {
  std::size_t sum = 8;
  if (auto* object = v.if_object())
    for (auto& member : *object) sum += member.key().size() + bytes(member.value());
  else if (auto* array = v.if_array())
    for (auto& item : *array) sum += bytes(item);
  else if (auto* text = v.if_string()) sum += text->size();
  return sum;
}

using tokens = std::vector<std::string>;

class application {
public:
  application(const json::value& document, const json_patch_limits& limits)
    : root_(document, json::storage_ptr()), limits_(limits), depth_bound_(depth(root_)) {}

  bool step(const json::object& operation) {
    auto path = pointer(operation, "path");
    auto* value = operation.if_contains("value");
    auto verb = api::string_at(operation, {"op"});
    if (!path) return false;
    if (verb == "add") return add(*path, value ? *value : json::value());
    if (verb == "remove") return remove(*path);
    if (verb == "replace") return replace(*path, value ? *value : json::value());
    if (verb == "test") return test(*path, value ? *value : json::value());
    auto from = pointer(operation, "from");
    if (!from) return false;
    if (verb == "copy") return copy(*from, *path);
    if (verb == "move") return move(*from, *path);
    return false;
  }
  json::value& document() { return root_; }

private:
  static std::optional<tokens> pointer(const json::object& operation, std::string_view member) {
    auto* value = operation.if_contains(member);
    auto* text = value ? value->if_string() : nullptr;
    return text ? parse_pointer(*text) : std::nullopt;
  }

  /// Keeps an upper bound of the document's depth and looks closer only when the bound crosses the limit, so that many
  /// operations on a large document stay cheap. A document that is honestly near the limit gets a few closer looks.
  bool deepened(std::size_t by) {
    depth_bound_ = std::max(depth_bound_, by);
    if (depth_bound_ <= limits_.depth_max) return true;
    if (++closer_looks_ > 100) return false;
    depth_bound_ = depth(root_);
    return depth_bound_ <= limits_.depth_max;
  }

  /// An insertion or a removal moves all later items of its list.
  bool may_shift(std::size_t items) {
    constexpr std::size_t shifted_max = 200'000'000;
    shifted_ += items;
    return shifted_ <= shifted_max;
  }

  bool put(const tokens& path, json::value value) {
    if (path.empty()) {
      root_ = std::move(value);
      return true;
    }
    auto* parent = resolve(root_, path, path.size() - 1);
    if (!parent) return false;
    if (auto* object = parent->if_object()) {
      object->insert_or_assign(path.back(), std::move(value));
      return true;
    }
    auto* array = parent->if_array();
    if (!array) return false;
    auto at = path.back() == "-" ? array->size() : array_position(path.back(), array->size() + 1);
    if (!at || !may_shift(array->size() - *at)) return false;
    array->insert(array->begin() + static_cast<std::ptrdiff_t>(*at), std::move(value));
    return true;
  }

  bool add(const tokens& path, const json::value& value) {
    return put(path, json::value(value, root_.storage())) && deepened(path.size() + depth(value));
  }

  bool remove(const tokens& path) {
    auto* parent = path.empty() ? nullptr : resolve(root_, path, path.size() - 1);
    if (!parent) return false;
    if (auto* object = parent->if_object()) return object->erase(path.back()) != 0;
    auto* array = parent->if_array();
    auto at = array ? array_position(path.back(), array->size()) : std::nullopt;
    if (!at || !may_shift(array->size() - *at)) return false;
    array->erase(array->begin() + static_cast<std::ptrdiff_t>(*at));
    return true;
  }

  /// A missing member is added, as by the library that Kubernetes uses; the CSI snapshotter counts on it.
  bool replace(const tokens& path, const json::value& value) {
    auto* target = resolve(root_, path, path.size());
    if (!target) {
      auto* parent = resolve(root_, path, path.size() - 1);
      return parent && parent->is_object() && add(path, value);
    }
    *target = json::value(value, root_.storage());
    return deepened(path.size() + depth(value));
  }

  /// A missing member equals null, as in the library that Kubernetes uses.
  bool test(const tokens& path, const json::value& value) {
    auto* target = resolve(root_, path, path.size());
    if (target) return text::equal_json(*target, value);
    return value.is_null() && !path.empty() && resolve(root_, path, path.size() - 1);
  }

  bool copy(const tokens& from, const tokens& to) {
    auto* source = resolve(root_, from, from.size());
    if (!source) return false;
    copied_bytes_ += bytes(*source);
    if (copied_bytes_ > limits_.copied_bytes_max) return false;
    auto deep = to.size() + depth(*source);
    return put(to, json::value(*source, root_.storage())) && deepened(deep);
  }

  bool move(const tokens& from, const tokens& to) {
    if (from == to) return resolve(root_, from, from.size()) != nullptr;
    bool into_itself = from.size() < to.size() && std::equal(from.begin(), from.end(), to.begin());
    auto* source = into_itself ? nullptr : resolve(root_, from, from.size());
    if (!source) return false;
    auto value = std::move(*source);
    return remove(from) && put(to, std::move(value)) && deepened(to.size() + depth_bound_);
  }

  json::value root_;
  const json_patch_limits& limits_;
  std::size_t depth_bound_;
  std::size_t copied_bytes_ = 0, shifted_ = 0;
  int closer_looks_ = 0;
};

} // namespace

api::result<json::value> apply_json_patch(const json::value& document, const json::value& operations,
                                          const json_patch_limits& limits) {
  auto* list = operations.if_array();
  if (!list)
    return api::failure(api::bad_request(
      fmt::format("json: cannot unmarshal {} into Go value of type jsonpatch.Patch", go_kind(operations))));
  for (auto& operation : *list)
    if (!operation.is_object())
      return api::failure(api::bad_request(
        fmt::format("json: cannot unmarshal {} into Go value of type jsonpatch.Operation", go_kind(operation))));
  if (list->size() > limits.operations_max)
    return api::failure(api::request_entity_too_large(
      fmt::format("The allowed maximum operations in a JSON patch is {}, got {}", limits.operations_max,
                  list->size())));
  application work(document, limits);
  for (auto& operation : *list)
    if (!work.step(operation.get_object())) return api::failure(does_not_apply());
  return std::move(work.document());
}

namespace {

bool unescape(std::string_view text, std::string& out) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '~') {
      out += text[i];
      continue;
    }
    if (++i == text.size() || (text[i] != '0' && text[i] != '1')) return false;
    out += text[i] == '0' ? '~' : '/';
  }
  return true;
}

} // namespace

std::optional<std::vector<std::string>> parse_pointer(std::string_view text) {
  std::vector<std::string> tokens;
  while (!text.empty()) {
    if (text.front() != '/') return std::nullopt;
    text.remove_prefix(1);
    auto end = std::min(text.find('/'), text.size());
    if (!unescape(text.substr(0, end), tokens.emplace_back())) return std::nullopt;
    text.remove_prefix(end);
  }
  return tokens;
}

std::optional<std::size_t> array_position(std::string_view token, std::size_t bound) noexcept {
  const auto number = text::parse_integer<std::int64_t>(token);
  if (!number || (token.size() > 1 && token.front() == '0')) return std::nullopt;
  auto position = *number;
  if (position < 0) position += static_cast<std::int64_t>(bound);
  if (position < 0 || static_cast<std::size_t>(position) >= bound) return std::nullopt;
  return static_cast<std::size_t>(position);
}

json::value* resolve(json::value& root, const std::vector<std::string>& tokens, std::size_t count) noexcept {
  auto* at = &root;
  for (std::size_t i = 0; at && i < count; ++i) {
    if (auto* object = at->if_object()) {
      at = object->if_contains(tokens[i]);
    } else if (auto* array = at->if_array()) {
      auto position = array_position(tokens[i], array->size());
      at = position ? &(*array)[*position] : nullptr;
    } else {
      at = nullptr;
    }
  }
  return at;
}

} // namespace troupe::policies::patch
