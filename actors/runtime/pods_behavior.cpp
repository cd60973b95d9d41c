#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/runtime/description.hpp"
#include "actors/runtime/pods.hpp"
#include <fmt/format.h>

namespace troupe::actors::runtime {

std::string pods_state::fresh_id() {
  return fmt::format("{:016x}{:016x}{:016x}{:016x}", random(), random(), random(), random());
}

pods_state::container_entry* pods_state::running(const std::string& id) {
  const auto at = containers.find(id);
  return at != containers.end() && at->second.record.status.state == container_state::running ? &at->second : nullptr;
}

pods_state::sandbox_entry* pods_state::ready(const std::string& id) {
  const auto at = sandboxes.find(id);
  return at != sandboxes.end() && at->second.record.status.ready ? &at->second : nullptr;
}

std::string pods_state::lane_of(const std::string& container) const {
  auto found = containers.find(container);
  return found == containers.end() ? container : found->second.record.status.sandbox;
}

void pods_state::notify(container_event::kind what, const container_status& status) {
  auto event = share(container_event{what, status});
  for (auto& s : subscribers) actors::notify(s, event_atom::value, event);
}

void pods_state::recover(const backend::recovered& found) {
  if (found.needs_network_switch) return switch_network(retry_clock::now() + network_load_timeout);
  for (const auto& each : found.incidents)
    machine->problems.record(each);
  for (auto& s : found.sandboxes) {
    auto& e = sandboxes[s.status.id];
    e.record = s;
    e.stopped = s.pod_cidr.empty() && s.network.empty() && !s.status.ready;
  }
  for (auto& c : found.containers) {
    containers[c.status.id].record = c;
    // Perhaps it has ended while nobody looked.
    if (c.status.state == container_state::running) ended(c.status.id);
  }
  watch_ports();
  update_qos();
  is_recovered = true;
  for (const auto& response : std::exchange(pending_lists, {}))
    response.deliver(current_inventory());
}

void pods_state::switch_network(retry_clock::time_point deadline) {
  pool->submit("network", [=, this, m = machine]() -> job_work {
    return [=, this]() -> then {
      const auto network = m->prepare_network();
      if (network || network.error().code() != error_code::unavailable || retry_clock::now() >= deadline)
        return [this, found = m->switch_network()] { recover(found); };
      const auto retry = [this, deadline] { switch_network(deadline); };
      return [this, retry] { self->after("await_network", network_poll_interval, retry); };
    };
  });
}

caf::result<shared<inventory>> pods_state::list() {
  if (is_recovered) return current_inventory();
  return pending_lists.emplace_back(self->make_promise<shared<inventory>>());
}

shared<inventory> pods_state::current_inventory() const {
  inventory out;
  for (auto& [id, e] : sandboxes) out.sandboxes.push_back(e.record.status);
  for (auto& [id, e] : containers) out.containers.push_back(e.record.status);
  return share(std::move(out));
}

caf::result<void> pods_state::set_pod_cidr(const std::string& cidr) {
  for (auto& [id, e] : sandboxes)
    if (!e.record.pod_cidr.empty() && e.record.pod_cidr != cidr)
      return make_error(errc::invalid_argument, "sandbox " + id + " already has an address in " + e.record.pod_cidr);
  auto answer = self->make_promise<void>();
  pool->submit("network", [=, m = machine]() -> job_work {
    return [=]() -> then {
      return [answer, done = m->set_pod_cidr(cidr)] { fulfil(answer, done, errc::invalid_argument); };
    };
  });
  return answer;
}

caf::result<shared<std::vector<container_usage>>> pods_state::stats(detail wanted) {
  auto answer = self->make_promise<shared<std::vector<container_usage>>>();
  pool->submit("stats", [=, this, m = machine]() -> job_work {
    std::vector<sandbox_record> s;
    std::vector<container_record> c;
    for (auto& [id, e] : sandboxes)
      if (e.record.status.ready) s.push_back(e.record);
    for (auto& [id, e] : containers)
      if (e.record.status.state == container_state::running) c.push_back(e.record);
    return [=, s = std::move(s), c = std::move(c)]() -> then {
      return [answer, used = share(m->stats(s, c, wanted))] { answer.deliver(used); };
    };
  });
  return answer;
}

namespace {

api::json::object describe(const pods_state& s) {
  auto add = [](api::json::object out, auto& e) {
    out["removing"] = e.removing;
    out["waitingForEnd"] = e.stopping.size() + e.removing_for.size();
    return out;
  };
  return {{"pool", s.pool->describe()},
          {"commands", s.execs.size()},
          {"subscribers", s.subscribers.size()},
          {"sandboxes", listed(s.sandboxes, [&](auto& each) {
             auto out = add(describe(each.second.record.status), each.second);
             out["stopped"] = each.second.stopped;
             return out;
           })},
          {"containers", listed(s.containers, [&](auto& each) {
             auto out = add(describe(each.second.record.status), each.second);
             out["signalled"] = each.second.signalled;
             return out;
           })}};
}

} // namespace

pods_actor::behavior_type pods(pods_state::self_pointer self, std::shared_ptr<backend> machine, environment_ptr env,
                               std::uint32_t workers, backend::recovered found) {
  auto& s = self->state;
  s.machine = std::move(machine);
  s.machine->problems = health::reporter(*self);
  s.env = env;
  s.random = env->random();
  s.pool.emplace(self, env, workers);
  s.pool->grow_when_stalled(
      [&s] { s.self->after("check_workers", std::chrono::seconds(1), [&s] { s.pool->check_progress(); }); });
  self->set_down_handler([=](caf::down_msg& down) {
    auto& all = self->state.subscribers;
    std::erase_if(all, [&](auto& a) { return a.address() == down.source; });
  });
  s.recover(found);
  s.machine->watch([owner = weak_handle<pods_actor>(self)](std::string id) {
    owner.notify(exited_atom::value, container_id{std::move(id)});
  });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](run_atom, const shared<sandbox_config>& config) { return self->state.run_sandbox(config); },
      [=](stop_atom, const sandbox_id& id) { return self->state.stop_sandbox(id.value); },
      [=](remove_atom, const sandbox_id& id) { return self->state.remove_sandbox(id.value); },
      [=](resize_atom, const shared<pod_limits>& wanted) { return self->state.resize(wanted); },
      [=](list_atom) { return self->state.list(); },
      [=](watch_atom, const caf::actor& subscriber) {
        if (self->state.subscribers.insert(subscriber).second) self->monitor(subscriber);
      },
      [=](version_atom) -> shared<version> {
        return share(version{"troupe-embedded", "1", self->state.machine->conditions()});
      },
      [=](write_atom, const std::string& cidr) { return self->state.set_pod_cidr(cidr); },
      [=](create_atom, const sandbox_id& sandbox, const shared<container_config>& config) {
        return self->state.create(sandbox.value, config);
      },
      [=](start_atom, const container_id& id) { return self->state.start(id.value); },
      [=](stop_atom, const container_id& id, std::uint32_t grace) { return self->state.stop(id.value, grace); },
      [=](remove_atom, const container_id& id) { return self->state.remove(id.value); },
      [=](status_atom, const container_id& id) { return self->state.status(id.value); },
      [=](exec_atom, const container_id& id, const std::vector<std::string>& command, std::uint32_t limit_ms) {
        return self->state.exec(id.value, command, limit_ms);
      },
      [=](cancel_atom, const container_id& id) { self->state.cancel_commands(id.value); },
      [=](rotate_atom, const container_id& id, std::uint32_t keep) { return self->state.rotate(id.value, keep); },
      [=](stats_atom, detail wanted) { return self->state.stats(wanted); },
      [=](done_atom, std::uint32_t worker, const std::string& lane, const continuation& then) {
        self->state.pool->done(worker, lane, then);
      },
      [=](exited_atom, const container_id& id) { self->state.ended(id.value); },
      [=](exec_done_atom, std::uint64_t ticket, const exec_result& result) { self->state.exec_done(ticket, result); },
  };
}

} // namespace troupe::actors::runtime
