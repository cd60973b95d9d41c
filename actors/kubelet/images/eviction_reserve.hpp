#pragma once
#include <string>

namespace troupe::actors::kubelet {

/// Tells the image store how much disk space to leave free, given the value of `--eviction-hard`. Blocks.
void save_image_reserve(const std::string& data_dir, const std::string& eviction_hard);

} // namespace troupe::actors::kubelet
