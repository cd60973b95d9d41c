#include "actors/kubelet/pod/step_timers.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

pod_step_timer time_step(const pod_context& context, std::string_view step, std::string_view container,
                         std::string_view image) {
  auto detail = fmt::format("container {}{}{}", container, image.empty() ? "" : ", image ", image);
  return time_pod_step(context.self->home_system(), {context.subject(), std::string(step), std::move(detail)});
}

void wait_timers::update(const pod_context& context) {
  const auto waits = policies::node::container_waits(context.view(), context.record);
  std::erase_if(running_, [&](const auto& each) { return !waits.contains(each.first); });
  for (const auto& each : waits)
    if (auto& timer = running_[each]; !timer) timer = time_step(context, each.step, each.container);
}

} // namespace troupe::actors::kubelet
