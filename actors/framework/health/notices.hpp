#pragma once
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include "policies/framework/health/fitness_notice.hpp"

/// Hosts exchange fitness notices over their links, without the store or a disk.
namespace troupe::actors::health {

using notice_atom = caf::atom_constant<caf::atom("notice")>;
using own_notices_atom = caf::atom_constant<caf::atom("own_notice")>;

struct notice_change {
  policies::health::fitness_notice notice;
  bool is_active = false;
};
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, notice_change& x) {
  return f(caf::meta::type_name("notice_change"), x.notice.node, x.notice.kind, x.notice.peer, x.is_active);
}

using notice_subscriber = caf::typed_actor<
    /// A host, which may be this one, has published a notice, or the last host has withdrawn it. The string identifies
    /// the publisher's process, and is empty for a withdrawal.
    caf::reacts_to<notice_atom, notice_change, std::string>>;

/// A new `notice_subscriber` first receives all active notices.
using notice_publisher = publisher_actor::extend<
    /// Replaces the notices that this host publishes.
    caf::reacts_to<own_notices_atom, shared<policies::health::notice_set>>>;

} // namespace troupe::actors::health

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::policies::health::notice_set>)

namespace troupe::actors::roles {
/// A subscriber must forget its notices when the provider changes.
inline const typed_role<health::notice_publisher> fitness_notices{"notices"};
} // namespace troupe::actors::roles
