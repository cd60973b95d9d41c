#include "policies/api/cel/checker.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/parser.hpp"
#include "policies/api/cel/time_text.hpp"
#include "policies/api/cel/unifier.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

type_ptr error_type() { return make_type({.kind = kind::error}); }

/// The type that an expression means by this name; null if none.
type_ptr type_named(std::string_view name) {
  static const std::map<std::string_view, type_ptr> types = {{"bool", bool_type()},
                                                             {"int", int_type()},
                                                             {"uint", uint_type()},
                                                             {"double", double_type()},
                                                             {"string", string_type()},
                                                             {"bytes", bytes_type()},
                                                             {"null_type", null_type()},
                                                             {"list", list_of(dyn_type())},
                                                             {"map", map_of(dyn_type(), dyn_type())},
                                                             {"type", make_type({.kind = kind::type})},
                                                             {"optional_type", optional_of(dyn_type())},
                                                             {"google.protobuf.Timestamp", timestamp_type()},
                                                             {"google.protobuf.Duration", duration_type()},
                                                             {"net.IP", library_type("IP")},
                                                             {"net.CIDR", library_type("CIDR")}};
  const auto found = types.find(name);
  return found == types.end() ? nullptr : found->second;
}

std::string_view unrooted(std::string_view name) { return name.substr(name.starts_with('.')); }

class checker {
public:
  checker(program::body& out, std::span<const variable> variables, const options& how)
      : out_(out), variables_(variables), how_(how) {}

  std::vector<diagnostic> run() {
    visit(*out_.root);
    if (errors_.empty()) settle(*out_.root);
    return std::move(errors_);
  }

private:
  type_ptr report(const node& at, std::string message) {
    if (how_.check_types && errors_.size() < diagnostics_max) errors_.push_back({at.offset, std::move(message)});
    return error_type();
  }
  type_ptr undeclared(const node& at) {
    return report(at, fmt::format("undeclared reference to '{}' (in container '')", at.name));
  }
  std::string shown(const type_ptr& t) { return to_text(*types_.resolve(t, true)); }

  void require(const node& at, const type_ptr& wanted) {
    if (!types_.unify(wanted, at.type))
      report(at, fmt::format("expected type '{}' but found '{}'", shown(wanted), shown(at.type)));
  }

  void settle(node& n) {
    n.type = n.type ? types_.resolve(n.type, true) : dyn_type();
    for (auto& child : n.children)
      settle(*child);
  }

  type_ptr visit(node& n) {
    const auto found = infer(n);
    // Without checks an object still has to know what it is.
    return n.type = how_.check_types || n.what == node_kind::object ? types_.resolve(found) : dyn_type();
  }

  type_ptr infer(node& n) {
    switch (n.what) {
    case node_kind::name:
    case node_kind::select:
      if (auto found = resolve_name(n)) return found;
      return n.what == node_kind::name ? undeclared(n) : selection(n);
    case node_kind::presence:
      selection(n);
      return bool_type();
    case node_kind::call:
    case node_kind::conditional:
      return invocation(n);
    case node_kind::conjunction:
    case node_kind::disjunction:
      for (auto& term : n.children)
        visit(*term), require(*term, bool_type());
      return bool_type();
    case node_kind::list:
      return list_of(joined(n, 0, 1));
    case node_kind::map: {
      auto key = joined(n, 0, 2);
      return map_of(std::move(key), joined(n, 1, 2));
    }
    case node_kind::object:
      return construction(n);
    case node_kind::loop:
      return loop(n);
    default:
      return plain_type(n.constant.kind <= kind::bytes ? n.constant.kind : kind::null);
    }
  }

  /// The innermost variable of a loop with that name.
  std::optional<std::size_t> local_slot(std::string_view name) const {
    for (auto slot = locals_.size(); slot-- > 0;)
      if (locals_[slot].name == name) return slot;
    return std::nullopt;
  }

  /// Null unless the whole of `a.b.c` names a variable or a type.
  type_ptr resolve_name(node& n) {
    const auto written = qualified_name(n);
    if (written.empty()) return nullptr;
    if (const auto slot = local_slot(std::string_view(written).substr(0, written.find('.')))) {
      if (n.what != node_kind::name) return nullptr;
      n.what = node_kind::local;
      return locals_[n.slot = *slot].type;
    }
    const auto name = unrooted(written);
    const auto is_named = [&](const variable& v) { return v.name == name; };
    if (const auto found = std::find_if(variables_.begin(), variables_.end(), is_named); found != variables_.end()) {
      n.what = node_kind::global;
      n.children.clear();
      n.slot = std::size_t(std::find_if(out_.globals.begin(), out_.globals.end(), is_named) - out_.globals.begin());
      if (n.slot == out_.globals.size()) out_.globals.push_back(*found);
      return found->type;
    }
    const auto named = type_named(name);
    if (!named) return nullptr;
    n.what = node_kind::literal;
    n.children.clear();
    n.name = name;
    n.constant = text_value(n.name, kind::type);
    return make_type({.kind = kind::type, .parameters = {named}});
  }

  /// In `has(variables.a)` and `variables.?a`, where `variables.a` is one name, the operand becomes a map with that
  /// key.
  void spread_dotted_variable(node& n) {
    const auto space = qualified_name(*n.children[0]), whole = fmt::format("{}.{}", unrooted(space), n.name);
    if (space.empty() || local_slot(std::string_view(space).substr(0, space.find('.'))) ||
        std::ranges::find(variables_, whole, &variable::name) == variables_.end())
      return;
    auto entries = parse(fmt::format("{{'{}': 0}}", n.name));
    entries->children[1] = std::make_unique<node>(node{.what = node_kind::name, .offset = n.offset, .name = whole});
    n.children[0] = std::move(entries);
  }

  type_ptr selection(node& n) {
    if (n.what == node_kind::presence || n.optional_select) spread_dotted_variable(n);
    auto operand = visit(*n.children[0]);
    const bool optional = operand->kind == kind::optional;
    if (optional) operand = operand->parameters[0];
    auto found = dyn_type();
    if (operand->kind == kind::map) {
      found = operand->parameters[1];
    } else if (operand->kind == kind::object) {
      if (const auto* declared = find_field(*operand, n.name))
        found = declared->type;
      else if (!operand->open)
        found = report(n, fmt::format("undefined field '{}'", n.name));
    } else if (operand->kind == kind::parameter) {
      types_.unify(dyn_type(), operand);
    } else if (!is_dynamic(*operand)) {
      report(n, fmt::format("type '{}' does not support field selection", shown(operand)));
    }
    return optional || n.optional_select ? optional_of(found) : found;
  }

  type_ptr invocation(node& n) {
    if (n.has_receiver) {
      const auto space = qualified_name(*n.children[0]);
      auto whole = fmt::format("{}.{}", unrooted(space), n.name);
      if (!space.empty() && !overloads_of(whole).empty()) {
        n.name = std::move(whole);
        n.has_receiver = false;
        n.children.erase(n.children.begin());
      }
    }
    std::vector<type_ptr> arguments;
    for (auto& child : n.children)
      arguments.push_back(visit(*child));
    const auto candidates = overloads_of(n.name);
    // Like `cel.bind`, `includes` exists only in device selectors.
    if (candidates.empty() || (n.name == "includes" && !how_.bindings)) return undeclared(n);
    type_ptr found;
    for (const auto& candidate : candidates) {
      if (candidate.has_receiver != n.has_receiver || candidate.types.size() != arguments.size() + 1) continue;
      const auto signature = types_.instantiate(candidate.types);
      if (!types_.unify(signature, arguments)) continue;
      n.overloads.push_back(&candidate);
      const auto returned = types_.resolve(signature.back());
      found = !found || same_type(*found, *returned) ? returned : dyn_type();
    }
    return found ? found : no_match(n, n.name, arguments, n.has_receiver);
  }

  type_ptr no_match(const node& at, std::string_view function, std::span<const type_ptr> arguments, bool has_receiver) {
    std::string text = has_receiver ? shown(arguments[0]) + ".(" : "(";
    for (std::size_t i = has_receiver; i < arguments.size() && text.size() < 4096; ++i)
      text += (i > has_receiver ? ", " : "") + shown(arguments[i]);
    return report(at, fmt::format("found no matching overload for '{}' applied to '{})'", function, text));
  }

  /// What an optional holds.
  type_ptr held(const node& n) {
    if (n.type->kind == kind::optional) return n.type->parameters[0];
    require(n, optional_of(dyn_type()));
    return dyn_type();
  }

  type_ptr entry_type(node& n) {
    visit(n);
    return n.optional_entry ? held(n) : n.type;
  }

  /// The type that the elements, keys or values of a literal have in common.
  type_ptr joined(node& n, std::size_t first, std::size_t stride) {
    type_ptr common;
    for (auto i = first; i < n.children.size(); i += stride) {
      const auto next = entry_type(*n.children[i]);
      common = !common ? next : types_.unify(common, next) ? types_.more_general(common, next) : dyn_type();
    }
    return common ? common : types_.fresh_variable();
  }

  type_ptr constructible(std::string_view name) const {
    for (const auto& known : how_.object_types)
      if (known->name == name) return known;
    for (const auto& root : how_.open_types)
      if (name == root || name.starts_with(root + "."))
        return make_type({.kind = kind::object, .name = std::string(name), .open = true});
    return nullptr;
  }

  type_ptr construction(node& n) {
    auto object = constructible(unrooted(n.name));
    if (!object) return undeclared(n);
    for (std::size_t i = 0; i < n.children.size(); i += 2) {
      const auto& key = *n.children[i];
      const auto given = entry_type(*n.children[i + 1]);
      const auto* declared = find_field(*object, key.name);
      if (!declared && !object->open) report(key, fmt::format("undefined field '{}'", key.name));
      if (declared && !types_.unify(declared->type, given))
        report(key, fmt::format("expected type of field '{}' is '{}' but provided type is '{}'", key.name,
                                shown(declared->type), shown(given)));
    }
    return object;
  }

  /// The types of the variables of a loop.
  std::vector<type_ptr> range_of(node& n) {
    auto& range = *n.children[0];
    const auto over = visit(range);
    if (n.loop == loop_kind::optional_map || n.loop == loop_kind::optional_flat_map) return {held(range)};
    if (over->kind == kind::map) return over->parameters;
    if (over->kind == kind::list && n.loop_variables.size() == 1) return over->parameters;
    if (over->kind == kind::list) return {int_type(), over->parameters[0]};
    if (is_dynamic(*over) || over->kind == kind::parameter) {
      types_.unify(dyn_type(), over);
      return {dyn_type(), dyn_type()};
    }
    const auto failed = report(range, fmt::format("expression of type '{}' cannot be range of a comprehension "
                                                  "(must be list, map, or dynamic)",
                                                  shown(over)));
    return {failed, failed};
  }

  type_ptr loop(node& n) {
    const auto bound = range_of(n);
    n.slot = locals_.size();
    for (std::size_t i = 0; i < n.loop_variables.size(); ++i)
      locals_.push_back({n.loop_variables[i], bound[i]});
    out_.local_count = std::max(out_.local_count, locals_.size());
    if (n.children.size() == 3) visit(*n.children[1]), require(*n.children[1], bool_type());
    auto& body = *n.children.back();
    visit(body);
    locals_.resize(n.slot);
    switch (n.loop) {
    case loop_kind::filter:
      require(body, bool_type());
      return list_of(bound[0]);
    case loop_kind::to_list:
      return list_of(body.type);
    case loop_kind::to_map:
      return map_of(bound[0], body.type);
    case loop_kind::to_entries: {
      const auto entries = map_of(types_.fresh_variable(), types_.fresh_variable());
      require(body, entries);
      return entries;
    }
    case loop_kind::sort_by:
      if (!is_dynamic(*body.type) && body.type->kind != kind::parameter &&
          (body.type->kind < kind::boolean || body.type->kind > kind::duration))
        return no_match(n, "@sortByAssociatedKeys", std::vector{n.children[0]->type, list_of(body.type)}, true);
      return list_of(bound[0]);
    case loop_kind::optional_map:
      return optional_of(body.type);
    case loop_kind::optional_flat_map:
      return optional_of(held(body));
    default:
      require(body, bool_type());
      return bool_type();
    }
  }

  program::body& out_;
  std::span<const variable> variables_;
  const options& how_;
  unifier types_;
  std::vector<variable> locals_;
  std::vector<diagnostic> errors_;
};

} // namespace

std::vector<diagnostic> check(program::body& parsed, std::span<const variable> variables, const options& how) {
  return checker(parsed, variables, how).run();
}

namespace {

bool is_string_literal(const node& n) { return n.what == node_kind::literal && n.constant.kind == kind::string; }

struct literal_pass {
  const options& how;
  std::vector<diagnostic> errors;
  /// A few characters can make a large pattern: what is beyond this is compiled when it is used, and paid for then.
  std::int64_t instructions_left = 200'000;

  void report(const node& at, std::string message) {
    if (errors.size() < diagnostics_max) errors.push_back({at.offset, std::move(message)});
  }

  void require_same(const node& n, std::size_t first, std::size_t stride) {
    const type* wanted = nullptr;
    for (auto i = first; i < n.children.size(); i += stride) {
      const auto& child = *n.children[i];
      const auto& found =
          child.optional_entry && child.type->kind == kind::optional ? *child.type->parameters[0] : *child.type;
      if (!wanted) wanted = &found;
      if (same_type(*wanted, found)) continue;
      return report(child, fmt::format("expected type '{}' but found '{}'", to_text(*wanted), to_text(found)));
    }
  }

  void prepare_pattern(node& n) {
    if (!is_string_literal(*n.children[1]) || instructions_left <= 0) return;
    auto compiled = pattern::compile(n.children[1]->name);
    instructions_left -= compiled ? std::int64_t(compiled->size() + compiled->source().size()) : 50'000;
    if (compiled)
      n.regex = std::move(*compiled);
    else if (how.check_literals)
      report(*n.children[1], n.name == "matches" ? "invalid matches argument" : compiled.error().message());
  }

  void prepare_call(node& n) {
    if (!n.overloads.empty() && n.overloads[0]->price == pricing::regex) return prepare_pattern(n);
    if (!how.check_literals || n.children.size() != 1 || !is_string_literal(*n.children[0])) return;
    const auto& text = n.children[0]->name;
    if ((n.name == "duration" && !parse_duration(text)) || (n.name == "timestamp" && !parse_timestamp(text)))
      report(*n.children[0], fmt::format("invalid {} argument", n.name));
  }

  static void fold_list(node& n) {
    for (const auto& child : n.children)
      if (child->optional_entry || (child->what != node_kind::literal && child->constant.kind != kind::list)) return;
    for (const auto& child : n.children)
      n.constant_list.push_back(child->constant);
    n.constant = {.kind = kind::list, .items = n.constant_list.data(), .size = n.constant_list.size()};
  }

  void visit(node& n, bool homogeneous) {
    // The arguments of a format are of any types.
    if (n.what == node_kind::call && n.name == "format") homogeneous = false;
    for (auto& child : n.children)
      visit(*child, homogeneous);
    if (n.what == node_kind::call) prepare_call(n);
    if (n.what == node_kind::list) fold_list(n);
    if (homogeneous && n.what == node_kind::list) require_same(n, 0, 1);
    if (homogeneous && n.what == node_kind::map) require_same(n, 0, 2), require_same(n, 1, 2);
  }
};

} // namespace

std::vector<diagnostic> prepare_literals(node& root, const options& how) {
  literal_pass pass{how};
  pass.visit(root, how.homogeneous_literals && how.check_types);
  return std::move(pass.errors);
}

} // namespace troupe::policies::cel
