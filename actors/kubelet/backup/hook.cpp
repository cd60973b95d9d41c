#include "actors/kubelet/backup/hook.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

struct backup_hook_state {
  static inline const char* name = "volume_backup_hook";
  ~backup_hook_state() {
    if (result) result->done = true;
  }

  node_context_ptr node;
  backup_hook hook;
  hook_result_ptr previous;
  std::shared_ptr<hook_result> result;
};

task<> execute_hook(stateful<backup_hook_state>* self) {
  const auto& s = self->state;
  while (s.previous && !s.previous->done)
    co_await wait_for(self->core(), std::chrono::milliseconds(200));
  const runtime::client client(self->core(), s.node->config.runtime, s.hook.timeout + std::chrono::seconds(30));
  const auto limit = static_cast<std::uint32_t>(s.hook.timeout.count());
  const auto ended = co_await client.exec(s.hook.container, s.hook.command, limit).or_error();
  auto& failure = s.result->failure;
  if (!ended)
    failure = fmt::format("{} failed: {}", s.hook.label, user_text(ended.error()));
  else if (ended->timed_out)
    failure = s.hook.label + " timed out; raise troupe.dev/backup-hook-timeout";
  else if (ended->exit_code != 0)
    failure = fmt::format("{} exited with status {}: {}", s.hook.label, ended->exit_code,
                          text::escape_controls(text::first_bytes(text::trim(ended->err + ended->out), 300)));
  else
    failure.clear();
  s.result->done = true;
  self->quit();
}

caf::behavior backup_hook_actor(stateful<backup_hook_state>* self, node_context_ptr node, backup_hook hook,
                                hook_result_ptr previous, std::shared_ptr<hook_result> result) {
  auto& s = self->state;
  s.node = std::move(node);
  s.hook = std::move(hook);
  s.previous = std::move(previous);
  s.result = std::move(result);
  tell_state(self, [&s] { return api::json::object{{"hook", s.hook.label}}; });
  self->send(self, run_atom::value);
  return {[self](run_atom) { start_task(execute_hook(self)); }};
}

} // namespace

hook_result_ptr start_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                           hook_result_ptr previous) {
  auto result = std::make_shared<hook_result>();
  result->failure = hook.label + " was interrupted";
  parent.spawn(backup_hook_actor, std::move(node), std::move(hook), std::move(previous), result);
  return result;
}

} // namespace troupe::actors::kubelet
