#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/api/patch/json_patch.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/managed_fields/merge.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

namespace {

/// The scope of one run of a policy. Views the request, the policy and the two documents.
webhooks::request_scope scope_of(const evaluation& asked, const json::value& request, const json::value& home,
                                 const json::value& parameter) {
  std::vector<cel::binding> more{{"namespaceObject", &home}, {"params", &parameter}};
  for (auto& [name, variable] : asked.bound.rules->compiled.variables)
    if (variable.program) more.push_back({name, nullptr, &*variable.program});
  return {request, asked.review, std::move(more)};
}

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
error_or<> run_mutations(const evaluation& asked, json::value& request, const json::value& parameter) {
  auto& rules = *asked.bound.rules;
  const auto home = webhooks::as_sent(asked.home);
  {
    auto scope = scope_of(asked, request, home, parameter);
    const auto wanted = rules.conditions.hold_in(scope);
    if (!wanted || !*wanted) return wanted ? error_or<>() : failure(wanted.error());
  }
  auto& declared = webhooks::type_of_object(asked.of, asked.version);
  const auto type = shape::of(declared);
  auto& object = request.at("object");
  error_or<> outcome;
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
    else if (outcome)
      outcome = failure(next.error());
  }
  return outcome;
}

webhooks::verdict refusal_of(const evaluation& asked, std::string_view why, std::string_view reason) {
  auto out = api::forbidden(asked.of.type->resource, asked.of.name, "");
  out.reason = reason;
  out.message = fmt::format("policy '{}' with binding '{}' denied request: {}", asked.bound.rules->object->name(),
                            asked.bound.binding->name(), why);
  out.details.causes.push_back({"", out.message, ""});
  return {std::move(out)};
}

webhooks::verdict mutate(const evaluation& asked) {
  const bool lenient = asked.bound.rules->fails_open();
  if (!asked.object || (!asked.parameters && lenient)) return {};
  if (!asked.parameters)
    return refusal_of(asked, "failed to configure binding: " + asked.parameters.error().message(), "Forbidden");
  auto request = webhooks::admission_request(asked.of, asked.version, asked.object, asked.old, "");
  const auto before = request.at("object");
  for (auto& each : *asked.parameters)
    if (auto mutated = run_mutations(asked, request, webhooks::as_sent(each.get())); !mutated && !lenient)
      return refusal_of(asked, mutated.error().message(), "Invalid");
  auto changed = webhooks::read_back(before, request.at("object"), webhooks::type_of_object(asked.of, asked.version));
  if (changed) return {.changed = std::move(*changed)};
  return lenient ? webhooks::verdict{} : refusal_of(asked, changed.error().message(), "Invalid");
}

constexpr std::size_t message_bytes_max = std::size_t{5} * 1024, annotation_bytes_max = std::size_t{10} * 1024;

/// Gathers what the runs of one bound policy come to.
class judgement {
public:
  explicit judgement(const evaluation& asked) : asked_(asked), rules_(*asked.bound.rules) {}

  /// Whatever the binding's actions are.
  void misconfigured(std::string_view why) {
    if (!rules_.fails_open()) refuse(fmt::format("failed to configure binding: {}", why), "Invalid");
  }

  void run(webhooks::request_scope& scope) {
    const auto wanted = rules_.conditions.hold_in(scope);
    if (!wanted) return broken(0, wanted.error().message());
    if (!*wanted) return;
    for (std::size_t i = 0; i < rules_.compiled.validations.size(); ++i) {
      const auto result = scope.evaluate(rules_.compiled.validations[i]);
      if (!result.ok())
        broken(i, result.error);
      else if (!result.is_true())
        violated(i, message_of(i, scope), api::string_at(entry("validations", i), {"reason"}, "Invalid"));
    }
    for (std::size_t i = 0; i < rules_.compiled.annotations.size(); ++i)
      annotate(api::string_at(entry("auditAnnotations", i), {"key"}), scope.evaluate(rules_.compiled.annotations[i]));
  }

  webhooks::verdict said;

private:
  const json::value& entry(std::string_view list, std::size_t i) const { return rules_.spec.at(list).at(i); }

  std::string message_of(std::size_t i, webhooks::request_scope& scope) const {
    if (auto& computed = rules_.compiled.messages[i]; !computed.source.empty()) {
      const auto result = scope.evaluate(computed);
      auto text = text::trim(result.text().value_or(""));
      if (!text.empty() && text.size() <= message_bytes_max && text.find('\n') == text.npos) return std::string(text);
    }
    auto text = text::trim(api::string_at(entry("validations", i), {"message"}));
    return text.empty() ? fmt::format("failed expression: {}", text::trim(rules_.compiled.validations[i].source))
                        : std::string(text);
  }

  void broken(std::size_t i, const std::string& why) {
    if (!rules_.fails_open()) violated(i, why, "Invalid");
  }

  void violated(std::size_t i, const std::string& message, std::string_view reason) {
    auto& binding = *asked_.bound.binding;
    auto& actions = binding.spec().at("validationActions").as_array();
    for (auto& action : actions) {
      if (action == "Deny") refuse(message, reason);
      if (action == "Warn")
        said.notes.warnings.push_back(
            fmt::format("Validation failed for ValidatingAdmissionPolicy '{}' with binding '{}': {}",
                        rules_.object->name(), binding.name(), message));
      if (action != "Audit") continue;
      const json::object failure{{"message", message},
                                 {"policy", rules_.object->name()},
                                 {"binding", binding.name()},
                                 {"expressionIndex", i},
                                 {"validationActions", actions}};
      said.notes.annotations.emplace("validation.policy.admission.k8s.io/validation_failure",
                                     "[" + json::serialize(failure) + "]");
    }
  }

  void annotate(std::string_view key, const cel::result& result) {
    if (!result.ok() && !rules_.fails_open()) refuse(result.error, "Invalid");
    const auto text = text::first_bytes(text::trim(result.text().value_or("")), annotation_bytes_max);
    if (text.empty()) return;
    auto& all = said.notes.annotations[fmt::format("{}/{}", rules_.object->name(), key)];
    if (all != text) all.append(all.empty() ? "" : ", ").append(text);
  }

  void refuse(std::string_view message, std::string_view reason) {
    if (said.refusal) return;
    const auto why = fmt::format("ValidatingAdmissionPolicy '{}' with binding '{}' denied request: {}",
                                 rules_.object->name(), asked_.bound.binding->name(), message);
    auto& out = said.refusal.emplace(api::forbidden(asked_.of.type->resource, asked_.of.name, why));
    out.reason = reason;
    out.code = reason == "Forbidden"               ? 403
               : reason == "Unauthorized"          ? 401
               : reason == "RequestEntityTooLarge" ? 413
                                                   : 422;
    out.details.causes.push_back({"", why, ""});
  }

  const evaluation& asked_;
  const policy& rules_;
};

webhooks::verdict validate(const evaluation& asked) {
  judgement all(asked);
  if (!asked.parameters) {
    all.misconfigured(asked.parameters.error().message());
    return std::move(all.said);
  }
  const auto request = webhooks::admission_request(asked.of, asked.version, asked.object, asked.old, "");
  const auto home = webhooks::as_sent(asked.home);
  for (auto& each : *asked.parameters) {
    const auto parameter = webhooks::as_sent(each.get());
    auto scope = scope_of(asked, request, home, parameter);
    all.run(scope);
  }
  return std::move(all.said);
}

} // namespace

webhooks::verdict evaluate(const evaluation& asked) {
  return asked.bound.rules->compiled.mutations.empty() ? validate(asked) : mutate(asked);
}

} // namespace troupe::policies::admission_policy
