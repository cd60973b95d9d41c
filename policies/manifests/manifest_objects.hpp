#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <set>
#include <string>
#include <vector>

/// Which objects the files in `<data-dir>/manifests` describe, and in which order they are applied.
namespace troupe::policies::manifests {

struct manifest_file {
  std::string name;              ///< Relative to the directory
  error_or<std::string> content; ///< The error says why the file could not be read.
};

struct manifest_object {
  std::string file;
  std::string title; ///< For messages, such as "Deployment web"
  api::json::object body;
};

struct manifest_error {
  std::string file, cause; ///< The cause can quote the file.
  std::string summary{};   ///< For users who cannot read the file. If it is empty, they get only the file's name.

  [[nodiscard]] std::string text() const { return file + ": " + cause; }
};

struct manifest_set {
  std::vector<manifest_object> objects;
  std::vector<manifest_error> errors;
  std::vector<manifest_error> skipped{}; ///< Files that are deliberately not applied
  std::set<std::string> parsed_files{};
};

/// Whether a file with this name is a manifest or its `.skip` marker. Hidden files, which editors create, are not.
[[nodiscard]] bool is_manifest_name(std::string_view name);

/// Returns Namespaces and CRDs first, and otherwise keeps the order. A file that cannot be parsed contributes no
/// objects. Of two objects with the same identity the first is used, because they would overwrite each other forever.
[[nodiscard]] manifest_set collect_manifests(const std::vector<manifest_file>& files);

/// Each entry has the `file`, `apiVersion`, `kind`, `metadata.namespace` and `metadata.name` of an object.
struct manifest_inventory {
  api::json::array defined; ///< Includes the earlier objects of files that are skipped or have errors.
  api::json::array removed; ///< The file still exists, but no file has the object. k3s would delete it.
};

/// Compares the files with earlier entries. The objects of a deleted file are forgotten, because k3s keeps them too.
[[nodiscard]] manifest_inventory compare_inventory(const api::json::array& earlier, const manifest_set& current);

} // namespace troupe::policies::manifests
