#pragma once
#include "actors/runtime/interface/messages.hpp"
#include <memory>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::tools::image {

/// Where a node has its images.
class place {
public:
  template <class T> using outcome = tl::expected<T, std::string>;
  virtual ~place() = default;
  virtual outcome<std::vector<std::string>> load(const std::string& path) = 0;
  virtual outcome<std::vector<actors::runtime::image_info>> list() = 0;
  virtual outcome<actors::runtime::image_info> pull(const actors::runtime::pull_request& wanted) = 0;
  virtual bool has(const std::string& name) = 0;
  virtual outcome<void> remove(const std::string& name) = 0;
};

/// In the data directory, or in the container runtime that the node uses.
[[nodiscard]] std::unique_ptr<place> images_of(const std::string& data_dir);

} // namespace troupe::tools::image
