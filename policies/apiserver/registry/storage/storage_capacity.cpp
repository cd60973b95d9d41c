#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void check_storage_capacity(report& out, const json::object& body) {
  check_label_selector(out, field_path("nodeTopology"), api::object_at(body, {"nodeTopology"}));
  auto name = api::string_at(body, {"storageClassName"});
  out.invalid(field_path("storageClassName"), name, is_dns_subdomain(name));
  if (auto amount = api::quantity::parse(api::string_at(body, {"capacity"}, "0")); amount && amount->negative())
    out.invalid(field_path("capacity"), amount->text(), not_negative);
}

void check_storage_capacity_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"nodeTopology", "storageClassName"})
    if (!schema::equal_at(schema::builtin_type("storage.v1.CSIStorageCapacity"), body, old, {name}))
      out.invalid_shown(field_path(name), shown(api::find(body, {name})), immutable);
}

void warn_storage_capacity(texts& out, const change& c) {
  constexpr field_path at("nodeTopology");
  auto* selector = api::object_at(c.body, {"nodeTopology"});
  if (!selector) return;
  about_node_term(out, at, *selector, term_values::taken);
  for (auto& m : api::object_or_empty(*selector, {"matchLabels"}))
    if (auto advice = label_advice(m.key()); !advice.empty())
      out.push_back(fmt::format("nodeTopology.matchLabels.{}: {}", std::string_view(m.key()), advice));
}

} // namespace

kind csi_storage_capacity_kind() {
  return {.valid = {.always = check_storage_capacity, .update = check_storage_capacity_update},
          .warn = warn_storage_capacity};
}

} // namespace troupe::policies::kinds
