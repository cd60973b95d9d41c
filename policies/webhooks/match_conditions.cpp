#include "policies/webhooks/match_conditions.hpp"
#include <fmt/format.h>

namespace troupe::policies::webhooks {

tl::expected<cel::program, std::string> compile_condition(std::string_view expression) {
  const cel::variable variables[] = {
      {"object", cel::dyn_type()}, {"oldObject", cel::dyn_type()}, {"request", cel::dyn_type()}};
  auto out = cel::compile(expression, variables);
  if (!out) return tl::unexpected("compilation failed: " + out.error());
  // What is read from a document has no type before it is there.
  if (auto kind = out->result_type().kind; kind == cel::kind::boolean || kind == cel::kind::dyn) return out;
  return tl::unexpected(fmt::format("must evaluate to bool but got {}", cel::to_text(out->result_type())));
}

match_conditions::match_conditions(const api::json::array* declared) {
  if (!declared) return;
  for (auto& condition : *declared) {
    const auto expression = api::string_at(condition, {"expression"});
    all_.emplace_back(expression, compile_condition(expression));
  }
}

tl::expected<bool, std::string> match_conditions::hold_for(const api::json::value& request) const {
  const cel::binding bindings[] = {{"object", api::find(request, {"object"})},
                                   {"oldObject", api::find(request, {"oldObject"})},
                                   {"request", &request}};
  std::string failure;
  for (auto& [source, program] : all_) {
    const auto result = program ? cel::evaluate(*program, bindings) : cel::result{.error = program.error()};
    if (result.ok() && !result.is_true()) return false;
    if (!result.ok() && failure.empty())
      failure = fmt::format("expression '{}' resulted in error: {}", source, result.error);
  }
  if (!failure.empty()) return tl::unexpected(std::move(failure));
  return true;
}

} // namespace troupe::policies::webhooks
