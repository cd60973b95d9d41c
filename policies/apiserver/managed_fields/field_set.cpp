#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::policies::managed_fields {

namespace {

bool before(const field_node& a, const field_node& b) noexcept { return compare_elements(a.element, b.element) < 0; }

/// Goes through both sets at once. `both` gets the nodes with the same element, `left` those that only `a` has.
template <class Left, class Right, class Both>
void zip(const field_set& a, const field_set& b, Left left, Right right, Both both) {
  auto x = a.nodes.begin(), y = b.nodes.begin();
  while (x != a.nodes.end() && y != b.nodes.end()) {
    const int order = x->element == y->element ? 0 : compare_elements(x->element, y->element);
    if (order < 0)
      left(*x++);
    else if (order > 0)
      right(*y++);
    else
      both(*x++, *y++);
  }
  for (; x != a.nodes.end(); ++x)
    left(*x);
  for (; y != b.nodes.end(); ++y)
    right(*y);
}

constexpr auto skip = [](const field_node&) {};

void show(const field_set& all, const std::string& whole_prefix, std::vector<std::string>& out) {
  constexpr std::size_t prefix_bytes_max = 512; // It is repeated for every path below it.
  const std::string prefix(text::first_bytes(whole_prefix, prefix_bytes_max));
  for (auto& node : all.nodes)
    if (node.member) out.push_back(prefix + shown_element(node.element));
  for (auto& node : all.nodes)
    if (!node.below.empty()) show(node.below, prefix + shown_element(node.element), out);
}

} // namespace

std::size_t field_set::size() const noexcept {
  std::size_t out = 0;
  for (auto& node : nodes)
    out += node.below.size() + (node.member ? 1 : 0);
  return out;
}

bool field_set::operator==(const field_set& other) const noexcept {
  return std::equal(nodes.begin(), nodes.end(), other.nodes.begin(), other.nodes.end(), [](auto& a, auto& b) {
    return a.member == b.member && a.element == b.element && a.below == b.below;
  });
}

const field_node* find_node(const field_set& in, std::string_view element) noexcept {
  auto at = std::lower_bound(in.nodes.begin(), in.nodes.end(), element,
                             [](auto& node, auto wanted) { return compare_elements(node.element, wanted) < 0; });
  return at != in.nodes.end() && at->element == element ? &*at : nullptr;
}

void insert(field_set& to, std::span<const std::string_view> path) {
  auto* in = &to;
  for (std::size_t i = 0; i < path.size(); ++i) {
    auto at = std::lower_bound(in->nodes.begin(), in->nodes.end(), path[i],
                               [](auto& node, auto wanted) { return compare_elements(node.element, wanted) < 0; });
    if (at == in->nodes.end() || at->element != path[i])
      at = in->nodes.insert(at, field_node{std::string(path[i]), false, {}});
    if (i + 1 == path.size()) at->member = true;
    in = &at->below;
  }
}

bool contains(const field_set& in, std::span<const std::string_view> path) noexcept {
  const auto* at = &in;
  for (std::size_t i = 0; i < path.size(); ++i) {
    auto* node = find_node(*at, path[i]);
    if (!node) return false;
    if (i + 1 == path.size()) return node->member;
    at = &node->below;
  }
  return false;
}

field_set joined(const field_set& a, const field_set& b) {
  field_set out;
  out.nodes.reserve(std::max(a.nodes.size(), b.nodes.size()));
  auto take = [&](const field_node& node) { out.nodes.push_back(node); };
  zip(a, b, take, take, [&](const field_node& x, const field_node& y) {
    out.nodes.push_back({x.element, x.member || y.member, joined(x.below, y.below)});
  });
  return out;
}

field_set joined(std::span<const field_set> all) {
  if (all.size() < 2) return all.empty() ? field_set{} : all.front();
  return joined(joined(all.first(all.size() / 2)), joined(all.subspan(all.size() / 2)));
}

// These two search `b` instead of walking it: each of many small managers is compared with one large change.
field_set common(const field_set& a, const field_set& b) {
  field_set out;
  for (auto& x : a.nodes)
    if (auto* y = find_node(b, x.element)) append(out, x.element, x.member && y->member, common(x.below, y->below));
  return out;
}

field_set without(const field_set& a, const field_set& b) {
  field_set out;
  for (auto& x : a.nodes)
    if (auto* y = find_node(b, x.element))
      append(out, x.element, x.member && !y->member, without(x.below, y->below));
    else
      out.nodes.push_back(x);
  return out;
}

field_set without_parts(const field_set& a, const field_set& b) {
  field_set out;
  zip(
      a, b, [&](const field_node& node) { out.nodes.push_back(node); }, skip,
      [&](const field_node& x, const field_node& y) {
        if (!y.member) append(out, x.element, x.member, without_parts(x.below, y.below));
      });
  return out;
}

std::vector<std::string> shown_paths(const field_set& all) {
  std::vector<std::string> out;
  show(all, {}, out);
  return out;
}

void append(field_set& to, std::string element, bool member, field_set below) {
  if (member || !below.empty()) to.nodes.push_back({std::move(element), member, std::move(below)});
}

void put_in_order(field_set& all) {
  if (!std::is_sorted(all.nodes.begin(), all.nodes.end(), before))
    std::sort(all.nodes.begin(), all.nodes.end(), before);
}

} // namespace troupe::policies::managed_fields
