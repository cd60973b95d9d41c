#include "policies/kubelet/pod/back_off.hpp"
#include <algorithm>

namespace troupe::policies::node {

void back_off::next(api::time_point now, api::time_point since) {
  bool fresh = delay == api::duration{} || since - updated > 2 * limit;
  delay = fresh ? initial : std::min(delay * 2, limit);
  updated = now;
}

api::time_point back_off::due(api::time_point since) const {
  if (delay == api::duration{} || since - updated > 2 * limit) return since;
  return since + delay;
}

} // namespace troupe::policies::node
