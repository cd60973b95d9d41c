#include "policies/api/cel/estimate.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

/// How large a value and its parts can be. An optional has the extent of what it holds.
struct extent {
  std::uint64_t most = unbounded;
  const type* declared = nullptr; ///< tells of the parts, where the two below do not
  std::shared_ptr<const extent> keys, items;
};

bool is_sized(const type& t) {
  if (t.kind == kind::optional) return is_sized(*t.parameters[0]);
  return t.kind == kind::dyn || t.kind == kind::string || t.kind == kind::bytes || t.kind == kind::list ||
         t.kind == kind::map;
}

/// Kubernetes counts declared scalars and objects as of size 0, and so the keys of maps. Definitions that are in use
/// stay within their limits only by that.
extent declared_extent(const type& t) {
  if (t.kind == kind::optional) return declared_extent(*t.parameters[0]);
  return {is_sized(t) ? t.max_size : 0, &t};
}

extent items_of(const extent& e) {
  if (e.items) return *e.items;
  return e.declared && !e.declared->parameters.empty() ? declared_extent(*e.declared->parameters.back()) : extent{};
}

extent keys_of(const extent& e) {
  if (e.keys) return *e.keys;
  if (!e.declared || e.declared->kind != kind::map) return {};
  const auto most = e.declared->parameters[0]->max_size;
  return {most == unbounded ? 0 : most};
}

extent container(std::uint64_t most, extent items, extent keys = {1}) {
  return {most, nullptr, std::make_shared<const extent>(std::move(keys)),
          std::make_shared<const extent>(std::move(items))};
}

bool has_parts(const extent& e) { return e.items || (e.declared && !e.declared->parameters.empty()); }

/// What covers both, down to a few levels.
extent either(const extent& a, const extent& b, int levels = 4) {
  const auto most = std::max(a.most, b.most);
  if (levels == 0) return {most};
  const bool a_empty = a.most == 0 && !a.declared, b_empty = b.most == 0 && !b.declared;
  if (a_empty || b_empty) return a_empty ? b : a;
  if (!has_parts(a) || !has_parts(b))
    return {most, a.declared && b.declared && a.declared->name == b.declared->name ? a.declared : nullptr};
  return container(most, either(items_of(a), items_of(b), levels - 1), either(keys_of(a), keys_of(b), 0));
}

std::optional<std::uint64_t> literal_count(const node& n) {
  if (n.what != node_kind::literal || n.constant.kind != kind::int64 || n.constant.integer < 0) return std::nullopt;
  return std::uint64_t(n.constant.integer);
}

std::uint64_t replaced_size(const node& n, std::span<const extent> sizes) {
  const auto& old = *n.children[1];
  const std::uint64_t least = old.what == node_kind::literal ? count_characters(old.name) : 0;
  if (least == 0) return plus(times(plus(sizes[0].most, 1), sizes[2].most), sizes[0].most);
  if (sizes[2].most <= least) return sizes[0].most;
  return times(sizes[0].most / least + (sizes[0].most % least != 0), sizes[2].most);
}

extent result_extent(const node& n, pricing price, std::span<const extent> sizes) {
  constexpr std::uint64_t scalar_text_max = 64;
  if (sizes.empty()) return {0};
  const auto& first = sizes[0];
  switch (price) {
  case pricing::same:
  case pricing::scan:
  case pricing::sort:
  case pricing::new_list:
    return first;
  case pricing::part:
  case pricing::traversal:
    return items_of(first);
  case pricing::short_text:
    return {scalar_text_max};
  case pricing::alternative:
    return either(first, sizes[1]);
  case pricing::encode:
    return {times(first.most, 4)};
  case pricing::quote:
    return {plus(times(first.most, 2), 2)};
  case pricing::join_texts:
    return {plus(first.most, sizes[1].most)};
  case pricing::join_lists: {
    auto both = either(first, sizes[1]);
    both.most = plus(first.most, sizes[1].most);
    return both;
  }
  case pricing::regex:
    return container(first.most, {first.most});
  case pricing::replace:
    return {replaced_size(n, sizes)};
  case pricing::split:
    return container((sizes.size() == 3 ? literal_count(*n.children[2]) : std::nullopt).value_or(first.most),
                     {first.most});
  case pricing::join: {
    const auto separators = sizes.size() == 2 && first.most > 0 ? times(first.most - 1, sizes[1].most) : 0;
    return {plus(times(first.most, items_of(first).most), separators)};
  }
  case pricing::range:
    return container(literal_count(*n.children[0]).value_or(unbounded), {1});
  case pricing::flatten:
    return {first.most};
  default:
    return {};
  }
}

std::uint64_t estimated_call_cost(const overload& chosen, std::span<const extent> sizes, const extent& made) {
  if (sizes.empty()) return 1;
  if (chosen.price == pricing::traversal && chosen.types[0]->kind == kind::list) {
    const auto item = items_of(sizes[0]);
    const auto element = chosen.types[0]->parameters[0]->kind;
    const bool text = element == kind::string || element == kind::bytes ||
                      (element == kind::parameter && item.most != unbounded && item.most > 1);
    return times(sizes[0].most, plus(1, text ? scan_cost(item.most) : 0));
  }
  return call_cost(chosen.price, sizes[0].most, sizes.size() > 1 ? sizes[1].most : 0, made.most);
}

class estimator {
public:
  explicit estimator(const program::body& checked) : globals_(checked.globals), locals_(checked.local_count) {}

  /// Adds the cost of the node to `cost`.
  extent visit(const node& n, std::uint64_t& cost) {
    auto found = measure(n, cost);
    const bool has_parts_or_size = is_sized(*n.type) || n.type->kind == kind::object || n.type == library_type("URL");
    if (!found.declared && !has_parts_or_size) found = {1};
    return found;
  }

private:
  extent measure(const node& n, std::uint64_t& cost) {
    switch (n.what) {
    case node_kind::literal:
      return {n.constant.kind == kind::string ? count_characters(n.name) : n.name.size()};
    case node_kind::global:
      cost = plus(cost, 1);
      return declared_extent(*globals_[n.slot].type);
    case node_kind::local:
      cost = plus(cost, 1);
      return locals_[n.slot];
    case node_kind::select:
      return selection(n, cost);
    case node_kind::call:
      return invocation(n, cost);
    case node_kind::loop:
      return loop(n, cost);
    case node_kind::conditional: {
      std::uint64_t then_cost = 0, else_cost = 0;
      visit(*n.children[0], cost);
      auto both = either(visit(*n.children[1], then_cost), visit(*n.children[2], else_cost));
      cost = plus(cost, std::max(then_cost, else_cost));
      return both;
    }
    case node_kind::list:
      cost = plus(cost, list_cost);
      return container(n.children.size(), largest(n, 0, 1, cost));
    case node_kind::map:
    case node_kind::object:
      cost = plus(cost, n.what == node_kind::map ? map_cost : object_cost);
      return container(n.children.size() / 2, largest(n, 1, 2, cost), largest(n, 0, 2, cost));
    default:
      largest(n, 0, 1, cost);
      return {};
    }
  }

  extent largest(const node& n, std::size_t first, std::size_t stride, std::uint64_t& cost) {
    extent all{0};
    for (auto i = first; i < n.children.size(); i += stride)
      all = either(all, visit(*n.children[i], cost));
    return all;
  }

  extent selection(const node& n, std::uint64_t& cost) {
    const auto operand = visit(*n.children[0], cost);
    const auto of = n.children[0]->type->kind;
    cost = plus(cost, n.optional_select || of == kind::map || of == kind::object);
    if (!operand.declared || operand.declared->kind != kind::object) return items_of(operand);
    const auto* found = find_field(*operand.declared, n.name);
    return found ? declared_extent(*found->type) : extent{};
  }

  extent invocation(const node& n, std::uint64_t& cost) {
    std::vector<extent> sizes;
    for (const auto& child : n.children)
      sizes.push_back(visit(*child, cost));
    std::uint64_t dearest = 0;
    extent all{0};
    for (const auto* each : n.overloads) {
      // A number among the results of a call on dyn says nothing about the strings among them.
      const auto made = result_extent(n, each->price, sizes);
      if (each->price != pricing::unit || is_sized(*each->types.back()) || n.overloads.size() == 1)
        all = either(all, made);
      dearest = std::max(dearest, estimated_call_cost(*each, sizes, made));
    }
    cost = plus(cost, dearest);
    return all;
  }

  extent loop(const node& n, std::uint64_t& cost) {
    const auto range = visit(*n.children[0], cost);
    const auto over = n.children[0]->type->kind;
    const bool once = n.loop == loop_kind::optional_map || n.loop == loop_kind::optional_flat_map;
    const bool two = n.loop_variables.size() == 2;
    const auto first = once                 ? range
                       : over == kind::map  ? keys_of(range)
                       : over != kind::list ? extent{}
                       : two                ? extent{1}
                                            : items_of(range);
    locals_[n.slot] = first;
    if (two) locals_[n.slot + 1] = items_of(range);
    auto round = round_cost(n.loop);
    if (n.children.size() == 3) visit(*n.children[1], round);
    auto body = visit(*n.children.back(), round);
    cost = plus(cost, plus(times(once ? 1 : range.most, round), n.loop == loop_kind::exists_one ? 2 : 1));
    switch (n.loop) {
    case loop_kind::sort_by:
      cost = plus(cost, call_cost(pricing::sort, range.most, 0, 0));
      [[fallthrough]];
    case loop_kind::filter:
      cost = plus(cost, list_cost);
      return container(range.most, first);
    case loop_kind::to_list:
      cost = plus(cost, list_cost);
      return container(range.most, body);
    case loop_kind::to_map:
      cost = plus(cost, map_cost);
      return container(range.most, body, first);
    case loop_kind::to_entries:
      cost = plus(cost, map_cost);
      return container(range.most, items_of(body), keys_of(body));
    default:
      return body;
    }
  }

  const std::vector<variable>& globals_;
  std::vector<extent> locals_;
};

} // namespace

std::uint64_t round_cost(loop_kind loop) noexcept {
  switch (loop) {
  case loop_kind::all:
    return 3;
  case loop_kind::exists:
    return 4;
  case loop_kind::filter:
    return list_cost + 3;
  case loop_kind::to_list:
  case loop_kind::sort_by:
    return list_cost + 2;
  case loop_kind::to_map:
    return 3;
  default:
    return 2;
  }
}

std::uint64_t estimate_cost(const program::body& checked) {
  std::uint64_t cost = 0;
  estimator(checked).visit(*checked.root, cost);
  return cost;
}

} // namespace troupe::policies::cel
