#include "policies/api/devices/taints.hpp"

namespace troupe::policies::dra {

bool tolerates(resourcev1::device_toleration toleration, resourcev1::device_taint taint) {
  return (toleration.effect().empty() || toleration.effect() == taint.effect()) &&
         (toleration.key().empty() || toleration.key() == taint.key()) &&
         (toleration.operator_() == "Exists" || toleration.value() == taint.value());
}

bool rule_selects(resourcev1::device_taint_rule rule, std::string_view driver, std::string_view pool_name,
                  std::string_view device_name) {
  const auto wanted = rule.spec().device_selector();
  return wanted && wanted.driver().value_or(driver) == driver && wanted.pool().value_or(pool_name) == pool_name &&
         wanted.device().value_or(device_name) == device_name;
}

} // namespace troupe::policies::dra
