#pragma once
#include "policies/api/cel/type.hpp"
#include "policies/text/error.hpp"
#include <boost/json/value.hpp>
#include <functional>
#include <span>

/// The Common Expression Language with the libraries of Kubernetes 1.36.
namespace troupe::policies::cel {

/// Kubernetes' limits on costs at run time: of one expression, and of all that one object meets.
inline constexpr std::uint64_t call_cost_limit = 1'000'000;
inline constexpr std::uint64_t request_cost_budget = 10'000'000;

struct variable {
  std::string name; ///< may have dots: `variables.replicas`
  type_ptr type;
};

struct options {
  /// What `Name{field: value}` may construct. Below a name in `open_types` (`Object`, and so `Object.spec`) any type
  /// may be constructed, with any fields.
  std::vector<type_ptr> object_types;
  std::vector<std::string> open_types;
  bool homogeneous_literals = true; ///< `[1, 'a']` is refused
  bool check_literals = true;       ///< `duration('x')` and `s.matches('(')` are refused
  bool check_types = true;          ///< without it, what does not fit is an error at run time
  bool bindings = false;            ///< `cel.bind(name, value, body)` is known
};

/// A checked expression. Immutable: copies share it, and any number of threads may evaluate it at once.
class program {
public:
  struct body;
  explicit program(std::shared_ptr<const body> compiled) : body_(std::move(compiled)) {}

  [[nodiscard]] const type& result_type() const noexcept;
  /// Kubernetes' estimate of the most that one evaluation costs, by the declared sizes; `unbounded` at most.
  [[nodiscard]] std::uint64_t max_cost() const noexcept;
  [[nodiscard]] bool uses(std::string_view variable_name) const noexcept;
  /// Whether `variable.field` is in it, also within `has` or as `variable.?field`.
  [[nodiscard]] bool selects(std::string_view variable_name, std::string_view field_name) const;
  [[nodiscard]] const body& compiled() const noexcept { return *body_; }

private:
  std::shared_ptr<const body> body_;
};

/// The error is in cel-go's words: "ERROR: <input>:1:5: undefined field 'x'\n | self.x\n | ....^".
[[nodiscard]] error_or<program> compile(std::string_view source, std::span<const variable> variables,
                                        const options& how = {});
/// Checks only the syntax. The messages are the same as those of a compilation.
[[nodiscard]] error_or<> check_syntax(std::string_view source);

/// The value of a variable, read through its declared type as far as the expression looks; nothing is copied.
struct binding {
  std::string_view name;
  /// Null is `optional.none()` for a variable of an optional type, and `null` for any other.
  const boost::json::value* value = nullptr;
  /// In its place: evaluated with the same bindings, once, when it is first needed.
  const program* computed = nullptr;
};

/// Answers the `spec` of a SubjectAccessReview with its `status`, for the library `authorizer`.
using access_review = std::function<boost::json::object(const boost::json::object& spec)>;
/// Types of that library. A variable of one is bound to a string: the `spec` so far, as JSON.
[[nodiscard]] type_ptr authorizer_type();
[[nodiscard]] type_ptr resource_check_type();

struct result {
  /// As JSON has it: bytes in base64, timestamps and durations as strings, an optional as its value or null.
  boost::json::value value;
  cel::kind kind = kind::error; ///< of the value before it became JSON
  std::string error;            ///< "no such key: x"; empty if there is a value
  bool over_limit = false;      ///< the error is "operation cancelled: actual cost limit exceeded"
  bool lacks_overload = false;  ///< The arguments of a call match no overload.
  std::uint64_t cost = 0;

  [[nodiscard]] bool ok() const noexcept { return kind != kind::error; }
  [[nodiscard]] bool is_true() const noexcept { return value.is_bool() && value.get_bool(); }
  /// Empty unless the value is a string.
  [[nodiscard]] std::optional<std::string_view> text() const noexcept {
    if (kind != kind::string) return std::nullopt;
    return std::string_view(value.get_string());
  }
};

[[nodiscard]] result evaluate(const program& expression, std::span<const binding> bindings,
                              std::uint64_t cost_limit = call_cost_limit);

/// Evaluations that share their bindings, and what was computed of them. What is bound must outlive it.
class scope {
public:
  explicit scope(std::vector<binding> bindings, access_review review = {});
  ~scope();
  [[nodiscard]] result evaluate(const program& expression, std::uint64_t cost_limit = call_cost_limit);

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace troupe::policies::cel
