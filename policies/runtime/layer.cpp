#include "policies/runtime/layer.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::oci {

std::optional<std::string> safe_path(std::string_view path) {
  if (path.find('\0') != std::string_view::npos) return std::nullopt;
  auto parts = text::split(path, '/');
  if (std::ranges::count(parts, "..") > 0) return std::nullopt;
  std::erase_if(parts, [](std::string_view part) { return part.empty() || part == "."; });
  return text::join(parts, "/");
}

layer_entry classify(std::string_view safe) {
  auto slash = safe.rfind('/');
  auto dir = slash == std::string_view::npos ? std::string_view{} : safe.substr(0, slash);
  auto name = slash == std::string_view::npos ? safe : safe.substr(slash + 1);
  if (!name.starts_with(".wh.")) return {entry_kind::plain, std::string(safe)};
  if (name == ".wh..wh..opq") return {entry_kind::opaque, std::string(dir)};
  if (name.starts_with(".wh..wh.")) return {entry_kind::reserved, std::string(safe)};
  auto gone = name.substr(4);
  if (gone.empty() || gone == "." || gone == "..") return {entry_kind::reserved, std::string(safe)};
  std::string path(dir);
  if (!path.empty()) path += '/';
  path += gone;
  return {entry_kind::whiteout, std::move(path)};
}

} // namespace troupe::policies::oci
