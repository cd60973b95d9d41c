#include "policies/diagnostics/inspector/target.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace schema = policies::schema;

/// Accepts NAME, NAME.GROUP and NAME.VERSION.GROUP, as kubectl does.
bool called(const schema::descriptor& type, std::string_view text) {
  const auto name = text.substr(0, text.find('.'));
  if (name.size() < text.size()) {
    const auto group = text.substr(name.size() + 1);
    if (group != type.gvk.group && group != type.gvk.version + "." + type.gvk.group) return false;
  }
  return name == type.resource.resource || name == type.singular || name == text::lower(type.gvk.kind) ||
         std::find(type.short_names.begin(), type.short_names.end(), name) != type.short_names.end();
}

} // namespace

const schema::descriptor* find_type(std::string_view text) {
  auto name = text::lower(text);
  for (auto& type : schema::registry::builtin().all())
    if (type.stored() && called(type, name)) return &type;
  return nullptr;
}

tl::expected<target, std::string> find_target(std::string_view text) {
  auto slash = text.find('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == text.size())
    return tl::make_unexpected(
        fmt::format("\"{}\" is not an object reference: use TYPE/NAME, such as pod/web-1", text));
  auto* type = find_type(text.substr(0, slash));
  if (!type)
    return tl::make_unexpected(fmt::format("the server doesn't have a resource type \"{}\"", text.substr(0, slash)));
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
