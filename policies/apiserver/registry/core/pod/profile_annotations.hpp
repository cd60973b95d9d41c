#pragma once
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

/// Validates the seccomp and AppArmor annotations of a new pod or template. `at` is the path of the annotations.
/// Updates skip this, because earlier releases stored objects that break these rules.
void check_profile_annotations(report& out, const field_path& at, const corev1::pod_template_spec_field& pod);
/// Validates the seccomp annotations that an update of a pod adds or changes.
void check_changed_seccomp_annotations(report& out, const field_path& at, const json::object& annotations,
                                       const json::object& old);

} // namespace troupe::policies::validation
