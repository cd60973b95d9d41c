#pragma once
#include "policies/text/error.hpp"
#include "tools/client/api_client.hpp"

namespace troupe::tools::bench {

/// A namespace for a measurement: made if it is missing, and then removed at the end.
class bench_namespace {
public:
  [[nodiscard]] static error_or<bench_namespace> open(api_client& api, const std::string& name);
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  /// Removes what the run made (objects of `resources`, like "configmaps" or "apps/deployments", with the run's label),
  /// and the namespace if it was made here. The error is a sentence.
  [[nodiscard]] error_or<> clean_up(api_client& api, const std::string& run, const std::vector<std::string>& resources);

private:
  bench_namespace(std::string name, bool made) : name_(std::move(name)), made_(made) {}
  std::string name_;
  bool made_;
};

/// The path of a resource's collection: "configmaps" is of the core group, "apps/deployments" of apps/v1.
[[nodiscard]] std::string collection(const std::string& resource, const std::string& name_space);

} // namespace troupe::tools::bench
