#pragma once
#include "policies/api/resource.hpp"

namespace troupe::policies::pipeline {

/// Whether the informers of a type may continue without an object that cannot be decrypted or decoded. Otherwise, they
/// keep their last state until it is readable or deleted, because their subscribers would act on its absence.
[[nodiscard]] bool informers_may_omit_unreadable(const api::group_resource& type);

} // namespace troupe::policies::pipeline
