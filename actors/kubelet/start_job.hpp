#pragma once
#include "actors/kubelet/context.hpp"
#include "policies/node/container_config.hpp"
#include "policies/node/env_file.hpp"
#include "policies/node/image_pull.hpp"
#include <deque>
#include <string>

namespace troupe::actors::kubelet {

/// One container on its way from its image to its start.
struct start_job {
  std::string container, sandbox;
  std::uint32_t attempt = 0;
  api::time_point asked;
  shared<found_objects> found;                     ///< null without sources
  std::deque<policies::node::wanted_image> images; ///< still to be found; the first one is being looked for
  shared<device_grant> devices;                    ///< null: not asked for
  shared<device_grant> claimed_devices;            ///< the same of resource claims
  shared<policies::node::env_file_texts> files;    ///< that variables come from; null: not read yet
  runtime::image_info image;
  bool pulling = false;
  policies::node::container_inputs inputs;
};

} // namespace troupe::actors::kubelet
