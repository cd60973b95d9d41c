#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::kinds {

void set_failure_conditions(json::object& job_spec);
void warn_job_spec(texts& out, const field_path& at, const json::object& spec);

} // namespace troupe::policies::kinds

namespace troupe::policies::validation {

void check_job_spec(report& out, const field_path& at, const json::object& spec, bool);
void check_job(report& out, const json::object& body);
void check_job_update(report& out, const json::object& body, const json::object& old);
void check_job_status(report& out, const json::object& body, const json::object& old);

} // namespace troupe::policies::validation
