#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

struct backup_hook_state {
  static inline const char* name = "volume_backup_hook";
  /// The job must not wait for a hook that was killed. This does nothing after a response.
  ~backup_hook_state() { response.deliver(make_error(errc::unavailable)); }

  node_context_ptr node;
  backup_hook hook;
  std::shared_ptr<const backup_channel> skips_with;
  response_promise<void> response;
};
using backup_hook_self = stateful<backup_hook_state, backup_hook_actor::base>;

task<> execute_hook(backup_hook_self* self) {
  const auto& s = self->state;
  if (s.skips_with && s.skips_with->canceled) co_return self->quit();
  const runtime::client client(self->core(), s.node->config.runtime, s.hook.timeout + std::chrono::seconds(30));
  const auto limit = static_cast<std::uint32_t>(s.hook.timeout.count());
  const auto ended = co_await client.exec(s.hook.container, s.hook.command, limit).or_error();
  const auto fail = [&s](const std::string& message) { s.response.deliver(make_error(errc::runtime_failed, message)); };
  if (!ended)
    fail(fmt::format("{} failed: {}", s.hook.label, user_text(ended.error())));
  else if (ended->timed_out)
    fail(s.hook.label + " timed out; raise troupe.dev/backup-hook-timeout");
  else if (ended->exit_code != 0)
    fail(fmt::format("{} exited with status {}: {}", s.hook.label, ended->exit_code,
                     policies::printable_excerpt(text::trim(ended->err + ended->out), 300)));
  else
    s.response.deliver();
  self->quit();
}

backup_hook_actor::behavior_type backup_hook_behavior(backup_hook_self* self, node_context_ptr node, backup_hook hook,
                                                      const backup_hook_actor& previous,
                                                      std::shared_ptr<const backup_channel> skips_with) {
  auto& s = self->state;
  s.node = std::move(node);
  s.hook = std::move(hook);
  s.skips_with = std::move(skips_with);
  tell_state(self, [&s] { return api::json::object{{"hook", s.hook.label}}; });
  self->set_down_handler([self](caf::down_msg&) { start_task(execute_hook(self)); });
  return {[self, previous](run_atom) -> caf::result<void> {
            self->state.response = self->make_promise<void>();
            previous ? self->monitor(previous) : start_task(execute_hook(self));
            return self->state.response;
          },
          [self](cancel_atom) {
            const runtime::container_id container{self->state.hook.container};
            self->send(self->state.node->config.runtime.pods, cancel_atom::value, container);
          }};
}

} // namespace

backup_hook_actor spawn_backup_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                                    backup_hook_actor previous, std::shared_ptr<const backup_channel> skips_with) {
  return parent.spawn(backup_hook_behavior, std::move(node), std::move(hook), std::move(previous),
                      std::move(skips_with));
}

} // namespace troupe::actors::kubelet
