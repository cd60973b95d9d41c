#pragma once
#include "tools/import/volume_survey.hpp"
#include "tools/kubectl/command.hpp"
#include <filesystem>

namespace troupe::tools::kubectl::importing {

/// Copies a local-path volume into the node on this host. Call `copy`, and then `publish`.
/// Pods need both the PersistentVolume and the published directory, so they never see a partial copy.
struct volume_import {
  json::value volume{};   ///< Null if there is nothing to copy here
  std::string remark{};   ///< Empty if the volume has been imported before
  std::string conflict{}; ///< Set if an earlier copy may lack changes of the source
  std::filesystem::path source{}, draft{}, target{};

  void copy() const;
  void publish(session& s) const;
};

/// `original` is the PersistentVolume in the source, if it has one. Changes nothing, and throws if a copy is unsafe.
[[nodiscard]] volume_import plan_volume_import(session& s, const item& claim, view original, view storage_class,
                                               space_budget& space);

} // namespace troupe::tools::kubectl::importing
