#include "policies/diagnostics/why/permission_rules.hpp"
#include "policies/api/views/rbac_v1.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/settings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

void add_permission_reasons(std::vector<reason>& reasons, const evidence& e, notebook& notes, api::time_point now) {
  for (const auto& each : e.below)
    add_permission_reasons(reasons, each, notes, now);
  const corev1::pod pod = e.object;
  const auto denied = std::ranges::find_if(reasons, [&](const reason& each) {
    return each.code == codes::request_denied && each.object == name_of(e.object) && each.ns == pod.ns() &&
           !is_notice(each);
  });
  if (denied == reasons.end()) return;
  const auto* bindings = notes.find({find_type("rolebindings"), denied->ns, {}, {}, {}});
  if (!bindings || !*bindings) return;
  const auto add = [&](const std::string& object, const std::string& mistake, const std::string& fix) {
    const auto addition = fmt::format("; {}: {}", object, mistake);
    if (denied->text.find(addition) == std::string::npos) denied->text += addition;
    if (!fix.empty()) denied->fix = fix;
  };
  const setting_context at{e, *denied, notes};
  for (const auto& binding : **bindings) {
    const auto subjects = rbacv1::role_binding(binding).subjects();
    const auto has_name = [&](auto each) { return each.name() == pod.spec().service_account_name(); };
    const auto is_account = [&](auto each) {
      return has_name(each) && each.kind() == "ServiceAccount" && (each.ns().empty() || each.ns() == pod.ns());
    };
    if (subjects.find_if(is_account)) {
      const auto bound = evidence_for(binding, notes, gather_scope::objects);
      const auto mistakes = why(bound, now);
      for (const auto& role : bound.below)
        at.add(fmt::format("{} grants, only in the namespace {}, {} with", name_of(binding), pod.ns(),
                           name_of(role.object)),
               quote_fields(rbacv1::role(role.object), {"rules"}));
      if (const auto* cause = root_cause(mistakes)) add(cause->object, cause->text, advice_for(*cause).fix);
    } else if (const auto other = subjects.find_if(has_name)) {
      add(name_of(binding),
          fmt::format("its subject is the {} {}{}{}", other.kind(), other.ns(), other.ns().empty() ? "" : "/",
                      other.name()),
          "Bind the role to the ServiceAccount in the pod's namespace.");
    } else {
      at.add(name_of(binding) + " is for other", quote_fields(rbacv1::role_binding(binding), {"subjects"}));
    }
  }
}

} // namespace troupe::policies::inspection
