#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/defaulting/kinds.hpp"

namespace troupe::policies::defaulting {

void set_flow_schema(json::object& body) {
  if (auto* spec = object_in(body, "spec")) fill_zero(*spec, "matchingPrecedence", 1000);
}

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

} // namespace troupe::policies::defaulting
