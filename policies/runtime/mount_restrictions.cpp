#include "policies/runtime/mount_restrictions.hpp"
#include "policies/runtime/mounts.hpp"
#include <algorithm>

namespace troupe::policies::oci {

void inherit_mount_restrictions(api::json::object& spec, const mount_lookup& mount_of,
                                const std::vector<std::string>& own_directories) {
  for (auto& mount : spec.at("mounts").as_array()) {
    const std::string source(api::string_at(mount, {"source"}));
    const auto options = api::strings_at(mount, {"options"});
    const auto has = [&](std::string_view option) { return std::ranges::count(options, option) > 0; };
    if (!has("bind") && !has("rbind")) continue;
    const auto found = mount_of(source);
    const auto is_own_file = [&](const std::string& directory) {
      return is_at_or_above(directory, source) && found == mount_of(own_directories.front());
    };
    if (has("ro") && std::ranges::any_of(own_directories, is_own_file)) continue;
    for (const auto& option : found.restrictions)
      if (!has(option)) mount.at("options").as_array().emplace_back(option);
  }
}

} // namespace troupe::policies::oci
