#include "policies/apiserver/managed_fields/merge.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include <algorithm>
#include <map>
#include <unordered_map>

namespace troupe::policies::managed_fields {

namespace {

json::value merge_values(const json::value* live, const json::value* config, const shape& type);

/// The items of one list by their elements.
struct indexed_items {
  std::vector<std::string> order;
  std::unordered_map<std::string_view, const json::value*> by_element; ///< null for those that it has several times

  indexed_items(const json::array& items, const shape& type) {
    order.reserve(items.size());
    for (auto& item : items)
      order.push_back(type.element_of(item));
    for (std::size_t i = 0; i < items.size(); ++i)
      if (auto [at, fresh] = by_element.emplace(order[i], &items[i]); !fresh) at->second = nullptr;
  }
  [[nodiscard]] bool has(const std::string& element) const { return by_element.contains(element); }
  [[nodiscard]] const json::value* find(const std::string& element) const {
    auto at = by_element.find(element);
    return at == by_element.end() ? nullptr : at->second;
  }
};

json::value merge_lists(const json::array& live, const json::array& config, const shape& type) {
  const indexed_items old(live, type), wanted(config, type);
  const auto item = type.item();
  json::array out;
  out.reserve(std::max(live.size(), config.size()));
  // Which of the items that both have comes next in the order of the configuration.
  std::size_t next_shared = 0;
  auto advance = [&](std::size_t from) {
    while (from < wanted.order.size() && !old.has(wanted.order[from]))
      ++from;
    next_shared = from;
  };
  advance(0);
  std::size_t at = 0;
  // Takes over what only the document has; stops before the shared item that is due.
  auto keep_own = [&](bool to_the_end) {
    for (; at < live.size(); ++at) {
      if (!wanted.has(old.order[at]))
        out.push_back(live[at]);
      else if (!to_the_end && next_shared < wanted.order.size() && old.order[at] == wanted.order[next_shared])
        return;
    }
  };
  for (std::size_t i = 0; i < config.size(); ++i) {
    keep_own(false);
    out.push_back(merge_values(old.find(wanted.order[i]), &config[i], item));
    if (i != next_shared) continue;
    if (at < live.size() && old.order[at] == wanted.order[i]) ++at;
    advance(i + 1);
  }
  keep_own(true);
  return out;
}

json::value merge_maps(const json::object& live, const json::object& config, const shape& type) {
  json::object out(live.size());
  std::size_t in_both = 0;
  for (const auto& [name, value] : live) {
    if (const auto* applied = api::member(config, name)) {
      if (value.is_structured() || applied->is_structured())
        out.emplace(name, merge_values(&value, applied, type.member(name)));
      else
        out.emplace(name, *applied);
      ++in_both;
    } else {
      out.emplace(name, value);
    }
  }
  if (in_both == config.size()) return out;
  for (const auto& [name, value] : config)
    if (!live.contains(name)) out.emplace(name, value);
  return out;
}

json::value merge_values(const json::value* live, const json::value* config, const shape& declared) {
  if (!live) return *config;
  const auto type = declared.seen_in(*config);
  auto has_parts = [](const json::value& v) {
    return (v.is_object() && !v.get_object().empty()) || (v.is_array() && !v.get_array().empty());
  };
  if (type.is_leaf() || (!has_parts(*live) && !has_parts(*config))) return *config;
  static const json::object empty_map;
  static const json::array empty_list;
  if (type.is == shape::form::list) {
    if (api::identical(*live, *config)) return *config;
    auto *x = live->if_array(), *y = config->if_array();
    return merge_lists(x ? *x : empty_list, y ? *y : empty_list, type);
  }
  auto *x = live->if_object(), *y = config->if_object();
  // The configuration is null here. That replaces an undeclared list, which is atomic, but not the members of a map.
  if (type.is == shape::form::free) return x ? *live : *config;
  return merge_maps(x ? *x : empty_map, y ? *y : empty_map, type);
}

json::value remove_items(const json::array& items, const field_set& gone, const shape& type) {
  json::array out;
  for (auto& item : items) {
    auto element = type.element_of(item);
    auto* node = element.empty() ? nullptr : find_node(gone, element);
    if (!node)
      out.push_back(item);
    else if (!node->member)
      out.push_back(removed(item, node->below, type.item()));
  }
  return out.empty() ? json::value() : json::value(std::move(out));
}

} // namespace

json::value merged(const json::value& live, const json::value& config, const shape& type) {
  return merge_values(&live, &config, type);
}

void restore_empty(json::value& document, const json::value& config, const shape& declared) {
  const auto type = declared.seen_in(config);
  if (document.is_null() && (config == json::object() || config == json::array())) document = config;
  if (type.is_leaf()) return;
  if (document.is_object() && config.is_object())
    for (auto& member : config.get_object())
      if (auto* there = document.get_object().if_contains(member.key()))
        restore_empty(*there, member.value(), type.member(member.key()));
  if (!document.is_array() || !config.is_array()) return;
  std::map<std::string, const json::value*> applied;
  for (auto& item : config.get_array())
    if (item.is_object()) applied.emplace(type.element_of(item), &item);
  for (auto& item : document.get_array())
    if (const auto found = applied.find(type.element_of(item)); found != applied.end() && !found->first.empty())
      restore_empty(item, *found->second, type.item());
}

json::value removed(const json::value& from, const field_set& gone, const shape& declared) {
  const auto type = declared.seen_in(from);
  if (type.is == shape::form::scalar) return from;
  if (type.atomic) return nullptr;
  auto* items = from.if_array();
  if (items && type.is == shape::form::list) return remove_items(*items, gone, type);
  auto* members = from.if_object();
  if (!members || members->empty()) return nullptr;
  json::object out;
  for (auto& member : *members) {
    auto* node = find_node(gone, member_element(member.key()));
    if (!node)
      out.emplace(member.key(), member.value());
    else if (!node->member)
      out.emplace(member.key(), removed(member.value(), node->below, type.member(member.key())));
  }
  return out.empty() ? json::value() : json::value(std::move(out));
}

} // namespace troupe::policies::managed_fields
