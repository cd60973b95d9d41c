#include "policies/api/resource.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>

namespace troupe::api {

namespace {

constexpr std::string_view escaped_byte_marker = "\xef\xbf\xbd~";

std::string stored_name(const std::string& served) {
  auto out = served;
  for (auto at = out.find(escaped_byte_marker); at != out.npos; at = out.find(escaped_byte_marker, at + 1))
    if (const auto byte = text::percent_decode("%" + out.substr(at + escaped_byte_marker.size(), 2)))
      out.replace(at, escaped_byte_marker.size() + 2, *byte);
  // Escapes of valid text stay as they are, so that two names never share a key.
  return served_name(out) == served ? out : served;
}

} // namespace

std::string served_name(std::string_view stored) {
  std::string out;
  for (auto at = text::find_invalid_utf8(stored); at != stored.npos; at = text::find_invalid_utf8(stored)) {
    out += fmt::format("{}{}{:02X}", stored.substr(0, at), escaped_byte_marker, static_cast<unsigned char>(stored[at]));
    stored.remove_prefix(at + 1);
  }
  out += stored;
  return out;
}

std::string group_resource::text() const { return group.empty() ? resource : resource + "." + group; }

group_resource parse_group_resource(std::string_view text) {
  auto dot = std::min(text.find('.'), text.size());
  return {std::string(text.substr(std::min(dot + 1, text.size()))), std::string(text.substr(0, dot))};
}

std::string group_version_kind::api_version() const { return group.empty() ? version : group + "/" + version; }

group_version_kind group_version_kind::parse(std::string_view api_version, std::string_view kind) {
  auto slash = api_version.find('/');
  if (slash == std::string_view::npos) return {"", std::string(api_version), std::string(kind)};
  return {std::string(api_version.substr(0, slash)), std::string(api_version.substr(slash + 1)), std::string(kind)};
}

std::string object_key::text() const { return ns.empty() ? name : ns + "/" + name; }

std::string storage_prefix(const group_resource& type, std::string_view ns) {
  std::string out;
  out.reserve(95); // Most callers append a name.
  out.append("/registry/").append(type.resource);
  if (!type.group.empty()) out.append(".").append(type.group);
  out.push_back('/');
  if (!ns.empty()) out.append(ns).push_back('/');
  return out;
}

std::string storage_key(const group_resource& type, const object_key& key) {
  if (key.name.find(escaped_byte_marker) == std::string::npos) return storage_prefix(type, key.ns) + key.name;
  return storage_prefix(type, key.ns) + stored_name(key.name);
}

object_key parse_storage_key(const group_resource& type, std::string_view key) {
  key.remove_prefix(std::min(key.size(), storage_prefix(type).size()));
  auto slash = key.find('/');
  if (slash == std::string_view::npos) return {"", served_name(key)};
  return {std::string(key.substr(0, slash)), served_name(key.substr(slash + 1))};
}

} // namespace troupe::api
