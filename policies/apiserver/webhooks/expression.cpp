#include "policies/apiserver/webhooks/expression.hpp"
#include <fmt/format.h>

namespace troupe::policies::webhooks {

namespace {

namespace json = api::json;

/// What mutations construct.
cel::options with_patch_types() {
  const auto text = cel::string_type();
  return {.object_types = {cel::object_type(
              "JSONPatch", {{"op", text}, {"path", text}, {"from", text}, {"value", cel::dyn_type()}})},
          .open_types = {"Object"}};
}

/// Empty if the type will do.
std::string_view lacking(const cel::type& found, outcome wanted) {
  // What is read from a document has no type before it is there.
  if (found.kind == cel::kind::dyn) return {};
  switch (wanted) {
  case outcome::anything:
    return {};
  case outcome::truth:
    return found.kind == cel::kind::boolean ? "" : "bool";
  case outcome::text:
    return found.kind == cel::kind::string ? "" : "string";
  case outcome::text_or_null:
    return found.kind == cel::kind::string || found.kind == cel::kind::null ? "" : "one of [string null_type]";
  case outcome::object:
    return found.name == "Object" ? "" : "Object";
  case outcome::json_patch:
    return found.kind == cel::kind::list &&
                   (found.parameters[0]->name == "JSONPatch" || found.parameters[0]->kind == cel::kind::dyn)
               ? ""
               : "list(JSONPatch)";
  }
  return {};
}

json::object review_of_sender(const json::value& request) {
  json::object spec{{"user", api::string_at(request, {"userInfo", "username"})}};
  for (auto* member : {"uid", "groups", "extra"})
    if (auto* found = api::find(request, {"userInfo", member})) spec[member] = *found;
  return spec;
}

json::object review_of_resource(const json::value& request) {
  auto spec = review_of_sender(request);
  spec["resourceAttributes"] = json::object{{"group", api::string_at(request, {"requestResource", "group"})},
                                            {"resource", api::string_at(request, {"requestResource", "resource"})},
                                            {"subresource", api::string_at(request, {"subResource"})},
                                            {"namespace", api::string_at(request, {"namespace"})},
                                            {"name", api::string_at(request, {"name"})}};
  return spec;
}

std::vector<cel::binding> and_those_of(const json::value& request, const json::value& sender,
                                       const json::value& resource, std::vector<cel::binding> more) {
  more.insert(more.begin(), {{"object", api::find(request, {"object"})},
                             {"oldObject", api::find(request, {"oldObject"})},
                             {"request", &request},
                             {"authorizer", &sender},
                             {"authorizer.requestResource", &resource}});
  return more;
}

} // namespace

const std::vector<cel::variable>& request_variables() {
  static const std::vector<cel::variable> all{{"object", cel::dyn_type()},
                                              {"oldObject", cel::dyn_type()},
                                              {"request", cel::dyn_type()},
                                              {"authorizer", cel::authorizer_type()},
                                              {"authorizer.requestResource", cel::resource_check_type()}};
  return all;
}

expression compile_expression(std::string_view source, std::span<const cel::variable> variables, outcome wanted) {
  const bool constructs = wanted == outcome::object || wanted == outcome::json_patch || wanted == outcome::anything;
  expression out{std::string(source),
                 cel::compile(source, variables, constructs ? with_patch_types() : cel::options{})};
  if (!out.program)
    out.program = failure("compilation failed", out.program.error());
  else if (auto name = lacking(out.program->result_type(), wanted); !name.empty())
    out.program =
        failure(fmt::format("must evaluate to {} but got {}", name, cel::to_text(out.program->result_type())));
  return out;
}

request_scope::request_scope(const json::value& request, const cel::access_review& review,
                             std::vector<cel::binding> more)
    : sender_(json::serialize(review_of_sender(request))), own_resource_(json::serialize(review_of_resource(request))),
      scope_(and_those_of(request, sender_, own_resource_, std::move(more)), review) {}

cel::result request_scope::evaluate(const expression& one) {
  const auto limit = std::min(budget_, cel::call_cost_limit);
  auto out = one.program ? scope_.evaluate(*one.program, limit) : cel::result{.error = one.program.error().message()};
  budget_ -= std::min(budget_, out.cost);
  if (out.over_limit && limit < cel::call_cost_limit)
    out.error = "validation failed due to running out of cost budget, no further validation rules will be run";
  else if (!out.ok())
    out.error = fmt::format("expression '{}' resulted in error: {}", one.source, out.error);
  return out;
}

match_conditions::match_conditions(const api::json::array* declared, std::span<const cel::variable> variables) {
  if (!declared) return;
  for (auto& condition : *declared)
    all_.push_back(compile_expression(api::string_at(condition, {"expression"}), variables, outcome::truth));
}

error_or<bool> match_conditions::hold_for(const api::json::value& request, const cel::access_review& review) const {
  if (all_.empty()) return true;
  request_scope scope(request, review);
  return hold_in(scope);
}

error_or<bool> match_conditions::hold_in(request_scope& scope) const {
  std::string failure;
  for (auto& condition : all_) {
    const auto result = scope.evaluate(condition);
    if (result.ok() && !result.is_true()) return false;
    if (!result.ok() && failure.empty()) failure = result.error;
  }
  if (!failure.empty()) return tl::unexpected(std::move(failure));
  return true;
}

} // namespace troupe::policies::webhooks
