#pragma once
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/store_client.hpp"
#include "policies/apiserver/pipeline/version_skew.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::apiserver {

/// Rejects a write, or adds warnings to it, if part of the control plane lacks a feature that it adds.
class skew_check {
public:
  skew_check(worker_env& env, const store_client& stores) : env_(env), stores_(stores) {}

  task<> admit(operation& op, std::string name, std::vector<policies::pipeline::newer_feature> features);

private:
  task<error_or<>> check_versions();

  worker_env& env_;
  const store_client& stores_;
  std::chrono::steady_clock::time_point upgraded_until_{}; ///< Keeps a burst of writes from rereading all records.
};

} // namespace troupe::actors::apiserver
