#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include <chrono>
#include <string>

namespace troupe::actors::backup {

using schedule_actor = caf::typed_actor<
    /// See `schedule_client::take`.
    caf::replies_to<run_atom>::with<std::string, std::string>,
    /// See `schedule_client::cancel_volume_jobs`.
    caf::replies_to<cancel_atom>::with<std::string>>;

inline constexpr std::chrono::minutes requested_backup_timeout{10};

class schedule_client : public basic_client<schedule_actor> {
public:
  using basic_client::basic_client;
  /// Takes a backup outside the schedule. Returns "node:path" if it was saved, and an error if any part failed.
  response_of<std::string, std::string> take() const { return request(run_atom::value); }
  /// Returns an encoded `canceled_jobs`.
  response_of<std::string> cancel_volume_jobs() const { return request(cancel_atom::value); }
};

} // namespace troupe::actors::backup

namespace troupe::actors::roles {
inline const typed_role<backup::schedule_actor> backup_schedule{"backup_schedule"};
} // namespace troupe::actors::roles
