#include "policies/controller_manager/certificates/pod_request_cleaner.hpp"
#include "policies/api/pod_certificates.hpp"

namespace troupe::policies::controllers {

plan plan_pod_request_cleanup(const api::object_table& requests, const api::object_key& key, api::time_point now) {
  plan out;
  const auto request = requests.find(key);
  if (!request || request->deleting()) return out;
  const auto created = api::parse_time(api::string_at(request->metadata(), {"creationTimestamp"}));
  const auto due = created.value_or(api::time_point()) + std::chrono::minutes(15);
  if (now < due)
    out.look_again_after(due - now);
  else
    out.then(remove(trust::pod_requests_type, *request));
  return out;
}

} // namespace troupe::policies::controllers
