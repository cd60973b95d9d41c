#include "policies/framework/controller/change_fingerprint.hpp"
#include "policies/api/schema/fingerprint.hpp"

namespace troupe::policies::controllers {

namespace {

bool is_bookkeeping(std::string_view key) {
  return key == "resourceVersion" || key == "managedFields" || key == "generation" || key == "lastTransitionTime" ||
         key == "lastUpdateTime" || key == "timeAdded";
}

/// Without this mixing, small changes of two numbers could cancel out in a sum.
std::uint64_t at_position(std::uint64_t position, std::uint64_t change) {
  const auto product = (position ^ change) * 0x9e3779b97f4a7c15U;
  return change == 0 ? 0 : product ^ (product >> 32U);
}

/// Writers put conditions in different orders. The limit keeps the search from being quadratic.
const api::json::value* counterpart(const api::json::array& before, const api::json::value& item, std::size_t index) {
  constexpr std::size_t conditions_max = 32;
  if (const auto type = api::string_at(item, {"type"}); !type.empty() && before.size() <= conditions_max)
    for (const auto& each : before)
      if (api::string_at(each, {"type"}) == type && api::find(each, {"status"})) return &each;
  return before.if_contains(index);
}

std::uint64_t value_change(const api::json::value* before, const api::json::value& after) {
  if (const auto* object = after.if_object()) {
    const auto* old = before ? before->if_object() : nullptr;
    return old ? change_fingerprint(*old, *object) : change_fingerprint({}, *object) + 1;
  }
  if (const auto* items = after.if_array()) {
    const auto* old = before ? before->if_array() : nullptr;
    std::uint64_t sum = old && old->size() == items->size() ? 0 : items->size() + 1;
    for (std::size_t i = 0; i < items->size(); ++i)
      sum += at_position(~i, value_change(old ? counterpart(*old, (*items)[i], i) : nullptr, (*items)[i]));
    return sum;
  }
  if (before && *before == after) return 0;
  return after.is_string() ? std::hash<std::string_view>{}(after.get_string())
                           : std::hash<std::string>{}(api::json::serialize(after));
}

} // namespace

std::uint64_t change_fingerprint(const api::json::object& before, const api::json::object& after,
                                 std::string_view ignored_member) {
  const auto counts = [&](std::string_view key) { return key != ignored_member && !is_bookkeeping(key); };
  std::uint64_t sum = 0; // The order of the members does not matter.
  for (const auto& member : after)
    if (counts(member.key()))
      sum += at_position(schema::fingerprint(member.key()),
                         value_change(before.if_contains(member.key()), member.value()));
  for (const auto& member : before)
    if (counts(member.key()) && !after.contains(member.key())) sum += schema::fingerprint(member.key());
  return sum;
}

} // namespace troupe::policies::controllers
