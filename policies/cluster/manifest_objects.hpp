#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

/// Which objects the files in `<data-dir>/manifests` describe, and in which order they are applied.
namespace troupe::policies::cluster {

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
  std::string file, cause;

  [[nodiscard]] std::string text() const { return file + ": " + cause; }
};

struct manifest_set {
  std::vector<manifest_object> objects;
  std::vector<manifest_error> errors;
  std::vector<manifest_error> skipped{}; ///< Files that are deliberately not applied
};

/// Whether a file with this name is a manifest or its `.skip` marker. Hidden files, which editors create, are not.
[[nodiscard]] bool is_manifest_name(std::string_view name);

/// Returns Namespaces and CRDs first, and otherwise keeps the order. A file that cannot be parsed contributes no
/// objects. Of two objects with the same identity the first is used, because they would overwrite each other forever.
[[nodiscard]] manifest_set collect_manifests(const std::vector<manifest_file>& files);

} // namespace troupe::policies::cluster
