#pragma once
#include "policies/api/cel/type.hpp"
#include <span>

namespace troupe::policies::cel {

/// Finds what the type variables of signatures and of empty lists stand for. Types can double with each step of an
/// expression, so it counts its work and throws a `diagnostic` where that is too much.
class unifier {
public:
  [[nodiscard]] type_ptr fresh_variable();
  /// The types with fresh variables for those of a signature.
  [[nodiscard]] std::vector<type_ptr> instantiate(std::span<const type_ptr> signature);

  /// Whether each actual type fits the wanted one. Variables are bound only if all do.
  bool unify(std::span<const type_ptr> wanted, std::span<const type_ptr> actual);
  bool unify(const type_ptr& wanted, const type_ptr& actual) { return unify({&wanted, 1}, {&actual, 1}); }

  /// With what is known in the place of variables; if `finally`, with dyn for the others.
  [[nodiscard]] type_ptr resolve(const type_ptr& t, bool finally = false);
  /// Of two types that fit each other, the one that says less.
  [[nodiscard]] type_ptr more_general(const type_ptr& a, const type_ptr& b);

private:
  bool fits(const type_ptr& wanted, const type_ptr& actual, int depth);
  bool bind(const type_ptr& variable, const type_ptr& other, int depth);
  bool occurs(const type_ptr& variable, const type_ptr& in, int depth);
  bool says_no_more(const type& a, const type& b, int depth);
  type_ptr substitute(const type_ptr& t, bool finally, int depth, int& parts);
  void step(int depth);

  std::map<type_ptr, type_ptr> bound_;
  std::vector<std::pair<type_ptr, type_ptr>> undo_; ///< variables with what they were bound to before
  std::size_t variables_ = 0, steps_ = 0;
};

[[nodiscard]] bool same_type(const type& a, const type& b) noexcept;
/// Whether anything may be done with it: dyn, or what an error has been told about.
[[nodiscard]] inline bool is_dynamic(const type& t) noexcept { return t.kind == kind::dyn || t.kind == kind::error; }

} // namespace troupe::policies::cel
