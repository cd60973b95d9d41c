#pragma once
#include "actors/framework/directory/role.hpp"
#include <caf/atom.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::apiserver {

struct tracing_options {
  std::string endpoint{}; ///< If it is empty, nothing is sampled or exported.
  std::string ca_file{};
  double sampling_rate = 0.01;
};

using traced_request_atom = caf::atom_constant<caf::atom("traced")>;

using trace_export_actor = caf::typed_actor<
    /// A traced request has arrived: both halves of the trace ID, its first span, the caller's span or 0, and a title.
    caf::reacts_to<traced_request_atom, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::string>>;

} // namespace troupe::actors::apiserver

namespace troupe::actors::roles {
inline const typed_role<apiserver::trace_export_actor> trace_export{"trace_export"};
} // namespace troupe::actors::roles
