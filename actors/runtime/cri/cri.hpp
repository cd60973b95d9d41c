#pragma once
#include "actors/runtime/interface/embedded.hpp"
#include "policies/runtime/interface/handler.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

/// Containers by a runtime of the host's own, over the Container Runtime Interface: containerd or CRI-O.
namespace troupe::actors::cri {

struct cri_config {
  std::string endpoint;          ///< "unix:///run/containerd/containerd.sock"
  runtime::embedded_config node; ///< network and places; no images are kept here
};

/// Fails if no runtime serves the CRI at the endpoint.
[[nodiscard]] error_or<> check_endpoint(const std::string& endpoint);

/// Fails if the runtime cannot attach pods to a network. Blocks.
[[nodiscard]] error_or<> check_external_network(const std::string& endpoint);

struct identity {
  std::string name = "cri", version = "unknown";
  std::vector<policies::oci::runtime_handler> handlers{}; ///< empty: an older runtime, which does not speak of them
  bool groups_policy = false;                             ///< supplementalGroupsPolicy
};
/// Returns names such as "containerd" and "1.6.20~ds1". Waits briefly for a runtime that is starting.
[[nodiscard]] identity identify(const std::string& endpoint);

/// Starts the three actors. They adopt what an earlier process of the same instance left running, and wait for a
/// runtime that does not answer.
[[nodiscard]] runtime::handles spawn_cri(caf::actor_system& system, environment_ptr env, cri_config config);

/// As for the embedded runtime: ends the containers of a stopped instance whose host is going down.
void end_containers(const cri_config& config);

/// Removes the pods of a stopped instance, its network and its files; answers what stays. Images are the runtime's.
[[nodiscard]] std::vector<std::string> purge(const cri_config& config);

} // namespace troupe::actors::cri
