#pragma once
#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <functional>
#include <set>
#include <string>

namespace troupe::policies::validation {

/// The requests of a claim, by which its other parts refer to them: "name", or "name/alternative".
class device_request_names {
public:
  explicit device_request_names(const resourcev1::device_claim_field& devices);

  /// Complains if the claim has no such request.
  void check(report& out, const string_field& name) const;
  void check(report& out, const list_field<string_field>& names) const;

private:
  std::set<std::string, std::less<>> known_;
};

void check_device_class(report& out, const json::object& body);
void check_resource_claim(report& out, const json::object& body);
void check_resource_claim_update(report& out, const json::object& body, const json::object& old);
void check_resource_claim_template_update(report& out, const json::object& body, const json::object& old);
void check_resource_claim_template(report& out, const json::object& body);
void check_resource_claim_status(report& out, const json::object& body, const json::object& old);

} // namespace troupe::policies::validation
