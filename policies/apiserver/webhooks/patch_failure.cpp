#include "policies/apiserver/webhooks/patch_failure.hpp"
#include "policies/api/patch/json_patch.hpp"
#include <fmt/format.h>

namespace troupe::policies::webhooks {

patch_failure why_not(const api::json::value& object, const api::json::value& operations, const api::status& error) {
  auto* each = operations.if_array();
  if (!each || error.code != 422) return {error.message};
  // The first that fails, by halves: all before `good` apply.
  std::size_t good = 0;
  for (std::size_t bad = each->size(); bad - good > 1;) {
    const auto middle = (good + bad) / 2;
    (patch::apply_json_patch(object, api::json::array(each->begin(), each->begin() + middle)) ? good : bad) = middle;
  }
  const auto operation = api::string_at((*each)[good], {"op"});
  return {fmt::format("{} operation does not apply: {}", operation, api::string_at((*each)[good], {"path"})),
          operation == "test"};
}

} // namespace troupe::policies::webhooks
