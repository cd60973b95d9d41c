#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/selector.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/apiserver/webhooks/expression.hpp"
#include <memory>
#include <vector>

namespace troupe::policies::webhooks {

/// A request as webhooks and admission policies see it, without its objects.
struct subject {
  admission::operation what = admission::operation::create;
  schema::descriptor_ptr type; ///< in the version that was asked for
  std::string subresource, ns, name;
  admission::user by;
  bool dry_run = false;
  api::json::object options = {}; ///< CreateOptions, UpdateOptions or DeleteOptions; empty for a connection
};

/// "CREATE", "UPDATE", "DELETE", "CONNECT".
[[nodiscard]] std::string_view text(admission::operation what) noexcept;

/// The rules and selectors of a webhook, of a policy or of its binding. Views their document.
class request_match {
public:
  /// `rules` names the member that has them. Without "resourceRules" all resources are meant, without "rules" none.
  request_match(const api::json::object& declared, std::string_view rules);

  /// The version in which the rules want such requests; null pointer if they do not.
  [[nodiscard]] const schema::descriptor* wanted_version(const subject& of, const schema::registry& types) const;
  /// Whether the selectors choose the objects, either of which may be null. `home` is their namespace, if it is known.
  [[nodiscard]] bool selects(const subject& of, const api::object* object, const api::object* old,
                             const api::object* home) const;

private:
  [[nodiscard]] const schema::descriptor* version_in(const api::json::array* rules, const subject& of,
                                                     const schema::registry& types) const;

  const api::json::array *rules_, *excluded_;
  bool all_resources_, exact_;
  api::label_selector namespaces_, objects_;
};

// Admission webhooks: which requests they get, what they are sent, and what their answers mean.

/// One entry of a configuration.
class webhook {
public:
  webhook(api::object_ptr configuration, const api::json::object& declared);

  [[nodiscard]] const api::json::object& declared() const noexcept { return declared_; }
  [[nodiscard]] std::string_view name() const noexcept { return api::string_at(declared_, {"name"}); }
  [[nodiscard]] bool mutates() const noexcept { return configuration_->kind() == "MutatingWebhookConfiguration"; }
  [[nodiscard]] bool fails_open() const noexcept { return api::string_at(declared_, {"failurePolicy"}) == "Ignore"; }
  [[nodiscard]] const match_conditions& conditions() const noexcept { return conditions_; }
  [[nodiscard]] const request_match& match() const noexcept { return match_; }

  /// The version in which its rules want such requests; null pointer if they do not.
  [[nodiscard]] const schema::descriptor* wanted_version(const subject& of, const schema::registry& types) const;
  /// Whether its selectors choose the objects, either of which may be null. `home` is their namespace, if it is known.
  [[nodiscard]] bool selects(const subject& of, const api::object* object, const api::object* old,
                             const api::object* home) const {
    return match_.selects(of, object, old, home);
  }

private:
  api::object_ptr configuration_;
  const api::json::object& declared_;
  request_match match_;
  match_conditions conditions_;
};
using webhook_ptr = std::shared_ptr<const webhook>;

inline const api::group_resource mutating_type{"admissionregistration.k8s.io", "mutatingwebhookconfigurations"},
    validating_type{"admissionregistration.k8s.io", "validatingwebhookconfigurations"};

/// All webhooks of some configurations, in the order in which they are called.
[[nodiscard]] std::vector<webhook_ptr> webhooks_of(const api::object_table& configurations);

} // namespace troupe::policies::webhooks
