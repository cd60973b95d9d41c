#include "actors/volumes/claim_watch.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

constexpr std::chrono::seconds claim_poll_interval{2};

struct watched_owner {
  const char* kind;
  apiserver::resource_path type;
  std::string ns, name;
  api::object_ptr first_seen{};
};

task<bool> is_owner_deleted(const volume_operation& operation, watched_owner& owner) {
  try {
    auto current = co_await operation.find(owner.type, owner.ns, owner.name);
    if (owner.first_seen) co_return policies::cluster::was_deleted_since(*owner.first_seen, current);
    owner.first_seen = std::move(current);
  } catch (const std::runtime_error& error) {
    // A job can continue while the store has no quorum.
    spdlog::debug("volume_backup: owner_unknown name={} error={:?}", owner.name, std::string_view(error.what()));
  }
  co_return false;
}

} // namespace

task<std::string> await_claim_deletion(const volume_operation& operation, policies::cluster::job_scope scope) {
  if (scope.kind == policies::cluster::job_class::restore) scope.claims.resize(1);
  std::vector<watched_owner> owners{{"namespace", namespaces_path, "", scope.ns}};
  for (const auto& name : scope.claims)
    owners.push_back({"PVC", claims_path, scope.ns, name});
  for (;;) {
    for (auto& each : owners) {
      const bool is_deleted = co_await is_owner_deleted(operation, each);
      if (is_deleted) co_return fmt::format("the {} {} was deleted", each.kind, each.name);
    }
    co_await wait_for(*operation.core, claim_poll_interval);
  }
}

} // namespace troupe::actors::backup
