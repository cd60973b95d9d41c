#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void check_storage_capacity(report& out, const json::object& body) {
  const auto root = storagev1::csi_storage_capacity_field(body);
  check_label_selector(out, root.node_topology());
  check_format(out, root.storage_class_name(), is_dns_subdomain);
  if (auto amount = api::quantity::parse(root.capacity().value_or("0")); amount && amount->negative())
    out.invalid(root.capacity(), amount->text(), not_negative);
}

void check_storage_capacity_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"nodeTopology", "storageClassName"})
    if (!schema::equal_at(schema::builtin_type("storage.v1.CSIStorageCapacity"), body, old, {name}))
      out.invalid_shown(field_path(name), shown(api::find(body, {name})), immutable);
}

void warn_storage_capacity(texts& out, const change& c) {
  const auto selector = storagev1::csi_storage_capacity_field(c.body).node_topology();
  if (!selector) return;
  about_node_term(out, selector, selector.document(), term_values::taken);
  for (const auto& m : selector.match_labels().document())
    if (auto advice = label_advice(m.key()); !advice.empty())
      out.push_back(fmt::format("nodeTopology.matchLabels.{}: {}", std::string_view(m.key()), advice));
}

} // namespace

kind csi_storage_capacity_kind() {
  return {.valid = {.always = check_storage_capacity, .update = check_storage_capacity_update},
          .warn = warn_storage_capacity};
}

} // namespace troupe::policies::kinds
