#pragma once
#include "actors/runtime/images/layer_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// The lower directories that show an image, topmost first; each is absolute or relative to `store.root()`.
///
/// Images share layers, so a layer cannot store what a directory without an entry inherits from the layers below.
/// If the image has such directories, or no layers, an extra layer with them is created at `scratch`.
[[nodiscard]] error_or<std::vector<std::string>>
stack_layers(const layer_store& store, const std::vector<std::string>& diff_ids, const std::string& scratch);

struct overlay_mount {
  std::string base;                ///< Relative lower directories are below this one.
  std::vector<std::string> lowers; ///< Topmost first.
  std::string upper, work;         ///< Empty for a read-only mount, which also allows no executables or devices.
  std::string target;
};
[[nodiscard]] error_or<> mount_overlay(overlay_mount overlay);

} // namespace troupe::actors::runtime
