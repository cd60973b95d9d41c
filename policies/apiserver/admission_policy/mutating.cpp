#include "policies/api/patch/json_patch.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/apiserver/managed_fields/check.hpp"
#include "policies/apiserver/managed_fields/merge.hpp"
#include "policies/apiserver/webhooks/admission_request.hpp"
#include "policies/apiserver/webhooks/patch_failure.hpp"
#include "policies/text/error.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

namespace {

using managed_fields::shape;

/// Parts that would be replaced as a whole, so that what others have put there would be lost.
void find_atomic_parts(const json::value& part, const shape& declared, const std::string& at,
                       std::vector<std::string>& found) {
  const auto form = declared.seen_in(part);
  if (part.is_structured() && form.atomic) found.push_back(at);
  if (form.is_leaf()) return;
  if (auto* members = part.if_object())
    for (auto& member : *members)
      find_atomic_parts(member.value(), form.member(member.key()), at + "." + std::string(member.key()), found);
  if (auto* items = part.if_array())
    for (std::size_t i = 0; i < items->size(); ++i)
      find_atomic_parts((*items)[i], form.item(), fmt::format("{}[{}]", at, i), found);
}

error_or<json::value> with_configuration(const json::value& object, const json::value& configuration,
                                         const shape& type) {
  if (!configuration.is_object()) return troupe::failure("unsupported return type from ApplyConfiguration expression");
  if (auto wrong = managed_fields::complaints_about(configuration, type); !wrong.empty())
    return tl::unexpected("error applying patch: failed to convert patch object to typed object: " + wrong);
  std::vector<std::string> atomic;
  find_atomic_parts(configuration, type, "", atomic);
  if (atomic.empty()) return managed_fields::merged(object, configuration, type);
  return tl::unexpected(
      fmt::format("error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: {}",
                  fmt::join(atomic, ", ")));
}

/// A test that fails leaves the object alone.
error_or<json::value> with_operations(const json::value& object, const json::value& operations) {
  auto whole = patch::apply_json_patch(object, operations);
  if (whole) return std::move(*whole);
  const auto why = webhooks::why_not(object, operations, whole.error());
  return why.of_test ? error_or<json::value>(object) : tl::unexpected("JSON Patch: " + why.text);
}

/// Changes the object in `request` by one run of the policy; the first error, if any.
std::string run_mutations(const evaluation& asked, json::value& request, const json::value& parameter) {
  auto& rules = *asked.bound.rules;
  const auto home = webhooks::as_sent(asked.home);
  {
    auto scope = scope_of(asked, request, home, parameter);
    const auto wanted = rules.conditions.hold_in(scope);
    if (!wanted || !*wanted) return wanted ? "" : wanted.error().message();
  }
  auto& declared = webhooks::type_of_object(asked.of, asked.version);
  const auto type = shape::of(declared);
  auto& object = request.at("object");
  std::string failure;
  for (std::size_t i = 0; i < rules.compiled.mutations.size(); ++i) {
    // Each sees what those before it have done, also through variables.
    const auto result = scope_of(asked, request, home, parameter).evaluate(rules.compiled.mutations[i]);
    const bool patch = api::string_at(rules.spec.at("mutations").at(i), {"patchType"}) == "JSONPatch";
    auto next = !result.ok() ? error_or<json::value>(tl::unexpect, result.error)
                : patch      ? with_operations(object, result.value)
                             : with_configuration(object, result.value, type);
    // A field with a slip in its name would be dropped without a word.
    if (next && patch && !declared.custom)
      if (auto read = schema::conform(*next, declared); read && !read->strict_errors.empty())
        next = troupe::failure("strict decoding error: " + read->strict_errors.front());
    if (next)
      object = std::move(*next);
    else if (failure.empty())
      failure = next.error().message();
  }
  return failure;
}

webhooks::verdict refusal_of(const evaluation& asked, std::string_view why, std::string_view reason) {
  auto out = api::forbidden(asked.of.type->resource, asked.of.name, "");
  out.reason = reason;
  out.message = fmt::format("policy '{}' with binding '{}' denied request: {}", asked.bound.rules->object->name(),
                            asked.bound.binding->name(), why);
  out.details.causes.push_back({"", out.message, ""});
  return {std::move(out)};
}

} // namespace

webhooks::verdict mutate(const evaluation& asked) {
  const bool lenient = asked.bound.rules->fails_open();
  if (!asked.object || (!asked.parameters && lenient)) return {};
  if (!asked.parameters)
    return refusal_of(asked, "failed to configure binding: " + asked.parameters.error().message(), "Forbidden");
  auto request = webhooks::admission_request(asked.of, asked.version, asked.object, asked.old, "");
  const auto before = request.at("object");
  for (auto& each : *asked.parameters)
    if (auto failure = run_mutations(asked, request, webhooks::as_sent(each.get())); !failure.empty() && !lenient)
      return refusal_of(asked, failure, "Invalid");
  auto changed = webhooks::read_back(before, request.at("object"), webhooks::type_of_object(asked.of, asked.version));
  if (changed) return {.changed = std::move(*changed)};
  return lenient ? webhooks::verdict{} : refusal_of(asked, changed.error().message(), "Invalid");
}

} // namespace troupe::policies::admission_policy
