#include "policies/controller_manager/volume/local_path_provisioner.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/rbac_v1.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

bool is_local_path_container(corev1::container container) {
  constexpr std::string_view program = "local-path-provisioner", flag = "--provisioner-name";
  bool is_provisioner = container.image().find(program) != std::string_view::npos;
  auto name = volumes::local_path_provisioner;
  for (const auto variable : container.env())
    if (variable.name() == "PROVISIONER_NAME" && !variable.value().empty()) name = variable.value();
  std::string_view previous;
  for (const auto& words : {container.command(), container.args()})
    for (const auto word : words) {
      is_provisioner = is_provisioner || (previous.empty() && word.ends_with(program));
      if (previous == flag) name = word;
      if (word.starts_with(flag) && word.substr(flag.size()).starts_with('=')) name = word.substr(flag.size() + 1);
      previous = word;
    }
  return is_provisioner && name == volumes::local_path_provisioner;
}

bool has_cluster_role(appsv1::deployment deployment, const api::object_table& bindings) {
  const auto account = deployment.spec().template_().spec().service_account_name();
  for (const auto& binding : bindings)
    for (const auto subject : rbacv1::cluster_role_binding(*binding).subjects())
      if (subject.kind() == "ServiceAccount" && subject.ns() == deployment.ns() &&
          subject.name() == (account.empty() ? "default" : account))
        return true;
  return false;
}

} // namespace

bool runs_local_path_provisioner(const api::object& deployment) {
  return std::ranges::any_of(appsv1::deployment(deployment).spec().template_().spec().containers(),
                             is_local_path_container);
}

bool has_local_path_provisioner(const api::object_table& deployments, const api::object_table& cluster_role_bindings) {
  return std::ranges::any_of(deployments, [&](const auto& each) {
    return runs_local_path_provisioner(*each) && has_cluster_role(*each, cluster_role_bindings);
  });
}

} // namespace troupe::policies::controllers
