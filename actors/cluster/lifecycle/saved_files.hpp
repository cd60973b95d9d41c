#pragma once
#include "net/certificates/disk.hpp"
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors::cluster {

/// The copies from which a node repairs its identity. They are outside pki/, so that they survive its loss.
namespace recovery_file {
inline constexpr const char* instance = "recovery-cluster.json";
inline constexpr const char* roster = "recovery-roster.json";
inline constexpr const char* authority = "recovery-ca.crt";
/// The node's own credential, and the digests of all `pki_files`. It is deleted before the cluster's keys change.
inline constexpr const char* keys = "recovery-keys.json";
/// The repairs that the node has not reported yet. They can precede the start of its process.
inline constexpr const char* unreported = "recovery-unreported.json";
inline constexpr std::array all{instance, roster, authority, keys, unreported};
} // namespace recovery_file

inline constexpr std::array pki_files{"pki/ca.crt",        "pki/ca.key",       "pki/sa.key",    "pki/version",
                                      "pki/node.crt",      "pki/node.key",     "pki/admin.crt", "pki/admin.key",
                                      "pki/apiserver.crt", "pki/apiserver.key"};

struct file_damage {
  std::string name;  ///< Relative to the data directory
  std::string cause; ///< Such as "is missing"
};

/// The small files of a data directory. A method that writes throws a `command_error` if it fails.
struct saved_files {
  std::filesystem::path directory;
  net::certificates::disk& disk;

  /// Returns an empty string if the file is missing or unreadable. `damage` tells these cases apart.
  [[nodiscard]] std::string content(const std::string& name) const;
  /// Describes a file that has failed a check.
  [[nodiscard]] file_damage damage(const std::string& name) const;
  /// Copies what is left of the file to NAME.damaged-N. The first four versions and the latest one are kept.
  void set_aside(const std::string& name) const;
  /// Sets the file aside and replaces it.
  void restore(const std::string& name, std::string_view intact) const;

  /// Saves a repair until the node can report it.
  void note_repair(const file_damage& repaired) const;
  [[nodiscard]] std::vector<file_damage> take_noted_repairs() const;
};

} // namespace troupe::actors::cluster
