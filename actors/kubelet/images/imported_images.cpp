#include "actors/kubelet/images/imported_images.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/api/stored_json.hpp"
#include <filesystem>

namespace troupe::actors::kubelet {

error_or<std::set<std::string>> imported_images(const std::string& data_dir) {
  std::set<std::string> names;
  std::vector<std::string> archives;
  std::error_code error;
  for (std::filesystem::directory_iterator it(data_dir + "/import", error), end; !error && it != end;
       it.increment(error))
    archives.push_back(it->path().filename());
  if (error && error != std::errc::no_such_file_or_directory)
    return failure("no image is removed, because " + data_dir + "/import is unreadable: " + error.message());
  const auto file = data_dir + "/image-imports.json";
  if (archives.empty() || (!std::filesystem::exists(file, error) && !error)) return names;
  const auto record = api::parse_stored(runtime::files::read(file).value_or(""));
  if (!record.is_object())
    return failure("no image is removed, because " + file + " is unreadable; a restart rebuilds it");
  for (const auto& archive : archives)
    for (const auto& name : api::list_at(record, {archive, "images"}))
      if (name.is_string()) names.emplace(name.get_string());
  return names;
}

} // namespace troupe::actors::kubelet
