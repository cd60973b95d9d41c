#include "actors/diagnostics/inspector/caller_access.hpp"
#include "policies/diagnostics/inspector/restricted_text.hpp"
#include <algorithm>

namespace troupe::actors::inspector {

namespace {

/// Text that would need further reviews in one request is withheld.
constexpr std::size_t text_reviews_max = 256;

/// Checks each permission of one user once.
class permission_checker {
public:
  permission_checker(inspector_state& state, const apiserver::user& user) : state_(state), user_(user) {}

  task<bool> has(inspection::read_permission wanted) {
    // One review then serves all namespaces for a user with a ClusterRoleBinding.
    auto everywhere = wanted;
    everywhere.ns.clear();
    bool allowed = co_await review(everywhere);
    if (!allowed) allowed = co_await review(wanted);
    co_return allowed;
  }

private:
  task<bool> review(const inspection::read_permission& wanted) {
    if (const auto known = results_.find(wanted); known != results_.end()) co_return known->second;
    if (!is_api_responding_ || results_.size() >= text_reviews_max) co_return false;
    json::object spec;
    spec["resourceAttributes"] = json::object{
        {"verb", wanted.verb}, {"group", wanted.group}, {"resource", wanted.resource}, {"namespace", wanted.ns}};
    const auto result = co_await review_access(state_, user_, std::move(spec));
    is_api_responding_ = result.has_value();
    const bool allowed = result.value_or(false);
    results_.emplace(wanted, allowed);
    co_return allowed;
  }

  inspector_state& state_;
  const apiserver::user& user_;
  std::map<inspection::read_permission, bool> results_;
  bool is_api_responding_ = true;
};

} // namespace

task<std::optional<bool>> review_access(inspector_state& state, const apiserver::user& user, json::object spec) {
  if (!state.has_api_server()) co_return std::nullopt;
  json::object review;
  review["apiVersion"] = "authorization.k8s.io/v1";
  review["kind"] = "SelfSubjectAccessReview";
  review["spec"] = std::move(spec);
  const apiserver::resource_path type{"authorization.k8s.io", "v1", "selfsubjectaccessreviews"};
  const auto call = apiserver::create(user, type, std::move(review));
  const auto server = state.api_client();
  const auto response = co_await server.execute(call).or_error();
  if (!response) co_return std::nullopt;
  const bool allowed = (*response)->ok() && api::bool_at((*response)->object->body(), {"status", "allowed"});
  co_return allowed;
}

task<json::array> gather_for(inspector_state& state, apiserver::user user, inspection::inspector_query query,
                             std::string node, caf::timespan work_timeout) {
  auto results = co_await state.gather(query, std::move(node), work_timeout);
  if (std::ranges::count(user.groups, "system:masters") > 0) co_return results;
  permission_checker permissions(state, user);
  const auto restricted = inspection::find_restricted_text(query, results);
  for (const auto& each : restricted)
    for (const auto& needed : each.needs) {
      const bool allowed = co_await permissions.has(needed);
      if (allowed) continue;
      inspection::withhold(each, needed);
      break;
    }
  co_return results;
}

task<json::object> query_all_nodes_for(inspector_state& state, const apiserver::user& user,
                                       inspection::inspector_query query) {
  const std::string all_nodes;
  auto results = co_await gather_for(state, user, std::move(query), all_nodes, caf::timespan::zero());
  co_return inspection::nodes_response(std::move(results));
}

} // namespace troupe::actors::inspector
