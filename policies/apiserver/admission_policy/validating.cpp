#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/apiserver/webhooks/admission_request.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

namespace {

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

} // namespace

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

} // namespace troupe::policies::admission_policy
