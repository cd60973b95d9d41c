#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// The workload `revocations` and its check `access`.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

const apiserver::resource_path role_bindings{"rbac.authorization.k8s.io", "v1", "rolebindings"};
/// How long a healthy API server may take to apply a revocation.
constexpr std::uint64_t revocation_delay_ms = 2'000;

/// The RoleBinding has the name of its user.
json::object binding_for(const std::string& user) {
  auto out = manifest("rbac.authorization.k8s.io/v1", "RoleBinding", user, "default");
  out["roleRef"] = {{"apiGroup", role_bindings.group}, {"kind", "ClusterRole"}, {"name", "cluster-admin"}};
  out["subjects"].emplace_array().push_back(json::object{{"kind", "User"}, {"name", user}});
  return out;
}

/// Reads Secrets as `user` until the node denies it. A node may lag until the cluster has recovered from its faults.
void expect_denial(run_context& run, checker& checks, const std::string& user, std::uint64_t node) {
  if (!policies::chaos::checks(run.scenario(), "access")) return;
  if (std::ranges::count(run.world().nodes_with(policies::cluster::component::apiserver), node) == 0) return;
  const auto again = [=, &run, &checks] {
    run.continue_after(revocation_delay_ms, [=, &run, &checks] { expect_denial(run, checks, user, node); });
  };
  auto* process = run.world().at(node);
  if (!process) return again();
  const auto request = apiserver::list(apiserver::component(user), {"", "v1", "secrets"}, "default");
  const bool recovered = checks.recovered();
  run.send(*process, request, std::chrono::seconds(5), [=, &run, &checks](const api_reply* response) {
    // A create request that timed out can take effect after the deletion, and then the user has access again.
    if ((response && response->code == 403) || run.store().stored("rolebindings.rbac.authorization.k8s.io", user))
      return;
    if (!response || !response->ok() || !recovered) return again();
    run.hold("access",
             fmt::format("{} lets {} read Secrets after the RoleBinding was deleted", run.world().name(node), user));
  });
}

} // namespace

void grant_access(run_context& run, checker& checks) {
  const auto user = fmt::format("guest-{}", run.next_token());
  run.create_object(role_bindings, binding_for(user), [&run, &checks, user](const api_reply&) {
    run.continue_after(run.chance().below(3'000), [&run, &checks, user] {
      run.insist(apiserver::remove(apiserver::admin(), role_bindings, {"default", user}),
                 [&run, &checks, user](const api_reply&) {
                   for (const auto node : run.world().nodes_with(policies::cluster::component::apiserver))
                     run.continue_after(revocation_delay_ms,
                                        [&run, &checks, user, node] { expect_denial(run, checks, user, node); });
                 });
    });
  });
}

} // namespace troupe::tools::chaos
