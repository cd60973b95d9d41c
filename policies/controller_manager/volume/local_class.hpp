#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// While local storage is disabled, a StorageClass of Troupe's provisioner is not the default. The class stays, because
/// its volumes need it to grow. It becomes the default again when local storage is enabled, unless there is another.
[[nodiscard]] plan plan_local_class(const api::object_table& classes, const api::object_key& key, bool enabled);

} // namespace troupe::policies::controllers
