#include "actors/framework/base/error.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/runtime/pods.hpp"
#include <fmt/format.h>

namespace troupe::actors::runtime {

caf::result<void> pods_state::resize(const shared<pod_limits>& wanted) {
  using then = std::function<void()>;
  auto answer = self->make_promise<void>();
  pool->submit(wanted->sandbox, [=, this, m = machine]() mutable -> std::function<then()> {
    auto found = sandboxes.find(wanted->sandbox);
    if (found == sandboxes.end() || !found->second.record.status.ready) {
      answer.deliver(make_error(errc::not_found, fmt::format("sandbox \"{}\" not found", wanted->sandbox)));
      return {};
    }
    auto pod = found->second.record;
    auto before = std::exchange(pod.status.config.limits, wanted->pod);
    std::vector<container_record> those;
    for (auto& [id, limits] : wanted->containers) {
      auto c = containers.find(id);
      if (c == containers.end() || c->second.record.status.state != container_state::running) continue;
      those.push_back(c->second.record);
      those.back().status.config.limits = limits;
    }
    return [=, this]() -> then {
      auto done = m->resize(pod, before, those);
      return [=, this]() mutable {
        if (auto at = sandboxes.find(pod.status.id); done && at != sandboxes.end())
          at->second.record.status.config.limits = pod.status.config.limits;
        for (auto& c : those)
          if (auto at = containers.find(c.status.id); done && at != containers.end())
            at->second.record.status.config.limits = c.status.config.limits;
        fulfil(answer, done);
      };
    };
  });
  return answer;
}

} // namespace troupe::actors::runtime
