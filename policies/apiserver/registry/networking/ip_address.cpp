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
  constexpr field_path at("spec.parentRef");
  auto* parent = api::object_at(body, {"spec", "parentRef"});
  if (!parent) return out.required(at);
  check_name_unless_empty(out, at, *parent, "group", is_dns_subdomain);
  for (std::string_view name : {"resource", "name", "namespace"}) {
    auto value = api::string_at(*parent, {name});
    if (!value.empty())
      out.invalid(at / name, value, is_path_segment(value));
    else if (name != "namespace")
      out.required(at / name);
  }
}

void check_address_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, field_path("spec.parentRef"), api::find(body, {"spec", "parentRef"}),
                  api::find(old, {"spec", "parentRef"}));
}

json::value address_parent(const row& r) {
  auto* parent = object_at(r.body, {"spec", "parentRef"});
  if (!parent) return "<none>";
  auto group = string_at(*parent, {"group"}), space = string_at(*parent, {"namespace"});
  std::string out(string_at(*parent, {"resource"}));
  if (!group.empty()) out.append(1, '.').append(group);
  if (!space.empty()) out.append(1, '/').append(space);
  return json::value(out.append(1, '/').append(string_at(*parent, {"name"})));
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
