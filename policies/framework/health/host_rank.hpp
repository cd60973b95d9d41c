#pragma once
#include <cstdint>

namespace troupe::policies::health {

/// How well a host can do shared duties, from best to worst. A host loses a duty only to one with a better rank.
enum class host_rank : std::uint8_t {
  fit,
  impaired,    ///< It has an `impairment`.
  unavailable, ///< It reaches no quorum of the store, or it is linked but does not respond.
};

} // namespace troupe::policies::health
