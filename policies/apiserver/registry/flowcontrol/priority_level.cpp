#include "policies/api/views/flowcontrol_v1.hpp"
#include "policies/apiserver/fields/flowcontrol_v1.hpp"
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

void check_share(report& out, const int_field& shares, const int_field& lendable) {
  if (*shares < 0) out.invalid(shares, "must be a non-negative integer");
  if (*lendable < 0 || *lendable > 100) out.invalid(lendable, "must be between 0 and 100, inclusive");
}

void check_queues(report& out, const flowcontrolv1::queuing_configuration_field& queuing) {
  constexpr std::int64_t queues_max = 10'000'000, hash_bits = 60;
  const auto length = queuing.queue_length_limit(), queues = queuing.queues(), hand = queuing.hand_size();
  if (*length <= 0) out.invalid(length, "must be positive");
  if (*queues <= 0) out.invalid(queues, "must be positive");
  if (*queues > queues_max) out.invalid(queues, fmt::format("must not be greater than {}", queues_max));
  if (*hand <= 0) return out.invalid(hand, "must be positive");
  if (*hand > *queues) return out.invalid(hand, fmt::format("should not be greater than queues ({})", *queues));
  // A flow is dealt its queues by the bits of one hash.
  if (std::ceil(std::log2(static_cast<double>(*queues)) * static_cast<double>(*hand)) > hash_bits)
    out.invalid(hand, fmt::format("required entropy bits of deckSize {} and handSize {} should not be greater than {}",
                                  *queues, *hand, hash_bits));
}

void check_limited(report& out, const flowcontrolv1::limited_priority_level_configuration_field& level) {
  if (!level) return out.required(level, "must not be empty when type is Limited");
  check_share(out, level.nominal_concurrency_shares(), level.lendable_percent());
  if (const auto percent = level.borrowing_limit_percent(); *percent < 0)
    out.invalid(percent, "if specified, must be a non-negative integer");
  const auto type = level.limit_response().type();
  const auto queuing = level.limit_response().queuing();
  check_one_of(out, type, {"Queue", "Reject"});
  if (type == "Reject" && queuing) out.forbidden(queuing, "must be nil if limited.limitResponse.type is not Limited");
  if (type != "Queue") return;
  if (!queuing) return out.required(queuing, "must not be empty if limited.limitResponse.type is Limited");
  check_queues(out, queuing);
}

void check_priority_level(report& out, const json::object& body) {
  const auto level = flowcontrolv1::priority_level_configuration_field(body);
  const auto type = level.spec().type();
  const auto exempt = level.spec().exempt();
  const auto limited = level.spec().limited();
  if ((level.metadata().name() == "exempt") != (type == "Exempt"))
    out.invalid(type, "must be 'Exempt' if and only if `name` is 'exempt'");
  check_one_of(out, type, {"Exempt", "Limited"});
  if (type == "Exempt") {
    if (limited) out.forbidden(limited, "must be nil if the type is not Limited");
    check_share(out, exempt.nominal_concurrency_shares(), exempt.lendable_percent());
  } else if (type == "Limited") {
    if (exempt) out.forbidden(exempt, "must be nil if the type is Limited");
    check_limited(out, limited);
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
