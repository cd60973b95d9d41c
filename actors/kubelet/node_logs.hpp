#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors::kubelet {

struct node_log_page {
  std::uint32_t code;
  std::string content_type, body;
};

/// The response for `/logs/<path>`: a regular file below `root`, or the index of a directory. `path` is
/// percent-encoded. Neither ".." nor a link can lead out of `root`. Of a file larger than `bytes_max`, only the end is
/// returned. Blocks.
[[nodiscard]] node_log_page read_node_log(const std::string& root, std::string_view path,
                                          std::size_t bytes_max = std::size_t{16} << 20);

} // namespace troupe::actors::kubelet
