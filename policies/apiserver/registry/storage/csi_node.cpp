#include "policies/api/list_index.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

void check_node_driver(report& out, const field_path& at, const json::object& driver,
                       std::set<std::string_view>& names) {
  constexpr std::size_t id_bytes_max = 256;
  auto name = api::string_at(driver, {"name"}), id = api::string_at(driver, {"nodeID"});
  check_driver_name(out, at / "name", name);
  check_required(out, at, driver, "nodeID");
  if (id.size() > id_bytes_max) out.invalid(at / "nodeID", id, "must be 256 characters or less");
  if (auto* limits = api::object_at(driver, {"allocatable"}))
    check_not_negative(out, at / "allocatable", *limits, "count");
  if (!names.insert(name).second) out.duplicate(at / "name", name);
  std::set<std::string_view> keys;
  for (const auto key : strings_in(api::array_at(driver, {"topologyKeys"}))) {
    if (key.empty()) out.required(at);
    if (!keys.insert(key).second) out.duplicate(at, key);
    out.invalid(at, key, is_qualified_name(key));
  }
}

void check_csi_node(report& out, const json::object& body) {
  std::set<std::string_view> names;
  for (const auto& [at, driver] : objects_in(spec_at / "drivers", api::array_at(spec_of(body), {"drivers"})))
    check_node_driver(out, at, driver, names);
}

void check_csi_node_update(report& out, const json::object& body, const json::object& old) {
  // A driver may come, go and say how many volumes it takes; it doesn't change otherwise.
  auto lasting = [](const json::object& driver) {
    auto rest = driver;
    rest.erase("allocatable");
    return json::value(std::move(rest));
  };
  const api::list_index drivers(api::array_at(spec_of(body), {"drivers"}), {"name"});
  for (const auto& before : objects_in(api::array_at(spec_of(old), {"drivers"}))) {
    auto* driver = drivers.find(api::string_at(before, {"name"}));
    if (!driver || out.full()) continue;
    auto now = lasting(*driver), was = lasting(before);
    check_immutable(out, spec_at / "drivers", &now, &was);
  }
}

constexpr column csi_node_columns[] = {
    name_column,
    {"Drivers", "integer", "", 0, "Number of drivers on the node.",
     [](const row& r) -> json::value { return count_at(r.body, {"spec", "drivers"}); }},
    age_column,
};

} // namespace

kind csi_node_kind() {
  return {.valid = {.always = check_csi_node, .update = check_csi_node_update},
          .columns = table_columns<csi_node_columns>};
}

} // namespace troupe::policies::kinds
