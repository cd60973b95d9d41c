#include "policies/api/views/flowcontrol_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/flowcontrol/conditions.hpp"
#include <cmath>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_priority_level(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  if (auto* exempt = object_in(*spec, "exempt")) {
    fill_absent(*exempt, "nominalConcurrencyShares", 0);
    fill_absent(*exempt, "lendablePercent", 0);
  }
  auto* limited = object_in(*spec, "limited");
  if (!limited) return;
  fill_absent(*limited, "nominalConcurrencyShares", 30);
  fill_absent(*limited, "lendablePercent", 0);
  auto* response = object_in(*limited, "limitResponse");
  auto* queuing = response ? object_in(*response, "queuing") : nullptr;
  if (!queuing) return;
  fill_zero(*queuing, "handSize", 8);
  fill_zero(*queuing, "queues", 64);
  fill_zero(*queuing, "queueLengthLimit", 50);
}

void check_share(report& out, const field_path& at, const json::object& level) {
  if (auto shares = api::int_at(level, {"nominalConcurrencyShares"}); shares < 0)
    out.invalid(at / "nominalConcurrencyShares", shares, "must be a non-negative integer");
  if (auto percent = api::int_at(level, {"lendablePercent"}); percent < 0 || percent > 100)
    out.invalid(at / "lendablePercent", percent, "must be between 0 and 100, inclusive");
}

void check_queues(report& out, const field_path& at, const json::object& queuing) {
  constexpr std::int64_t queues_max = 10'000'000, hash_bits = 60;
  auto length = api::int_at(queuing, {"queueLengthLimit"}), queues = api::int_at(queuing, {"queues"}),
       hand = api::int_at(queuing, {"handSize"});
  if (length <= 0) out.invalid(at / "queueLengthLimit", length, "must be positive");
  if (queues <= 0)
    out.invalid(at / "queues", queues, "must be positive");
  else if (queues > queues_max)
    out.invalid(at / "queues", queues, fmt::format("must not be greater than {}", queues_max));
  if (hand <= 0) return out.invalid(at / "handSize", hand, "must be positive");
  if (hand > queues)
    return out.invalid(at / "handSize", hand, fmt::format("should not be greater than queues ({})", queues));
  // A flow is dealt its queues by the bits of one hash.
  if (std::ceil(std::log2(static_cast<double>(queues)) * static_cast<double>(hand)) > hash_bits)
    out.invalid(at / "handSize", hand,
                fmt::format("required entropy bits of deckSize {} and handSize {} should not be greater than {}",
                            queues, hand, hash_bits));
}

void check_limited(report& out, const field_path& at, const json::object& level) {
  check_share(out, at, level);
  if (auto percent = api::int_at(level, {"borrowingLimitPercent"}); percent < 0)
    out.invalid(at / "borrowingLimitPercent", percent, "if specified, must be a non-negative integer");
  auto response_at = at / "limitResponse";
  auto queuing_at = response_at / "queuing";
  auto type = api::string_at(level, {"limitResponse", "type"});
  auto* queuing = api::object_at(level, {"limitResponse", "queuing"});
  check_one_of(out, response_at / "type", type, {"Queue", "Reject"});
  if (type == "Reject" && queuing)
    out.forbidden(queuing_at, "must be nil if limited.limitResponse.type is not Limited");
  if (type != "Queue") return;
  if (queuing)
    check_queues(out, queuing_at, *queuing);
  else
    out.required(queuing_at, "must not be empty if limited.limitResponse.type is Limited");
}

void check_priority_level(report& out, const json::object& body) {
  auto type = api::string_at(body, {"spec", "type"});
  auto *exempt = api::object_at(body, {"spec", "exempt"}), *limited = api::object_at(body, {"spec", "limited"});
  auto exempt_at = spec_at / "exempt", limited_at = spec_at / "limited";
  if ((api::string_at(body, {"metadata", "name"}) == "exempt") != (type == "Exempt"))
    out.invalid(spec_at / "type", type, "must be 'Exempt' if and only if `name` is 'exempt'");
  check_one_of(out, spec_at / "type", type, {"Exempt", "Limited"});
  if (type == "Exempt") {
    if (limited) out.forbidden(limited_at, "must be nil if the type is not Limited");
    if (exempt) check_share(out, exempt_at, *exempt);
  } else if (type == "Limited") {
    if (exempt) out.forbidden(exempt_at, "must be nil if the type is Limited");
    if (limited)
      check_limited(out, limited_at, *limited);
    else
      out.required(limited_at, "must not be empty when type is Limited");
  }
}

template <char member> json::value queuing_cell(const row& r) {
  constexpr std::string_view name = member == 'q' ? "queues" : member == 'h' ? "handSize" : "queueLengthLimit";
  return json::value(scalar_text(find(r.body, {"spec", "limited", "limitResponse", "queuing", name}), "<none>"));
}

constexpr column level_columns[] = {
    name_column,
    {"Type", "string", "", 0, "Exempt or Limited.",
     cell([](flowcontrolv1::priority_level_configuration level) { return level.spec().type(); })},
    {"NominalConcurrencyShares", "string", "", 0, "The level's share of the server's concurrency limit.",
     [](const row& r) {
       return json::value(scalar_text(find(r.body, {"spec", "limited", "nominalConcurrencyShares"}), "<none>"));
     }},
    {"Queues", "string", "", 0, "Number of queues.", queuing_cell<'q'>},
    {"HandSize", "string", "", 0, "How many queues a flow is spread over.", queuing_cell<'h'>},
    {"QueueLengthLimit", "string", "", 0, "Maximum number of requests in one queue.", queuing_cell<'l'>},
    age_column,
};

} // namespace

kind priority_level_configuration_kind() {
  return {.defaults = set_priority_level,
          .valid = {.always = check_priority_level, .status = check_flow_status},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<level_columns>};
}

} // namespace troupe::policies::kinds
