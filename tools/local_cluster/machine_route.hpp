#pragma once
#include "tools/local_cluster/spec.hpp"

namespace troupe::tools::local_cluster {

/// Makes the bridge's address stand for this machine, by translating it to one of the machine's own addresses. Servers
/// that listen only on a loopback address stay unreachable.
class machine_route {
public:
  /// The bridge and its uplink must exist.
  explicit machine_route(const cluster_spec& spec);

  /// Selects another address if the machine has lost the current one. An error is logged, and the next call retries.
  void refresh();

private:
  const cluster_spec& spec_;
  std::string bridge_, target_, last_error_;
};

} // namespace troupe::tools::local_cluster
