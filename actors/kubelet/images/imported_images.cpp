#include "actors/kubelet/images/imported_images.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/api/stored_json.hpp"

namespace troupe::actors::kubelet {

tl::expected<std::set<std::string>, std::string> imported_images(const std::string& data_dir) {
  std::set<std::string> names;
  const auto archives = runtime::files::names(data_dir + "/import");
  const auto file = data_dir + "/image-imports.json";
  if (archives.empty() || !runtime::files::exists(file)) return names;
  const auto record = api::parse_stored(runtime::files::read(file).value_or(""));
  if (!record.is_object())
    return tl::unexpected("no image is removed, because " + file + " is unreadable; a restart rebuilds it");
  for (const auto& archive : archives)
    if (const auto* images = api::array_at(record, {archive, "images"}))
      for (const auto& name : *images)
        if (name.is_string()) names.emplace(name.get_string());
  return names;
}

} // namespace troupe::actors::kubelet
