#include "actors/runtime/embedded/devices.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/runtime/cdi.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

tl::expected<void, std::string> add_cdi_devices(api::json::object& spec, const std::vector<std::string>& names) {
  if (names.empty()) return {};
  std::vector<api::json::value> descriptions;
  for (std::string directory : {"/etc/cdi", "/var/run/cdi"})
    for (auto& name : files::names(directory)) {
      if (!name.ends_with(".json") && !name.ends_with(".yaml")) continue;
      auto path = directory + "/" + name;
      auto document = policies::documents::document::read(files::read(path).value_or(""));
      if (document)
        descriptions.push_back(document->value());
      else
        spdlog::warn("runtime: bad_device_description why=\"{}\"", document.error().text(path));
    }
  return policies::oci::add_cdi(spec, names, descriptions, device_at);
}

} // namespace troupe::actors::runtime
