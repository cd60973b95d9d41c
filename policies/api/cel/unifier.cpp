#include "policies/api/cel/unifier.hpp"
#include "policies/api/cel/diagnostics.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

constexpr std::size_t unifier_steps_max = 5'000'000;
constexpr int type_parts_max = 500;

bool may_be_null(const type& t) {
  return t.kind == kind::null || t.kind == kind::object || t.kind == kind::opaque || t.kind == kind::optional ||
         t.kind == kind::timestamp || t.kind == kind::duration;
}

bool same_head(const type& a, const type& b) {
  return a.kind == b.kind && a.name == b.name && a.parameters.size() == b.parameters.size();
}

type_ptr renamed(const type_ptr& t, std::map<std::string, type_ptr>& names, unifier& types) {
  if (t->kind == kind::parameter) {
    auto& fresh = names[t->name];
    return fresh ? fresh : fresh = types.fresh_variable();
  }
  if (t->parameters.empty()) return t;
  auto copy = std::make_shared<type>(*t);
  for (auto& parameter : copy->parameters)
    parameter = renamed(parameter, names, types);
  return copy;
}

} // namespace

bool same_type(const type& a, const type& b) noexcept {
  return same_head(a, b) && std::equal(a.parameters.begin(), a.parameters.end(), b.parameters.begin(),
                                       [](const type_ptr& x, const type_ptr& y) { return same_type(*x, *y); });
}

void unifier::step(int depth) {
  if (++steps_ > unifier_steps_max || depth > type_parts_max)
    throw diagnostic{nowhere, "the types of the expression are too complex"};
}

type_ptr unifier::fresh_variable() {
  return make_type({.kind = kind::parameter, .name = "_var" + std::to_string(variables_++)});
}

std::vector<type_ptr> unifier::instantiate(std::span<const type_ptr> signature) {
  std::map<std::string, type_ptr> names;
  std::vector<type_ptr> out;
  for (const auto& t : signature)
    out.push_back(renamed(t, names, *this));
  return out;
}

bool unifier::unify(std::span<const type_ptr> wanted, std::span<const type_ptr> actual) {
  undo_.clear();
  for (std::size_t i = 0; i < actual.size(); ++i) {
    if (fits(wanted[i], actual[i], 0)) continue;
    for (auto change = undo_.rbegin(); change != undo_.rend(); ++change) {
      if (change->second)
        bound_[change->first] = change->second;
      else
        bound_.erase(change->first);
    }
    return false;
  }
  return true;
}

bool unifier::fits(const type_ptr& wanted, const type_ptr& actual, int depth) {
  step(depth);
  if (wanted == actual) return true;
  if (actual->kind == kind::parameter) {
    if (bind(actual, wanted, depth + 1)) return true;
    if (bound_.contains(actual)) return false;
  }
  if (wanted->kind == kind::parameter) return bind(wanted, actual, depth + 1);
  if (is_dynamic(*wanted) || is_dynamic(*actual)) return true;
  if (wanted->kind == kind::null || actual->kind == kind::null) return may_be_null(*wanted) && may_be_null(*actual);
  if (wanted->kind == kind::type) return actual->kind == kind::type;
  if (!same_head(*wanted, *actual)) return false;
  for (std::size_t i = 0; i < wanted->parameters.size(); ++i)
    if (!fits(wanted->parameters[i], actual->parameters[i], depth + 1)) return false;
  return true;
}

bool unifier::bind(const type_ptr& variable, const type_ptr& other, int depth) {
  const auto found = bound_.find(variable);
  const auto before = found == bound_.end() ? nullptr : found->second;
  if (before && !fits(other, before, depth)) return false;
  const auto after = before ? more_general(other, before) : other;
  if (occurs(variable, after, depth)) return before != nullptr;
  undo_.emplace_back(variable, before);
  bound_[variable] = after;
  return true;
}

bool unifier::occurs(const type_ptr& variable, const type_ptr& in, int depth) {
  step(depth);
  if (variable == in) return true;
  if (in->kind == kind::parameter) {
    const auto found = bound_.find(in);
    return found != bound_.end() && occurs(variable, found->second, depth + 1);
  }
  return std::any_of(in->parameters.begin(), in->parameters.end(),
                     [&](const type_ptr& part) { return occurs(variable, part, depth + 1); });
}

bool unifier::says_no_more(const type& a, const type& b, int depth) {
  step(depth);
  if (a.kind == kind::dyn || a.kind == kind::parameter) return true;
  if (b.kind == kind::null) return true;
  if (!same_head(a, b)) return false;
  for (std::size_t i = 0; i < a.parameters.size(); ++i)
    if (!says_no_more(*a.parameters[i], *b.parameters[i], depth + 1)) return false;
  return true;
}

type_ptr unifier::more_general(const type_ptr& a, const type_ptr& b) { return says_no_more(*a, *b, 0) ? a : b; }

type_ptr unifier::resolve(const type_ptr& t, bool finally) {
  int parts = 0;
  return substitute(t, finally, 0, parts);
}

type_ptr unifier::substitute(const type_ptr& t, bool finally, int depth, int& parts) {
  step(t->kind == kind::parameter ? depth : std::max(depth, ++parts));
  if (t->kind == kind::parameter) {
    const auto found = bound_.find(t);
    return found != bound_.end() ? substitute(found->second, finally, depth + 1, parts) : finally ? dyn_type() : t;
  }
  std::shared_ptr<type> changed;
  for (std::size_t i = 0; i < t->parameters.size(); ++i) {
    auto part = substitute(t->parameters[i], finally, depth + 1, parts);
    if (part == t->parameters[i]) continue;
    if (!changed) changed = std::make_shared<type>(*t);
    changed->parameters[i] = std::move(part);
  }
  if (changed) return changed;
  return t;
}

} // namespace troupe::policies::cel
