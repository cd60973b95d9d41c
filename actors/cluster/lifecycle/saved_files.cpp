#include "actors/cluster/lifecycle/saved_files.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/command_error.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

api::json::object noted_repairs(const saved_files& files) {
  const auto document = api::parse_or_null(files.content(recovery_file::unreported));
  return document.is_object() ? document.get_object() : api::json::object();
}

} // namespace

std::string saved_files::content(const std::string& name) const { return disk.load(directory / name).value_or(""); }

file_damage saved_files::damage(const std::string& name) const {
  if (!disk.exists(directory / name)) return {name, "is missing"};
  const auto loaded = disk.load(directory / name);
  if (!loaded) return {name, fmt::format("is unreadable ({})", loaded.error().message)};
  return {name, loaded->empty() ? "is empty" : "is damaged or outdated"};
}

void saved_files::set_aside(const std::string& name) const {
  constexpr int versions_max = 5;
  const auto remains = content(name);
  if (remains.empty()) return;
  for (int version = 1;; ++version) {
    const auto aside = fmt::format("{}.damaged-{}", name, version);
    if (content(aside) == remains) return;
    if (version == versions_max || !disk.exists(directory / aside))
      return unwrap(disk.save_private(directory / aside, remains));
  }
}

void saved_files::restore(const std::string& name, std::string_view intact) const {
  if (content(name) != intact) set_aside(name);
  const bool in_pki = name.starts_with("pki/");
  if (in_pki) unwrap(disk.create_directory(directory / "pki"));
  const bool is_public = name == "cluster.json" || (in_pki && !name.ends_with(".key"));
  unwrap(is_public ? disk.save_public(directory / name, intact) : disk.save_private(directory / name, intact));
}

void saved_files::note_repair(const file_damage& repaired) const {
  auto noted = noted_repairs(*this);
  noted[repaired.name] = repaired.cause;
  unwrap(disk.save_private(directory / recovery_file::unreported, api::json::serialize(noted)));
}

std::vector<file_damage> saved_files::take_noted_repairs() const {
  std::vector<file_damage> repairs;
  const auto noted = noted_repairs(*this);
  for (const auto& entry : noted)
    repairs.push_back({std::string(entry.key()), std::string(api::string_at(noted, {entry.key()}))});
  if (!repairs.empty()) unwrap(disk.remove(directory / recovery_file::unreported));
  return repairs;
}

} // namespace troupe::actors::cluster
