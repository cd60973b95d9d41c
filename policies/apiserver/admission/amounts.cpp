#include "policies/apiserver/admission/amounts.hpp"

namespace troupe::policies::admission {

namespace json = api::json;

resource_amounts pod_amounts(const json::object& pod, std::string_view list) {
  auto* spec = api::object_at(pod, {"spec"});
  if (!spec) return {};
  auto sum = defaulting::container_amounts(*spec, list);
  for (auto& [name, amount] : read_amounts(api::object_at(*spec, {"resources", list})))
    if (defaulting::fits_pod_level(name)) sum[name] = amount;
  auto overhead = read_amounts(api::object_at(*spec, {"overhead"}));
  // A pod without a limit stays without one.
  for (auto& [name, amount] : overhead)
    if (list == "requests" || (sum.contains(name) && !sum[name].zero())) sum[name] += amount;
  return sum;
}

std::string text_of(const resource_amounts& amounts) {
  std::string out;
  for (auto& [name, amount] : amounts)
    out += (out.empty() ? "" : ",") + name + "=" + amount.text();
  return out;
}

} // namespace troupe::policies::admission
