#include "policies/api/cel/literals.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/time_text.hpp"
#include "policies/api/cel/unifier.hpp"
#include <fmt/format.h>

namespace troupe::policies::cel {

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
