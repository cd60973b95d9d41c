#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/checker.hpp"
#include "policies/api/cel/estimate.hpp"
#include "policies/api/cel/parser.hpp"

namespace troupe::policies::cel {

namespace {

/// `cel.bind(name, value, body)` is a loop over one value.
void expand_bind(node_ptr& at) {
  for (auto& child : at->children)
    expand_bind(child);
  auto& parts = at->children;
  if (at->what != node_kind::call || at->name != "bind" || !at->has_receiver || parts.size() != 4 ||
      qualified_name(*parts[0]) != "cel")
    return;
  if (parts[1]->what != node_kind::name)
    throw diagnostic{parts[1]->offset, "cel.bind() variable names must be simple identifiers"};
  auto made = parse("optional.of(0).optMap(x, 0).value()");
  auto& loop = *made->children[0];
  made->offset = loop.offset = loop.children[0]->offset = at->offset;
  loop.loop_variables = {parts[1]->name};
  loop.children[0]->children[1] = std::move(parts[2]);
  loop.children[1] = std::move(parts[3]);
  at = std::move(made);
}

} // namespace

const type& program::result_type() const noexcept { return *body_->root->type; }
std::uint64_t program::max_cost() const noexcept { return body_->max_cost; }

bool program::uses(std::string_view variable_name) const noexcept {
  for (const auto& used : body_->globals)
    if (used.name == variable_name) return true;
  return false;
}

bool program::selects(std::string_view variable_name, std::string_view field_name) const {
  std::vector<const node*> open{body_->root.get()};
  while (!open.empty()) {
    const auto& n = *open.back();
    open.pop_back();
    if ((n.what == node_kind::select || n.what == node_kind::presence) && n.name == field_name &&
        n.children[0]->what == node_kind::global && body_->globals[n.children[0]->slot].name == variable_name)
      return true;
    for (auto& child : n.children)
      open.push_back(child.get());
  }
  return false;
}

error_or<program> compile(std::string_view source, std::span<const variable> variables, const options& how) {
  std::vector<diagnostic> errors;
  auto body = std::make_shared<program::body>();
  try {
    body->root = parse(source);
    if (how.bindings) expand_bind(body->root);
    errors = check(*body, variables, how);
    if (errors.empty()) errors = prepare_literals(*body->root, how);
  } catch (diagnostic& fatal) {
    errors.push_back(std::move(fatal));
  }
  if (!errors.empty()) return tl::unexpected(describe(source, std::move(errors)));
  body->max_cost = estimate_cost(*body);
  return program(std::move(body));
}

error_or<> check_syntax(std::string_view source) {
  try {
    std::ignore = parse(source);
    return {};
  } catch (const diagnostic& fatal) {
    return failure(describe(source, {fatal}));
  }
}

} // namespace troupe::policies::cel
