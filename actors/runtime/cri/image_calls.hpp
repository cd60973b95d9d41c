#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "net/cri/client.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <vector>

/// The images of a container runtime. All calls block; errors are the runtime's, as Go prints them.
namespace troupe::actors::cri {

using image_list = std::vector<runtime::image_info>;

[[nodiscard]] error_or<std::optional<runtime::image_info>> find_image(net::cri::client& client,
                                                                      const std::string& name);
/// With each of the credentials, then without.
[[nodiscard]] error_or<std::optional<runtime::image_info>>
pull_image(net::cri::client& client, const runtime::pull_request& wanted, const std::stop_token& stop = {});
[[nodiscard]] error_or<image_list> list_images(net::cri::client& client);
/// One that is not there is fine.
[[nodiscard]] error_or<> remove_image(net::cri::client& client, const std::string& name);
[[nodiscard]] error_or<runtime::disk_usage> usage_of_images(net::cri::client& client);

/// Loads an OCI layout directory, an OCI archive or a docker-save archive into the runtime behind `endpoint`; the names
/// loaded. The interface has no such call: it is containerd's own program that does it.
[[nodiscard]] error_or<std::vector<std::string>> import_image(const std::string& endpoint, const std::string& path);

/// The names in what that program prints.
[[nodiscard]] std::vector<std::string> imported_names(std::string_view output);

} // namespace troupe::actors::cri
