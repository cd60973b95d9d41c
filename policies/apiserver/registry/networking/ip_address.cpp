#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/fields/networking_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

/// An address in the one form that it has by RFC 5952.
messages is_canonical_ip(std::string_view text) {
  auto wrong = is_ip(text);
  if (wrong.empty() && text != canonical_ip(text))
    wrong.push_back(fmt::format("must be in canonical form ({})", shown(canonical_ip(text))));
  return wrong;
}

void check_address(report& out, const json::object& body) {
  const auto parent = networkingv1::ip_address_field(body).spec().parent_ref();
  if (!parent) return out.required(parent);
  check_name_unless_empty(out, parent.group(), is_dns_subdomain);
  check_required_name(out, parent.resource(), is_path_segment);
  check_required_name(out, parent.name(), is_path_segment);
  check_name_unless_empty(out, parent.ns(), is_path_segment);
}

void check_address_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, networkingv1::ip_address_field(body).spec().parent_ref(),
                  networkingv1::ip_address_field(old).spec().parent_ref());
}

json::value address_parent(const row& r) {
  const auto parent = networkingv1::ip_address(r.body).spec().parent_ref();
  if (!parent) return "<none>";
  std::string out(parent.resource());
  if (!parent.group().empty()) out.append(1, '.').append(parent.group());
  if (!parent.ns().empty()) out.append(1, '/').append(parent.ns());
  return json::value(out.append(1, '/').append(parent.name()));
}

constexpr column address_columns[] = {
    name_column,
    {"ParentRef", "string", "", 0, "Object that the address is assigned to.", address_parent},
};

} // namespace

/// An address that is taken, and by whom.
kind ip_address_kind() {
  return {.valid = {.always = check_address, .update = check_address_update, .name = is_canonical_ip},
          .columns = table_columns<address_columns>};
}

} // namespace troupe::policies::kinds
