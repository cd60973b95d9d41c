#pragma once
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// When an image is pulled, and how Kubernetes words what comes of it (kubelet `images` package).
namespace troupe::policies::node {

/// Why a container cannot get its image: the waiting reason and message of its status, and the event.
struct image_problem {
  std::string reason, message;
  std::string event_reason, event_message;
};

/// An image that a container needs before it can be made.
struct wanted_image {
  std::string name, policy;
};
/// Its own, and those of the `image` volumes that it mounts.
[[nodiscard]] std::vector<wanted_image> images_of(corev1::pod pod, corev1::container container);

enum class image_step : std::uint8_t { use, pull, never };
/// By imagePullPolicy (empty counts as IfNotPresent, or Always for a name with the tag latest or none).
[[nodiscard]] image_step image_step_for(std::string_view policy, std::string_view image, bool present);

/// The complaint about a name that is not an image reference; empty if it is one.
[[nodiscard]] std::optional<image_problem> image_name_problem(std::string_view image);
[[nodiscard]] image_problem image_never_pull(std::string_view image);
/// `error` is the runtime's text.
[[nodiscard]] image_problem image_pull_failed(std::string_view image, std::string_view error);
/// While the pause between pulls lasts; `error` is the runtime's text of the last pull.
[[nodiscard]] image_problem image_pull_back_off(std::string_view image, std::string_view error);

[[nodiscard]] std::string pulling_text(std::string_view image);
/// The same, now and then while it lasts: "Pulling image "a": 120.5 MB of 1.2 GB".
[[nodiscard]] std::string progress_text(std::string_view image, std::uint64_t done, std::uint64_t total);
/// Secrets that a pod names for its pulls and that are not there.
[[nodiscard]] std::string missing_secrets_text(const std::vector<std::string>& names);
/// `waited` is from the request to the end, `pulled` without the time in the queue.
[[nodiscard]] std::string pulled_text(std::string_view image, api::duration pulled, api::duration waited,
                                      std::uint64_t size_bytes);
[[nodiscard]] std::string present_text(std::string_view image);

/// A pull that has waited this long may exceed the limit of parallel pulls, if no other pull uses its registry or is
/// for its namespace. One registry that hangs, or one tenant, could otherwise occupy all slots.
inline constexpr std::chrono::seconds pull_queue_timeout{30};
/// How far such pulls can exceed the limit, in total and for one namespace.
inline constexpr std::size_t extra_pulls_max = 8, extra_pulls_per_namespace_max = 2;

struct pull_source {
  std::string image, ns;
};
/// Pulls of one image never run at the same time, because the runtime would queue them.
[[nodiscard]] bool may_start_pull(const pull_source& pull, bool is_overdue, const std::vector<pull_source>& running,
                                  std::size_t limit);

} // namespace troupe::policies::node
