#pragma once
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::oci {

/// As whom a process runs.
struct identity {
  std::uint32_t uid = 0, gid = 0;
  std::vector<std::uint32_t> groups; ///< supplementary and primary, without duplicates, sorted
};

/// Works out the user: the security context goes before the image's `user` ("name", "uid", either with ":group").
/// `passwd` and `group` are the contents of the image's files, empty where there are none. Groups that the image lists
/// for the user are added unless the security context forbids it. Fails for a name that the files do not have.
[[nodiscard]] error_or<identity> resolve_identity(std::string_view image_user, const security& secure,
                                                  std::string_view passwd, std::string_view group);

} // namespace troupe::policies::oci
