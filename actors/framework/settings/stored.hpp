#pragma once
#include "actors/framework/settings/fwd.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <set>

/// Support for the rows that the cluster stores.
namespace troupe::actors::settings {

/// Says where the values of a configuration come from. It is one of the configuration's options.
struct value_origins {
  std::map<std::string_view, bool> given{};    ///< By a flag, a variable or the configuration file
  std::set<std::string, std::less<>> stored{}; ///< By the cluster
};

/// Describes the file that a setting names. The cluster stores its content instead of its path.
struct file_format {
  /// The error must not quote a credential.
  error_or<> (*validate)(const std::string& content) = nullptr;
  /// Reads the file and embeds the files that it names. If null, the file is read as it is.
  error_or<std::string> (*read)(const std::string& path) = nullptr;
  /// The content is a YAML mapping from relative paths to the contents of files.
  bool is_directory = false;
};

extern const file_format ca_bundle_format;

/// Reads a regular file as UTF-8. A pipe is rejected, because its component could not read it again.
[[nodiscard]] error_or<std::string> read_setting_file(const std::string& path);
/// Returns what the cluster stores for a flag with this argument.
[[nodiscard]] error_or<std::string> stored_value(const setting& row, const std::string& argument);
/// Parses the content of a directory. Each path has the form DIRECTORY/FILE.
[[nodiscard]] error_or<std::map<std::string, std::string>> directory_files(const std::string& content);
/// Validates `value` as the flag would, and sets the row's field.
[[nodiscard]] error_or<> assign(const setting& row, std::string value);

} // namespace troupe::actors::settings
