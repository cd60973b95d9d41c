#pragma once
#include "policies/apiserver/validation/report.hpp"
#include <functional>
#include <set>
#include <string>

namespace troupe::policies::validation {

/// The requests of a claim, by which its other parts refer to them: "name", or "name/alternative".
class device_request_names {
public:
  explicit device_request_names(const json::object& devices);

  /// Complains if the claim has no such request.
  void check(report& out, const field_path& at, std::string_view name) const;
  void check(report& out, const field_path& at, const json::array* names) const;

private:
  std::set<std::string, std::less<>> known_;
};

void check_device_selectors(report& out, const field_path& at, const json::array* selectors);
/// Parameters for the driver of a device.
void check_device_config(report& out, const field_path& at, const json::object& config);

} // namespace troupe::policies::validation
