#pragma once
#include "actors/framework/base/response.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Sends requests to a container runtime on behalf of one actor. It only refers to its arguments.
class client {
public:
  client(actor_core& caller, const handles& runtime, caf::timespan timeout)
      : caller_(caller), runtime_(runtime), timeout_(timeout) {}

  response_of<shared<sandbox_status>> run_sandbox(sandbox_config&& config) const;
  response_of<void> stop_sandbox(const std::string& id) const;
  response_of<void> remove_sandbox(const std::string& id) const;

  response_of<container_id> create_container(const std::string& sandbox, container_config&& config) const;
  response_of<void> start_container(const container_id& id) const;

  /// Responds with null if the node does not have the image.
  response_of<shared<image_info>> image_status(const std::string& image) const;

private:
  actor_core& caller_;
  const handles& runtime_;
  caf::timespan timeout_;
};

} // namespace troupe::actors::runtime
