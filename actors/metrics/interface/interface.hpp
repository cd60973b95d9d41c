#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include "policies/api/json.hpp"
#include <caf/typed_actor.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::metrics {

/// What one node said that it uses, as objects of metrics.k8s.io.
struct node_figures {
  api::json::object node;                          ///< empty where it knows no rate yet
  std::map<std::string, api::json::object> pods{}; ///< by "namespace/name"
};
/// By node; those that did not answer are not in it.
using figures = std::map<std::string, std::shared_ptr<const node_figures>, std::less<>>;

caf::error inspect(caf::serializer& sink, shared<figures>& usage);
caf::error inspect(caf::deserializer& source, shared<figures>& usage);

using metrics_actor = caf::typed_actor<
    /// The figures of these nodes, at most a few seconds old. Always answered.
    caf::replies_to<read_atom, shared<std::vector<std::string>>>::with<shared<figures>>>;

class client : public basic_client<metrics_actor> {
public:
  using basic_client::basic_client;
  auto usage(const shared<std::vector<std::string>>& nodes) const { return request(read_atom::value, nodes); }
};

} // namespace troupe::actors::metrics

namespace troupe::actors::roles {
inline const typed_role<metrics::metrics_actor> metrics_collector{"metrics"};
} // namespace troupe::actors::roles
