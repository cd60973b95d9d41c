#include "policies/api/list_index.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

void check_node_driver(report& out, const storagev1::csi_node_driver_field& driver, std::set<std::string_view>& names) {
  constexpr std::size_t id_bytes_max = 256;
  const auto name = driver.name(), id = driver.node_id();
  check_driver_name(out, name, *name);
  check_required(out, id);
  if ((*id).size() > id_bytes_max) out.invalid(id, "must be 256 characters or less");
  check_not_negative(out, driver.allocatable().count());
  if (!names.insert(*name).second) out.duplicate(name);
  std::set<std::string_view> keys;
  for (const auto& key : driver.topology_keys()) {
    if (key.empty()) out.required(driver);
    if (!keys.insert(*key).second) out.duplicate(driver, *key);
    out.invalid(driver, *key, is_qualified_name(*key));
  }
}

void check_csi_node(report& out, const json::object& body) {
  std::set<std::string_view> names;
  for (const auto& driver : storagev1::csi_node_field(body).spec().drivers())
    check_node_driver(out, driver, names);
}

void check_csi_node_update(report& out, const json::object& body, const json::object& old) {
  // A driver may come, go and say how many volumes it takes; it doesn't change otherwise.
  auto lasting = [](const json::object& driver) {
    auto rest = driver;
    rest.erase("allocatable");
    return json::value(std::move(rest));
  };
  const auto list = storagev1::csi_node_field(body).spec().drivers();
  const api::list_index drivers(list.if_array(), {"name"});
  for (const auto& before : storagev1::csi_node_field(old).spec().drivers()) {
    auto* driver = drivers.find(*before.name());
    if (!driver || out.full()) continue;
    auto now = lasting(*driver), was = lasting(before.document());
    check_immutable(out, list, &now, &was);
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
