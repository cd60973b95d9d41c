#include "actors/runtime/cri/image_volume.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::cri {

namespace {

/// "v1.6.20~ds1" as 1006.
int minor_of(std::string_view version) {
  int major = 0, minor = 0;
  if (version.starts_with('v')) version.remove_prefix(1);
  auto [end, error] = std::from_chars(version.data(), version.data() + version.size(), major);
  if (end != version.data() + version.size()) std::from_chars(end + 1, version.data() + version.size(), minor);
  return major * 1000 + minor;
}

} // namespace

error_or<> check_image_volumes(const runtime::container_config& c, std::string_view runtime, std::string_view version) {
  if (std::none_of(c.mounts.begin(), c.mounts.end(), [](auto& m) { return !m.image.empty(); })) return {};
  auto least = runtime == "containerd" ? "2.1" : runtime == "cri-o" ? "1.31" : "0";
  if (minor_of(version) >= minor_of(least)) return {};
  return failure(error_code::unsupported,
                 fmt::format("{} {} does not support image volumes; upgrade to {} or later", runtime, version, least));
}

} // namespace troupe::actors::cri
