#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "net/cri/runtime.pb.h"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// What a runtime is told and says, between its messages and ours. Pure.
namespace troupe::actors::cri {

namespace v1 = ::runtime::v1;

/// Label of what a node made: several may use one runtime.
inline constexpr const char* instance_label = "troupe.dev/instance";

/// `cgroup`: the group of the pod.
[[nodiscard]] v1::PodSandboxConfig sandbox_message(const runtime::sandbox_config& config, const std::string& instance,
                                                   const std::string& cgroup);

/// What the container gets beyond its configuration.
struct container_facts {
  std::string instance;
  std::int64_t image_user = -1;               ///< numeric user of the image; -1: none or a name
  std::int64_t oom_score_min = -1000;         ///< lowest that this machine lets a process have
  std::string log_directory;                  ///< of the sandbox
  std::vector<std::string> masked_paths = {}; ///< Specific to this machine.
  std::string image_user_name = {};           ///< Empty unless the image's user is a name.
};
[[nodiscard]] v1::ContainerConfig container_message(const runtime::container_config& config,
                                                    const runtime::sandbox_config& pod, const container_facts& facts);
[[nodiscard]] v1::LinuxContainerResources resources_message(const policies::oci::resources& limits,
                                                            std::int64_t oom_score_min);

[[nodiscard]] runtime::image_info image_of(const v1::Image& image);

/// Takes over what the runtime says about the state of a container. What only our files know stays.
void take_status(const v1::ContainerStatus& from, runtime::container_status& to);
/// Of a sandbox that only the runtime remembers.
[[nodiscard]] runtime::sandbox_status sandbox_of(const v1::PodSandboxStatus& from);
[[nodiscard]] std::vector<std::string> addresses_of(const v1::PodSandboxStatus& from);

/// The process of a container or sandbox, from the extra information that runtimes give; 0 if it is not there.
[[nodiscard]] std::uint32_t process_of(const google::protobuf::Map<std::string, std::string>& info);
/// The cgroup of a container, likewise. containerd names it "<id>" and CRI-O "crio-<id>". Returns `expected` unless the
/// runtime reports a cgroup with the same parent.
[[nodiscard]] std::string cgroup_of(const google::protobuf::Map<std::string, std::string>& info,
                                    const std::string& expected);
/// The network namespace of a sandbox, likewise.
[[nodiscard]] std::string network_of(const google::protobuf::Map<std::string, std::string>& info);

/// "rpc error: code = NotFound desc = …", as Go prints a failed call.
[[nodiscard]] std::string error_text(int code, const std::string& message);

/// Fails if the runtime is too old for the container's `image` volumes. It would create the container without them.
[[nodiscard]] error_or<> check_image_volumes(const runtime::container_config& c, std::string_view runtime,
                                             std::string_view version);

} // namespace troupe::actors::cri
