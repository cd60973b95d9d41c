#pragma once
#include "policies/apiserver/fields/batch_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

void set_failure_conditions(json::object& job_spec);
void warn_job_spec(texts& out, const batchv1::job_spec_field& spec);

} // namespace troupe::policies::kinds

namespace troupe::policies::validation {

void check_job_spec(report& out, const batchv1::job_spec_field& spec);
/// podFailurePolicy and podReplacementPolicy of a JobSpec.
void check_failure_policy(report& out, const batchv1::job_spec_field& spec);
/// successPolicy of a JobSpec.
void check_success_policy(report& out, const batchv1::job_spec_field& spec);
/// Number of indexes in a list as "0,2-4", or nothing if it is no such list below `completions`.
[[nodiscard]] std::optional<std::int64_t> count_indexes(std::string_view list, std::int64_t completions);

void check_job(report& out, const json::object& body);
void check_job_update(report& out, const json::object& body, const json::object& old);
void check_job_status(report& out, const json::object& body, const json::object& old);

} // namespace troupe::policies::validation
