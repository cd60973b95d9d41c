#include "policies/api/views/autoscaling_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/workload.hpp"

namespace troupe::policies::kinds {

namespace {

constexpr column scale_columns[] = {
    {"Name", "string", "", 0, "Name of the object.", name_cell},
    desired_column,
    {"Available", "integer", "", 0, "Current number of replicas.",
     cell([](autoscalingv1::scale scale) { return scale.status().replicas(); })},
    age_column,
};

} // namespace

kind scale_kind() { return {.columns = table_columns<scale_columns>}; }

} // namespace troupe::policies::kinds
