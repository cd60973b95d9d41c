#include "policies/api/cel/document_view.hpp"
#include "policies/api/cel/estimate.hpp"
#include "policies/api/cel/functions.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

constexpr std::size_t arguments_max = 4;
/// Kubernetes prices a named format as a pattern; this is the shortest of them.
constexpr std::uint64_t label_pattern_size = 30;

bool accepts(const overload& candidate, std::span<const value> arguments) {
  // An index may be any number at run time.
  const auto checked = candidate.price == pricing::part ? 1 : arguments.size();
  for (std::size_t i = 0; i < checked; ++i) {
    const auto& wanted = *candidate.types[i];
    if (wanted.kind == kind::dyn || wanted.kind == kind::parameter) continue;
    if (wanted.kind == kind::map ? !arguments[i].has_entries() : wanted.kind != arguments[i].kind) return false;
    if (wanted.kind == kind::opaque && &wanted != arguments[i].declared) return false;
  }
  return true;
}

std::uint64_t traversal_cost(context& run, const value& v, int depth = 0) {
  run.descend(depth);
  if (v.is_text()) return v.size / 10;
  if (v.kind != kind::list && !v.has_entries()) return 1;
  std::uint64_t cost = 0;
  for (std::size_t i = 0; i < v.size; ++i) {
    if (v.has_entries()) cost += traversal_cost(run, key_at(v, i), depth + 1);
    cost += traversal_cost(run, v.has_entries() ? content_at(run, v, i) : element_at(run, v, i), depth + 1);
  }
  return cost;
}

std::uint64_t actual_cost(const call& c, const value& made) {
  switch (c.chosen.price) {
  case pricing::unit:
  case pricing::same:
  case pricing::part:
  case pricing::short_text:
  case pricing::join_lists:
    return 1;
  case pricing::traversal:
    return traversal_cost(c.run, c[0]);
  case pricing::affix:
    return scan_cost(size_of(c.run, c[0]));
  case pricing::validate:
    return call_cost(pricing::regex, size_of(c.run, c[1]), label_pattern_size, 0);
  case pricing::join:
    return scan_cost(2 * size_of(c.run, made));
  case pricing::comparison:
    // The longer of two strings need not be counted.
    if (c[0].is_text() && c[1].is_text()) return scan_cost(size_of(c.run, c[c[1].size < c[0].size]));
    [[fallthrough]];
  default:
    return call_cost(c.chosen.price, size_of(c.run, c[0]), c.count() > 1 ? size_of(c.run, c[1]) : 0,
                     made.kind == kind::list ? made.size : 0);
  }
}

/// What a loop has gathered so far.
struct harvest {
  std::vector<value> elements, keys;
  std::vector<entry> entries;
  std::size_t hits = 0;
  std::optional<value> error; ///< counts unless a later round decides
};

/// Of bindings that are expressions, by name.
using computed_values = std::map<std::string_view, value>;

class evaluator {
public:
  /// `height`: of the expressions that wait for this one.
  evaluator(const program::body& compiled, std::span<const binding> bindings, computed_values& computed, context& run,
            int height = 0)
      : compiled_(compiled), bindings_(bindings), computed_(computed), run_(run), locals_(compiled.local_count),
        height_(height + compiled.root->height) {}

  value visit(const node& n) {
    run_.work(1);
    switch (n.what) {
    case node_kind::literal:
      return n.constant;
    case node_kind::global:
      return global(compiled_.globals[n.slot]);
    case node_kind::local:
      run_.charge(1);
      return locals_[n.slot];
    case node_kind::select:
    case node_kind::presence:
      return selection(n);
    case node_kind::call:
      return invocation(n);
    case node_kind::conjunction:
      return logical(n, false);
    case node_kind::disjunction:
      return logical(n, true);
    case node_kind::conditional: {
      const auto condition = truth(*n.children[0]);
      return condition.failed() ? condition : visit(*n.children[condition.boolean ? 1 : 2]);
    }
    case node_kind::list:
      return n.constant.kind == kind::list ? n.constant : new_list(n);
    case node_kind::map:
    case node_kind::object:
      return new_map(n);
    case node_kind::loop:
      return loop(n);
    default:
      return unbound(n.name);
    }
  }

private:
  value unbound(std::string_view name) { return run_.error(fmt::format("no such attribute(s): {}", name)); }

  value global(const variable& wanted) {
    run_.charge(1);
    for (const auto& [name, document, expression] : bindings_) {
      if (name != wanted.name) continue;
      if (expression) return compute(name, expression->compiled());
      if (document) return view(run_, *document, wanted.type.get());
      return wanted.type->kind == kind::optional ? none_value() : value{};
    }
    return unbound(wanted.name);
  }

  value compute(std::string_view name, const program::body& expression) {
    if (const auto known = computed_.find(name); known != computed_.end()) return known->second;
    run_.descend(height_ + expression.root->height);
    auto found = evaluator(expression, bindings_, computed_, run_, height_).visit(*expression.root);
    if (found.failed())
      found = run_.error(fmt::format(R"(composited variable "{}" fails to evaluate: {})",
                                     name.substr(name.rfind('.') + 1), found.text()));
    return computed_[name] = found;
  }

  /// A bool or an error.
  value truth(const node& n) {
    const auto found = visit(n);
    return found.kind == kind::boolean || found.failed() ? found : no_overload();
  }

  /// A term that decides does so whatever errors the others have.
  value logical(const node& n, bool deciding) {
    auto outcome = bool_value(!deciding);
    for (const auto& term : n.children) {
      const auto found = truth(*term);
      if (!found.failed() && found.boolean == deciding) return found;
      if (found.failed() && !outcome.failed()) outcome = found;
    }
    return outcome;
  }

  value selection(const node& n) {
    const auto operand = visit(*n.children[0]);
    if (operand.failed()) return operand;
    const bool test = n.what == node_kind::presence;
    if (!test) run_.charge(1);
    const auto& inner = operand.kind == kind::optional && operand.size != 0 ? *operand.items : operand;
    if (inner.has_entries() || inner.kind == kind::optional) {
      if (!test) return index_into(run_, operand, text_value(n.name), n.optional_select);
      return bool_value(inner.has_entries() && look_up(run_, inner, text_value(n.name)));
    }
    if (test) return bool_value(false);
    if (n.optional_select || operand.kind == kind::optional) return none_value();
    return run_.error("no such key: " + n.name);
  }

  value invocation(const node& n) {
    if (n.overloads.empty()) return no_overload(run_.error("no such overload: " + n.name));
    if (n.overloads[0]->price == pricing::alternative) return alternative(n);
    value values[arguments_max];
    const std::span arguments(values, n.children.size());
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      arguments[i] = visit(*n.children[i]);
      if (arguments[i].failed()) return arguments[i];
    }
    for (const auto* candidate : n.overloads) {
      if (!accepts(*candidate, arguments)) continue;
      const call c{run_, arguments, *candidate, n.regex ? &*n.regex : nullptr};
      const auto made = candidate->body(c);
      // Kubernetes makes a set of a list of literals, and takes a look into it for free.
      if (candidate->price != pricing::membership || n.children[1]->constant.kind != kind::list)
        run_.charge(actual_cost(c, made));
      return made;
    }
    return mismatch(n, arguments);
  }

  value mismatch(const node& n, std::span<const value> arguments) {
    run_.charge(1);
    if (n.name.find_first_of("_@") != n.name.npos) return no_overload();
    std::string types;
    for (const auto& argument : arguments)
      types.append(types.empty() ? "" : ", ").append(type_name(argument));
    return no_overload(run_.error(fmt::format("no such overload: {}({})", n.name, types)));
  }

  value alternative(const node& n) {
    const auto first = visit(*n.children[0]);
    // Published policies rely on cel-go's leniency: a dynamic value that is not optional stands for itself.
    if (first.kind != kind::optional) return first;
    if (first.size == 0) return visit(*n.children[1]);
    return n.name == "or" ? first : *first.items;
  }

  /// Nothing for an optional entry without a value.
  std::optional<value> entry_value(const node& n) {
    const auto found = visit(n);
    if (!n.optional_entry || found.failed()) return found;
    if (found.kind != kind::optional) return error_value("cannot initialize optional entry from non-optional value");
    return found.size == 0 ? std::nullopt : std::optional(*found.items);
  }

  value new_list(const node& n) {
    run_.charge(list_cost);
    std::vector<value> elements;
    for (const auto& child : n.children) {
      const auto element = entry_value(*child);
      if (element && element->failed()) return *element;
      if (element) elements.push_back(*element);
    }
    return run_.list(elements);
  }

  value new_map(const node& n) {
    const bool object = n.what == node_kind::object;
    if (object && n.type->kind != kind::object) return run_.error("unknown type: " + n.name);
    run_.charge(object ? object_cost : map_cost);
    std::vector<entry> entries;
    for (std::size_t i = 0; i < n.children.size(); i += 2) {
      auto key = visit(*n.children[i]);
      if (key.failed()) return key;
      if (const auto* declared = object ? find_field(*n.type, key.text()) : nullptr) key = text_value(declared->name);
      const auto content = entry_value(*n.children[i + 1]);
      if (content && content->failed()) return *content;
      if (content) entries.push_back({key, *content});
    }
    auto made = run_.map(std::move(entries));
    if (object && !made.failed()) made.kind = kind::object, made.declared = n.type.get();
    return made;
  }

  value optional_loop(const node& n, const value& range) {
    if (range.kind != kind::optional) return no_overload();
    run_.charge(round_cost(n.loop));
    if (range.size == 0) return range;
    locals_[n.slot] = *range.items;
    const auto made = visit(*n.children[1]);
    return n.loop == loop_kind::optional_map ? run_.optional(made) : made;
  }

  /// A value ends the loop with it.
  std::optional<value> test_round(const node& n, harvest& so_far) {
    const auto found = truth(*n.children[1]);
    if (n.loop == loop_kind::all || n.loop == loop_kind::exists) {
      run_.charge(round_cost(n.loop));
      if (found.failed() && !so_far.error) so_far.error = found;
      return !found.failed() && found.boolean == (n.loop == loop_kind::exists) ? std::optional(found) : std::nullopt;
    }
    if (found.failed()) return found;
    if (!found.boolean) return std::nullopt;
    run_.charge(round_cost(n.loop));
    ++so_far.hits;
    if (n.loop == loop_kind::filter) so_far.elements.push_back(locals_[n.slot]);
    return std::nullopt;
  }

  std::optional<value> transform_round(const node& n, harvest& so_far) {
    if (n.children.size() == 3) {
      const auto wanted = truth(*n.children[1]);
      if (wanted.failed()) return wanted;
      if (!wanted.boolean) return std::nullopt;
    }
    run_.charge(round_cost(n.loop));
    const auto made = visit(*n.children.back());
    if (made.failed()) return made;
    switch (n.loop) {
    case loop_kind::to_list:
      so_far.elements.push_back(made);
      break;
    case loop_kind::to_map:
      so_far.entries.push_back({locals_[n.slot], made});
      break;
    case loop_kind::sort_by:
      so_far.elements.push_back(locals_[n.slot]), so_far.keys.push_back(made);
      break;
    default:
      if (!made.has_entries()) return no_overload();
      run_.expect_room((so_far.entries.size() + made.size) * sizeof(entry));
      for (std::size_t i = 0; i < made.size; ++i)
        so_far.entries.push_back({key_at(made, i), content_at(run_, made, i)});
    }
    return std::nullopt;
  }

  value loop(const node& n) {
    const auto range = visit(*n.children[0]);
    if (range.failed()) return range;
    if (n.loop == loop_kind::optional_map || n.loop == loop_kind::optional_flat_map) return optional_loop(n, range);
    if (range.kind != kind::list && !range.has_entries())
      return run_.error(fmt::format("got '{}', expected iterable type", type_name(range)));
    run_.charge(n.loop == loop_kind::exists_one ? 2 : 1);
    const bool two = n.loop_variables.size() == 2, list = range.kind == kind::list;
    harvest so_far;
    for (std::size_t i = 0; i < range.size; ++i) {
      locals_[n.slot] = !list ? key_at(range, i) : two ? int_value(std::int64_t(i)) : element_at(run_, range, i);
      if (two) locals_[n.slot + 1] = list ? element_at(run_, range, i) : content_at(run_, range, i);
      if (const auto end = n.loop <= loop_kind::filter ? test_round(n, so_far) : transform_round(n, so_far))
        return *end;
    }
    switch (n.loop) {
    case loop_kind::all:
    case loop_kind::exists:
      return so_far.error.value_or(bool_value(n.loop == loop_kind::all));
    case loop_kind::exists_one:
      return bool_value(so_far.hits == 1);
    case loop_kind::to_map:
    case loop_kind::to_entries:
      return run_.map(std::move(so_far.entries));
    case loop_kind::sort_by:
      run_.charge(call_cost(pricing::sort, range.size, 0, 0));
      return sorted_by(run_, so_far.elements, so_far.keys);
    default:
      return run_.list(so_far.elements);
    }
  }

  const program::body& compiled_;
  std::span<const binding> bindings_;
  computed_values& computed_;
  context& run_;
  std::vector<value> locals_;
  int height_;
};

result evaluate_in(context& run, const program& expression, std::span<const binding> bindings,
                   computed_values& computed, std::uint64_t cost_limit) {
  run.restart(cost_limit);
  result out;
  try {
    const auto found = evaluator(expression.compiled(), bindings, computed, run).visit(*expression.compiled().root);
    if (found.failed())
      out.error = found.text();
    else
      out.value = to_json(run, found);
    out.kind = found.kind;
    out.lacks_overload = found.lacks_overload;
    out.cost = run.cost();
  } catch (const limit_exceeded&) {
    out.error = "operation cancelled: actual cost limit exceeded";
    out.over_limit = true;
    out.cost = std::max(run.cost(), plus(cost_limit, 1));
  }
  return out;
}

} // namespace

result evaluate(const program& expression, std::span<const binding> bindings, std::uint64_t cost_limit) {
  context run(cost_limit);
  computed_values computed;
  return evaluate_in(run, expression, bindings, computed, cost_limit);
}

struct scope::state {
  std::vector<binding> bindings;
  computed_values computed{};
  context run{0};
};

scope::scope(std::vector<binding> bindings, access_review review) : state_(new state{std::move(bindings)}) {
  state_->run.review = std::move(review);
}
scope::~scope() = default;

result scope::evaluate(const program& expression, std::uint64_t cost_limit) {
  return evaluate_in(state_->run, expression, state_->bindings, state_->computed, cost_limit);
}

} // namespace troupe::policies::cel
