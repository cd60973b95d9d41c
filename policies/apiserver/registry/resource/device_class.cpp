#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"

namespace troupe::policies::kinds {

kind device_class_kind() { return {.valid = {.always = check_device_class}, .columns = table_columns<name_and_age>}; }

} // namespace troupe::policies::kinds
