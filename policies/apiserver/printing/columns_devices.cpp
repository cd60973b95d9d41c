#include "policies/apiserver/printing/cells.hpp"

namespace troupe::policies::printing {

namespace {

using api::array_at, api::find, api::string_at;

json::value claim_state(const row& r) {
  bool deleted = find(r.body, {"metadata", "deletionTimestamp"});
  std::string out = deleted ? "deleted" : "";
  if (!api::object_at(r.body, {"status", "allocation"})) return json::value(deleted ? out : "pending");
  out += deleted ? ",allocated" : "allocated";
  if (auto* users = array_at(r.body, {"status", "reservedFor"}); users && !users->empty()) out += ",reserved";
  return json::value(out);
}

constexpr column device_claim_columns[] = {
    name_column,
    {"State", "string", "", 0, "Allocation state of the claim.", claim_state},
    age_column,
};

constexpr column named_columns[] = {name_column, age_column};

constexpr column device_slice_columns[] = {
    name_column,
    {"Node", "string", "", 0, "Node of the devices.",
     [](const row& r) {
       return json::value(string_at(r.body, {"spec", "nodeName"}));
     }},
    {"Driver", "string", "", 0, "Driver of the devices.",
     [](const row& r) {
       return json::value(string_at(r.body, {"spec", "driver"}));
     }},
    {"Pool", "string", "", 0, "Pool of the devices.",
     [](const row& r) {
       return json::value(string_at(r.body, {"spec", "pool", "name"}));
     }},
    age_column,
};

} // namespace

constinit const columns of::resource_claim = device_claim_columns;
constinit const columns of::resource_claim_template = named_columns;
constinit const columns of::device_class = named_columns;
constinit const columns of::resource_slice = device_slice_columns;

} // namespace troupe::policies::printing
