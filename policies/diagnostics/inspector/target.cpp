#include "policies/diagnostics/inspector/target.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

bool is_called(const schema::descriptor& type, std::string_view text) {
  const auto name = text.substr(0, text.find('.'));
  const auto is_name = [name](std::string_view own) { return text::iequals(own, name); };
  if (!is_name(type.resource.resource) && !is_name(type.singular) && !is_name(type.gvk.kind) &&
      std::ranges::none_of(type.short_names, is_name))
    return false;
  if (name.size() == text.size()) return true;
  const auto group = text::lower(text.substr(name.size() + 1));
  return group == type.gvk.group || group == type.gvk.version + "." + type.gvk.group;
}

const schema::descriptor* find_type(std::string_view text) {
  for (auto& type : schema::registry::builtin().all())
    if (type.stored() && is_called(type, text)) return &type;
  return nullptr;
}

error_or<target> find_target(std::string_view text,
                             const std::function<const schema::descriptor*(std::string_view)>& type_of) {
  auto slash = text.find('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == text.size())
    return failure(
        fmt::format("\"{}\" is not an object reference: use TYPE/NAME, such as pod/web-1", text));
  auto* type = type_of(text.substr(0, slash));
  if (!type)
    return failure(fmt::format("the server doesn't have a resource type \"{}\"", text.substr(0, slash)));
  return target{type, std::string(text.substr(slash + 1))};
}

std::string noted_name(const api::json::object& object) {
  auto* type = find_type(api::string_at(object, {"kind"}));
  if (!type) return {};
  constexpr std::string_view root = "/registry/";
  return api::storage_key(type->storage, {std::string(api::string_at(object, {"metadata", "namespace"})),
                                          std::string(api::string_at(object, {"metadata", "name"}))})
    .substr(root.size());
}

std::string path_of(const schema::descriptor& type, std::string_view ns, std::string_view name) {
  auto out = type.gvk.group.empty() ? fmt::format("/api/{}", type.gvk.version)
                                    : fmt::format("/apis/{}/{}", type.gvk.group, type.gvk.version);
  if (type.namespaced && !ns.empty()) out += fmt::format("/namespaces/{}", ns);
  out += "/" + type.resource.resource;
  return name.empty() ? out : fmt::format("{}/{}", out, name);
}

} // namespace troupe::policies::inspection
