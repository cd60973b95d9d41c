#include "policies/runtime/session_limits.hpp"
#include <fmt/format.h>

namespace troupe::policies::oci {

error_or<> session_limits::acquire(session_class kind, const std::string& pod) {
  const bool is_exec = kind == session_class::exec;
  const auto too_many = [&](std::string_view owner, std::size_t limit) {
    return failure(error_code::limit_exceeded,
                   fmt::format("the {} has reached its limit of {} {} sessions; close some and retry", owner, limit,
                               is_exec ? "exec" : "attach, log and port-forward"));
  };
  const auto limit = is_exec ? exec_max : streams_max;
  if (of_node_[kind] >= limit) return too_many("node", limit);
  auto& count = of_pod_[{kind, pod}];
  if (count >= limit / pod_share) return too_many("pod", limit / pod_share);
  ++count;
  ++of_node_[kind];
  return {};
}

void session_limits::release(session_class kind, const std::string& pod) {
  --of_node_.at(kind);
  if (--of_pod_.at({kind, pod}) == 0) of_pod_.erase({kind, pod});
}

} // namespace troupe::policies::oci
