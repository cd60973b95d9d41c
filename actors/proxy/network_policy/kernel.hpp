#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "net/policy_table/commands.hpp"
#include "policies/proxy/interface/ruleset.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <functional>
#include <string>
#include <vector>

namespace troupe::actors::network_policy {

/// Stays in the process.
struct kernel_job {
  std::shared_ptr<const policies::network_policy::change> what;
};

/// The one that programs the kernel. It blocks, so it has a thread of its own, and lives only while there is a table.
using kernel_actor = caf::typed_actor<
    /// Carries out a job, wholly or not at all; answers whether there is a table now.
    caf::replies_to<write_atom, kernel_job>::with<bool>,
    /// Whether the table still has its rules.
    caf::replies_to<status_atom>::with<bool>>;

using kernel_maker = std::function<kernel_actor(caf::local_actor& parent)>;

/// Of the actor that programs the packet filter of this network namespace.
[[nodiscard]] kernel_maker real_kernel(environment_ptr env, const net::policy_table::table_config& config);
/// Whether the kernel has the table of an instance. This is one short netlink request.
[[nodiscard]] bool has_table(const std::string& instance);

/// Removes the table of a stopped instance. Blocks; fine if there is none. What could not be removed.
[[nodiscard]] std::vector<std::string> purge(const std::string& instance);

} // namespace troupe::actors::network_policy

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::network_policy::kernel_job)
