#pragma once
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::diagnostics {

struct diagnostics_options {
  bool allow_chaos = false;
};

void declare_settings(settings::table& table);

/// Returns the inspector and, if there are `seams`, the actor that injects faults.
[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory,
                                       inspector::inspector_config inspection,
                                       const std::shared_ptr<chaos::seams>& seams);

} // namespace troupe::actors::diagnostics
