#include "net/cni/plugin_copies.hpp"
#include "net/cni/plugin.hpp"
#include "net/owned/directory.hpp"
#include "net/process/programs.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <chrono>
#include <filesystem>
#include <fstream>

namespace troupe::net::cni {

namespace fs = std::filesystem;

namespace {

/// This modification time marks a copy. Any installer that replaces the file removes the mark.
constexpr std::chrono::seconds copy_mark{1'000'000'007};

fs::path first_directory(std::string_view list) { return list.substr(0, list.find(':')); }

/// A bundled plugin runs only inside its bundle, so its copy is a script. With a link, an installer that overwrites the
/// copy would damage the bundle. Returns an empty string for another plugin.
std::string script_for(const fs::path& source) {
  if (!process::is_bundled(source.string())) return {};
  return "#!/bin/sh\nexec '" + text::replace_all(source.string(), "'", "'\\''") + "' \"$@\"\n";
}

bool needs_copy(const fs::path& source, const fs::path& target) {
  struct stat original{}, copy{};
  if (::stat(source.c_str(), &original) != 0 || !S_ISREG(original.st_mode)) return false;
  if (::lstat(target.c_str(), &copy) != 0) return true;
  const auto script = script_for(source);
  const auto size = script.empty() ? original.st_size : std::ssize(script);
  return copy.st_mtime == copy_mark.count() && (copy.st_size != size || copy.st_ctime < original.st_ctime);
}

void write_copy(const fs::path& source, const fs::path& target) {
  fs::copy_file(source, target, fs::copy_options::overwrite_existing); // This also sets the mode.
  if (const auto script = script_for(source); !script.empty() && !(std::ofstream(target) << script << std::flush))
    throw fs::filesystem_error("cannot write", target, {errno, std::system_category()});
}

} // namespace

error_or<> copy_plugins(std::string_view from, std::string_view to) try {
  const auto source = fs::path(find_plugin(from, "bridge")).parent_path(), target = first_directory(to);
  if (source.empty() || !fs::exists(target)) return {};
  const auto temporary = target / ".troupe-copy";
  for (const auto& plugin : fs::directory_iterator(source)) {
    const auto copy = target / plugin.path().filename();
    if (!needs_copy(plugin, copy)) continue;
    write_copy(plugin, temporary);
    fs::last_write_time(temporary, std::chrono::file_clock::from_sys(std::chrono::sys_seconds(copy_mark)));
    // The next start replaces a copy that a power failure has truncated, because its size differs.
    if (const auto done = storage::files::commit(temporary, copy, storage::files::durability::process_crash); !done)
      return storage::files::with_message(done);
  }
  return {};
} catch (const fs::filesystem_error& error) {
  return failure(error.what());
}

error_or<> remove_plugin_copies(std::string_view to) try {
  const auto target = first_directory(to);
  if (!fs::exists(target)) return {};
  for (const auto& plugin : fs::directory_iterator(target))
    if (struct stat status{}; ::lstat(plugin.path().c_str(), &status) == 0 && status.st_mtime == copy_mark.count())
      if (auto removed = owned::directory(target).remove(plugin.path().filename().string()); !removed) return removed;
  return {};
} catch (const fs::filesystem_error& error) {
  return failure(error.what());
}

} // namespace troupe::net::cni
