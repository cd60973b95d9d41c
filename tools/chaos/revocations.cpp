#include "tools/chaos/simulated_run.hpp"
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

} // namespace

void simulated_run::grant_access() {
  const auto user = fmt::format("guest-{}", ++tokens_);
  create_object(role_bindings, binding_for(user), [this, user](const reply&) {
    continue_after(chance_.below(3'000), [this, user] {
      insist(apiserver::remove(apiserver::admin(), role_bindings, {"default", user}), [this, user](const reply&) {
        for (const auto node : world_.nodes_with(policies::cluster::component::apiserver))
          continue_after(revocation_delay_ms, [this, user, node] { expect_denial(user, node); });
      });
    });
  });
}

/// Reads Secrets as `user` until the node denies it. A node may lag until the cluster has recovered from its faults.
void simulated_run::expect_denial(const std::string& user, std::uint64_t node) {
  if (!policies::chaos::checks(scenario_, "access")) return;
  if (std::ranges::count(world_.nodes_with(policies::cluster::component::apiserver), node) == 0) return;
  const auto again = [=, this] { continue_after(revocation_delay_ms, [=, this] { expect_denial(user, node); }); };
  auto* process = world_.at(node);
  if (!process) return again();
  ++insisting_;
  const auto request = apiserver::list(apiserver::component(user), {"", "v1", "secrets"}, "default");
  process->call(request, std::chrono::seconds(5), [=, this, recovered = now_ms() > steady_ms_](const reply* response) {
    --insisting_;
    // A create request that timed out can take effect after the deletion, and then the user has access again.
    if ((response && response->code == 403) || stored("rolebindings.rbac.authorization.k8s.io", user)) return;
    if (!response || !response->ok() || !recovered) return again();
    hold("access", fmt::format("{} lets {} read Secrets after the RoleBinding was deleted", world_.name(node), user));
  });
}

} // namespace troupe::tools::chaos
