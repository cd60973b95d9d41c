// Kubernetes' library `authorizer`. A check is held as the spec of a SubjectAccessReview, a decision as its status.
#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/functions.hpp"
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

/// Kubernetes' price, at which an expression can afford two.
constexpr std::uint64_t review_cost = 350'000;

api::json::object held_by(const call& c) {
  c.run.work(c[0].size);
  return api::parse_stored(c[0].text()).as_object();
}

value as_result(const call& c, const api::json::object& document) {
  return c.run.opaque(c.chosen.types.back(), api::json::serialize(document));
}

value narrowed(const call& c, api::path where) {
  auto spec = held_by(c);
  api::set_at(spec, where, api::json::string(c[1].text()));
  return as_result(c, spec);
}

bool is_blank(const value& text) { return text::trim(text.text()).empty(); }

value check_of_path(const call& c) {
  return is_blank(c[1]) ? error_value("path must not be empty") : narrowed(c, {"nonResourceAttributes", "path"});
}

/// The function has the name of the attribute.
value check_of_resource(const call& c) {
  if (c.chosen.name == "resource" && is_blank(c[1])) return error_value("resource must not be empty");
  if (c.chosen.name.ends_with("Selector")) return narrowed(c, {"resourceAttributes", c.chosen.name, "rawSelector"});
  return narrowed(c, {"resourceAttributes", c.chosen.name});
}

value as_service_account(const call& c) {
  const auto ns = c[1].text();
  return as_result(
      c, {{"user", fmt::format("system:serviceaccount:{}:{}", ns, c[2].text())},
          {"groups", api::json::array{"system:serviceaccounts", fmt::format("system:serviceaccounts:{}", ns)}}});
}

value decide_access(const call& c) {
  c.run.charge(review_cost);
  if (!c.run.review) return error_value("no authorizer is available");
  auto spec = held_by(c);
  const auto* about = spec.contains("resourceAttributes") ? "resourceAttributes" : "nonResourceAttributes";
  api::set_at(spec, {about, "verb"}, api::json::string(c[1].text()));
  return as_result(c, c.run.review(spec));
}

value decision_allows(const call& c) { return bool_value(api::bool_at(held_by(c), {"allowed"})); }
value decision_reason(const call& c) { return c.run.text(api::string_at(held_by(c), {"reason"})); }
value decision_failed(const call& c) { return bool_value(held_by(c).contains("evaluationError")); }
value decision_error(const call& c) { return c.run.text(api::string_at(held_by(c), {"evaluationError"})); }

} // namespace

type_ptr authorizer_type() { return library_type("Authorizer"); }
type_ptr resource_check_type() { return library_type("ResourceCheck"); }

std::span<const declaration> authorizer_functions() {
  static constexpr declaration all[] = {
      {"Authorizer::path(string) -> PathCheck", check_of_path},
      {"Authorizer::group(string) -> GroupCheck", check_of_resource},
      {"Authorizer::serviceAccount(string, string) -> Authorizer", as_service_account},
      {"GroupCheck::resource(string) -> ResourceCheck", check_of_resource},
      {"ResourceCheck::subresource|namespace|name(string) -> ResourceCheck", check_of_resource},
      {"ResourceCheck::fieldSelector|labelSelector(string) -> ResourceCheck", check_of_resource},
      {"T::check(string) -> Decision for PathCheck ResourceCheck", decide_access},
      {"Decision::allowed() -> bool", decision_allows},
      {"Decision::reason() -> string", decision_reason},
      {"Decision::errored() -> bool", decision_failed},
      {"Decision::error() -> string", decision_error},
  };
  return all;
}

} // namespace troupe::policies::cel
