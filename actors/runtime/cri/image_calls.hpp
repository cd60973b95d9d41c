#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "net/cri/client.hpp"
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

/// The images of a container runtime. All calls block; errors are the runtime's, as Go prints them.
namespace troupe::actors::cri {

template <class T> using outcome = tl::expected<T, std::string>;
using image_list = std::vector<runtime::image_info>;

[[nodiscard]] outcome<std::optional<runtime::image_info>> find_image(net::cri::client& client, const std::string& name);
/// With each of the credentials, then without.
[[nodiscard]] outcome<std::optional<runtime::image_info>> pull_image(net::cri::client& client,
                                                                     const runtime::pull_request& wanted);
[[nodiscard]] outcome<image_list> list_images(net::cri::client& client);
/// One that is not there is fine.
[[nodiscard]] outcome<void> remove_image(net::cri::client& client, const std::string& name);
[[nodiscard]] outcome<runtime::disk_usage> usage_of_images(net::cri::client& client);

} // namespace troupe::actors::cri
