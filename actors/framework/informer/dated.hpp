#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include "actors/framework/informer/interface.hpp"

namespace troupe::actors::informer {

/// An informer that also tells how far it is, for those who pass on what it sends.
using dated_informer_actor = informer_actor::extend<
    /// Answers the informer's revision once that is not older than the one asked for; -1: than anything acknowledged
    /// before the question. All updates up to it have been sent before the answer. Fails with `unavailable` while the
    /// watch cache is away. A revision that does not exist yet is waited for without end.
    caf::replies_to<read_atom, std::int64_t>::with<std::int64_t>,
    /// Publishes the update's `all` as restored objects, unless the informer has already listed.
    caf::reacts_to<load_atom, shared<update>>>;

class client : public basic_client<dated_informer_actor> {
public:
  using basic_client::basic_client;
  auto wait_for_revision(std::int64_t revision) const { return request(read_atom::value, revision); }
};

} // namespace troupe::actors::informer

namespace troupe::actors::roles {
/// `type` is a resource with its group, such as "pods" or "deployments.apps".
inline auto informer_of(std::string_view type) {
  return typed_role<informer::dated_informer_actor>("informer/" + std::string(type));
}
} // namespace troupe::actors::roles
