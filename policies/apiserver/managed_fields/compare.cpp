#include "policies/apiserver/managed_fields/compare.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include <algorithm>
#include <boost/container/small_vector.hpp>

namespace troupe::policies::managed_fields {

namespace {

/// Whether the path of the value itself is new or changed, or gone.
struct own_path {
  bool changed = false, removed = false;
};

own_path compare_values_of(const json::value* before, const json::value* after, const shape& type, differences& below);

void add(differences& to, std::string element, own_path self, differences below) {
  if (self.removed || !below.removed.empty()) append(to.removed, element, self.removed, std::move(below.removed));
  append(to.changed, std::move(element), self.changed, std::move(below.changed));
}

void compare_member(std::string_view name, const json::value* before, const json::value* after, const shape& type,
                    differences& out) {
  if (before && after && (before->is_structured() ? api::identical(*before, *after) : *before == *after)) return;
  if (!before && after && !after->is_structured()) return append(out.changed, member_element(name), true, {});
  differences below;
  auto self = compare_values_of(before, after, type.member(name), below);
  if (self.changed || self.removed || !below.empty()) add(out, member_element(name), self, std::move(below));
}

void compare_members(const json::object& before, const json::object& after, const shape& type, differences& out) {
  // Mostly both have the same members in the same order.
  auto hint = after.begin();
  std::size_t in_both = 0;
  for (auto& member : before) {
    auto at = hint != after.end() && hint->key() == member.key() ? hint : after.find(member.key());
    if (at != after.end()) {
      hint = at + 1;
      ++in_both;
    }
    compare_member(member.key(), &member.value(), at != after.end() ? &at->value() : nullptr, type, out);
  }
  if (before.empty()) out.changed.nodes.reserve(after.size());
  if (in_both < after.size())
    for (auto& member : after)
      if (!api::member(before, member.key())) compare_member(member.key(), nullptr, &member.value(), type, out);
  put_in_order(out.changed);
  put_in_order(out.removed);
}

/// The items of one list with the same element.
struct twins {
  std::string element;
  boost::container::small_vector<const json::value*, 1> before{}, after{};
};

std::vector<twins> pair_items(const json::array& before, const json::array& after, const shape& type) {
  struct place {
    std::string element;
    bool is_new;
    const json::value* item;
  };
  std::vector<place> all;
  all.reserve(before.size() + after.size());
  for (auto* list : {&before, &after})
    for (auto& item : *list)
      if (auto element = type.element_of(item); !element.empty())
        all.push_back({std::move(element), list == &after, &item});
  std::stable_sort(all.begin(), all.end(), [](auto& a, auto& b) { return a.element < b.element; });
  std::vector<twins> out;
  out.reserve(std::max(before.size(), after.size()));
  for (auto& each : all) {
    if (out.empty() || out.back().element != each.element) out.push_back({std::move(each.element)});
    (each.is_new ? out.back().after : out.back().before).push_back(each.item);
  }
  return out;
}

/// Items that a list has several times are one value; nobody owns their parts.
void compare_repeated(const twins& each, const shape& item, differences& out) {
  differences below;
  own_path self;
  const bool repeated_before = each.before.size() > 1, repeated_after = each.after.size() > 1;
  if (repeated_before && repeated_after) {
    self.changed = !std::equal(each.before.begin(), each.before.end(), each.after.begin(), each.after.end(),
                               [](auto* a, auto* b) { return text::equal_json(*a, *b); });
  } else if (repeated_before) {
    if (!each.after.empty()) self = compare_values_of(nullptr, each.after.front(), item, below);
    self.removed = true;
  } else {
    if (!each.before.empty()) self = compare_values_of(each.before.front(), nullptr, item, below);
    self.changed = true;
  }
  add(out, each.element, self, std::move(below));
}

void compare_items(const json::array& before, const json::array& after, const shape& type, differences& out) {
  const auto item = type.item();
  for (auto& each : pair_items(before, after, type)) {
    if (each.before.size() > 1 || each.after.size() > 1) {
      compare_repeated(each, item, out);
      continue;
    }
    differences below;
    auto self = compare_values_of(each.before.empty() ? nullptr : each.before.front(),
                                  each.after.empty() ? nullptr : each.after.front(), item, below);
    if (self.changed || self.removed || !below.empty()) add(out, std::move(each.element), self, std::move(below));
  }
  put_in_order(out.changed);
  put_in_order(out.removed);
}

const json::object no_members;
const json::array no_items;

own_path compare_as(const shape& type, const json::value* before, const json::value* after, differences& below) {
  auto leaf = [&] { return own_path{!before || (after && !text::equal_json(*before, *after)), !after}; };
  const own_path self{!before, !after};
  if (type.is_leaf() || type.is == shape::form::free) return leaf();
  if (type.is == shape::form::list) {
    auto *x = before ? before->if_array() : nullptr, *y = after ? after->if_array() : nullptr;
    if ((!x || x->empty()) && (!y || y->empty())) return leaf();
    if (x && y && text::equal_json(*x, *y)) return {};
    compare_items(x ? *x : no_items, y ? *y : no_items, type, below);
    return self;
  }
  auto *x = before ? before->if_object() : nullptr, *y = after ? after->if_object() : nullptr;
  if ((!x || x->empty()) && (!y || y->empty())) return leaf();
  compare_members(x ? *x : no_members, y ? *y : no_members, type, below);
  return self;
}

own_path compare_values_of(const json::value* before, const json::value* after, const shape& type, differences& below) {
  auto x = before ? type.seen_in(*before) : type, y = after ? type.seen_in(*after) : x;
  if (!before || (before->is_null() && after)) x = y;
  if (after && after->is_null() && before) y = x;
  auto out = compare_as(y, before, after, below);
  if (x.is == y.is) return out;
  // Something free became of another kind: what was inside is gone, or what is inside is new.
  differences old;
  auto other = compare_as(x, before, after, old);
  below.changed = joined(below.changed, old.changed);
  below.removed = joined(below.removed, old.removed);
  return {out.changed || other.changed, out.removed || other.removed};
}

void collect(const json::value& value, const shape& type, field_set& out, bool& self);

void collect_items(const json::array& items, const shape& type, field_set& out) {
  const auto item = type.item();
  for (auto& each : pair_items(items, no_items, type)) {
    field_set below;
    bool unused = false;
    if (each.before.size() == 1) collect(*each.before.front(), item, below, unused);
    append(out, std::move(each.element), true, std::move(below));
  }
}

void collect(const json::value& value, const shape& declared, field_set& out, bool& self) {
  const auto type = declared.seen_in(value);
  if (type.is_leaf() || type.is == shape::form::free) {
    self = true;
  } else if (auto* items = value.if_array(); items && type.is == shape::form::list) {
    collect_items(*items, type, out);
  } else if (auto* members = value.if_object()) {
    out.nodes.reserve(members->size());
    for (auto& member : *members) {
      field_set below;
      auto* inner = member.value().if_object();
      bool own = member.value().is_null() || (inner && inner->empty()) || !type.declares(member.key());
      collect(member.value(), type.member(member.key()), below, own);
      append(out, member_element(member.key()), own, std::move(below));
    }
  }
  put_in_order(out);
}

} // namespace

differences compare(const json::value& before, const json::value& after, const shape& type) {
  differences out;
  compare_values_of(&before, &after, type, out);
  return out;
}

differences compare(const json::object& before, const json::object& after, const shape& type) {
  differences out;
  compare_members(before, after, type, out);
  return out;
}

field_set fields_of(const json::value& document, const shape& type) {
  field_set out;
  bool unused = false;
  collect(document, type, out, unused);
  return out;
}

field_set with_records(const field_set& all, const shape& type) {
  field_set out;
  out.nodes.reserve(all.nodes.size());
  for (auto& node : all.nodes) {
    const bool named = node.element[0] == 'f';
    auto name = std::string_view(node.element).substr(2);
    auto inner = named ? type.member(name) : node.element[0] == 'k' ? type.item() : shape{};
    out.nodes.push_back({node.element, node.member || (named && !node.below.empty() && type.declares(name)),
                         with_records(node.below, inner)});
  }
  return out;
}

} // namespace troupe::policies::managed_fields
