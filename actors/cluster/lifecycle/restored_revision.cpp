#include "actors/cluster/lifecycle/restored_revision.hpp"
#include "policies/text/strings.hpp"

namespace troupe::actors::cluster {

std::int64_t load_restored_revision(const std::string& data_dir, net::certificates::disk& disk) {
  const auto content = disk.load(std::filesystem::path(data_dir) / restored_revision_file).value_or("");
  return text::parse_integer<std::int64_t>(content).value_or(0);
}

error_or<> save_restored_revision(const std::string& data_dir, std::int64_t revision, net::certificates::disk& disk) {
  return disk.save_private(std::filesystem::path(data_dir) / restored_revision_file, std::to_string(revision));
}

} // namespace troupe::actors::cluster
