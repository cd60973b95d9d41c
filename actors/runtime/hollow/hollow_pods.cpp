#include "actors/runtime/hollow/hollow_pods.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/runtime/description.hpp"
#include "net/cni/plugin.hpp"
#include "policies/api/quantity.hpp"
#include <charconv>
#include <csignal>
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::runtime {

namespace {

constexpr auto exit_annotation = "troupe.dev/hollow-exit", usage_annotation = "troupe.dev/hollow-usage";

std::map<std::string, std::string> directives_of(const sandbox_config& pod) {
  std::map<std::string, std::string> out;
  for (const auto* name : {exit_annotation, usage_annotation})
    if (const auto found = pod.annotations.find(name); found != pod.annotations.end()) out.insert(*found);
  return out;
}

/// "3" or "3,60": exit code and seconds after the start.
struct planned_end {
  bool set = false;
  std::int32_t code = 0;
  std::int64_t after_seconds = 0;
};

planned_end plan_of(const std::map<std::string, std::string>& annotations) {
  planned_end out;
  auto found = annotations.find(exit_annotation);
  if (found == annotations.end()) return out;
  auto* end = found->second.data() + found->second.size();
  auto [comma, ec] = std::from_chars(found->second.data(), end, out.code);
  out.set = ec == std::errc{};
  if (comma != end && *comma == ',') std::from_chars(comma + 1, end, out.after_seconds);
  return out;
}

/// The container's annotation overrides that of its pod.
planned_end plan_of(const hollow_state& s, const container_status& c) {
  const auto own = plan_of(c.config.annotations);
  const auto pod = s.sandboxes.find(c.sandbox);
  return own.set || pod == s.sandboxes.end() ? own : plan_of(pod->second.directives);
}

/// "250m,64Mi" of an annotation: CPU and memory that a container says it uses.
void read_usage(const std::map<std::string, std::string>& annotations, std::int64_t& milli, std::int64_t& memory) {
  auto found = annotations.find(usage_annotation);
  if (found == annotations.end()) return;
  std::string_view text = found->second;
  auto comma = std::min(text.find(','), text.size());
  if (auto cpu = api::quantity::parse(text.substr(0, comma))) milli = cpu->milli();
  if (auto bytes = api::quantity::parse(text.substr(std::min(comma + 1, text.size())))) memory = bytes->value();
}

/// Without an annotation, half of what the container asked for.
usage pretended_usage(const container_status& c, const hollow_state::sandbox_entry* pod, std::int64_t ran_us) {
  constexpr std::int64_t shares_of_core = 1024, least_milli = 1, usual_memory = 16 << 20;
  auto milli = std::max(least_milli, c.config.limits.cpu_shares * 1000 / shares_of_core / 2);
  auto memory = c.config.limits.memory_limit_bytes > 0 ? c.config.limits.memory_limit_bytes / 2 : usual_memory;
  if (pod) read_usage(pod->directives, milli, memory);
  read_usage(c.config.annotations, milli, memory);
  usage out;
  // A thousandth of a core for a microsecond is a nanosecond.
  out.cpu_ns = static_cast<std::uint64_t>(ran_us * milli);
  out.memory_bytes = out.working_set_bytes = out.rss_bytes = static_cast<std::uint64_t>(memory);
  out.processes = 1;
  return out;
}

} // namespace

sandbox_status hollow_state::sandbox_entry::status() const {
  auto current = initial.unpack();
  current.ready = ready;
  return current;
}

void hollow_state::notify(container_event::kind what, const container_status& s) {
  if (auto pod = sandboxes.find(s.sandbox);
      config.told && what != container_event::kind::removed && pod != sandboxes.end())
    config.told(pod->second.status().config, what == container_event::kind::started);
  if (subscribers.empty()) return;
  auto event = share(container_event{what, s});
  for (auto& a : subscribers) actors::notify(a, event_atom::value, event);
}

/// No id of an earlier process, which the API may still know as that of a container that is lost.
std::string hollow_state::new_id() { return fmt::format("{:032x}{:032x}", begun_us, ++ids); }

caf::result<shared<sandbox_status>> hollow_state::run_sandbox(const shared<sandbox_config>& wanted) {
  sandbox_status created{.id = new_id(), .created_us = now_us(), .config = *wanted};
  created.config.dns = {}; // A CRI runtime does not report this either.
  const auto id = created.id;
  std::uint32_t host_part = 0;
  if (!wanted->host_network) {
    if (taken.size() + 3 >= hosts) // Not the network, the gateway and the broadcast address.
      return make_error(
          errc::runtime_failed,
          fmt::format("failed to setup network for sandbox \"{}\": no IP addresses available in range set", id));
    do {
      host_part = next;
      next = next + 2 >= hosts ? 2 : next + 1;
    } while (!taken.insert(host_part).second);
    for (const auto& cidr : cidrs) created.ips.push_back(cidr.base.plus(host_part).to_string());
  }
  auto answer = self->make_promise<shared<sandbox_status>>();
  sandboxes.emplace(id, sandbox_entry{packed(std::move(created)), directives_of(*wanted), host_part, false, {answer}});
  if (config.sandbox_delay.count() == 0)
    sandbox_made(id);
  else
    self->after("sandbox_ready", config.sandbox_delay, [this, id] { sandbox_made(id); });
  return answer;
}

void hollow_state::sandbox_made(const std::string& id) {
  auto found = sandboxes.find(id);
  if (found == sandboxes.end() || found->second.making.empty()) return;
  auto& e = found->second;
  e.ready = true;
  for (auto& p : std::exchange(e.making, {})) p.deliver(share(e.status()));
}

void hollow_state::stop_sandbox(const std::string& id) {
  auto found = sandboxes.find(id);
  if (found == sandboxes.end()) return;
  found->second.ready = false;
  for (auto& p : found->second.making) p.deliver(make_error(errc::runtime_failed, "the sandbox was stopped"));
  found->second.making.clear();
  for (auto& [cid, c] : containers)
    if (c.sandbox == id) end(cid, 128 + SIGKILL);
  taken.erase(std::exchange(found->second.address, 0));
}

void hollow_state::remove_sandbox(const std::string& id) {
  stop_sandbox(id);
  std::vector<std::string> inside;
  for (auto& [cid, c] : containers)
    if (c.sandbox == id) inside.push_back(cid);
  for (auto& cid : inside) remove(cid);
  sandboxes.erase(id);
}

caf::result<shared<inventory>> hollow_state::list() const {
  inventory out;
  for (auto& [id, e] : sandboxes)
    if (e.making.empty()) out.sandboxes.push_back(e.status());
  for (auto& [id, e] : containers) out.containers.push_back(e.status.unpack());
  return share(std::move(out));
}

caf::result<container_id> hollow_state::create(const std::string& sandbox, const shared<container_config>& wanted) {
  auto found = sandboxes.find(sandbox);
  if (found == sandboxes.end() || !found->second.ready)
    return make_error(errc::not_found, fmt::format("failed to find sandbox id \"{}\": not found", sandbox));
  const auto id = new_id();
  container_status created{.id = id,
                           .sandbox = sandbox,
                           .created_us = now_us(),
                           .image_id = wanted->image_ref,
                           .image_ref = wanted->image_ref,
                           .config = *wanted};
  // A CRI runtime does not report these either, and they are most of a container's memory.
  created.config.env.clear();
  created.config.mounts.clear();
  containers.emplace(id, container_entry{packed(std::move(created)), sandbox});
  return container_id{id};
}

caf::result<void> hollow_state::start(const std::string& id) {
  auto found = containers.find(id);
  if (found == containers.end()) return no_container(id);
  auto& e = found->second;
  const auto state = e.status.unpack().state;
  if (state == container_state::running) return caf::unit;
  if (state == container_state::exited)
    return make_error(errc::invalid_argument, fmt::format("container \"{}\" can no longer be started", id));
  auto answer = self->make_promise<void>();
  e.starting.push_back(answer);
  if (e.starting.size() > 1) return answer;
  if (config.start_delay.count() == 0)
    started(id);
  else
    self->after("container_started", config.start_delay, [this, id] { started(id); });
  return answer;
}

void hollow_state::started(const std::string& id) {
  auto found = containers.find(id);
  if (found == containers.end()) return;
  auto& e = found->second;
  auto current = e.status.unpack();
  if (current.state != container_state::created) return;
  current.state = container_state::running;
  current.started_us = now_us();
  current.pid = static_cast<std::uint32_t>(ids % 30000 + 2);
  e.status = packed(current);
  e.running_since = self->clock().now();
  for (auto& p : std::exchange(e.starting, {})) p.deliver();
  notify(container_event::kind::started, current);
  if (const auto plan = plan_of(*this, current); plan.set)
    self->after("container_exited", std::chrono::seconds(plan.after_seconds), [this, id] { ended_by_itself(id); });
}

void hollow_state::ended_by_itself(const std::string& id) {
  if (auto found = containers.find(id); found != containers.end())
    end(id, plan_of(*this, found->second.status.unpack()).code);
}

caf::result<void> hollow_state::stop(const std::string& id, std::uint32_t grace) {
  auto found = containers.find(id);
  const bool runs = found != containers.end() && found->second.status.unpack().state == container_state::running;
  if (!runs || grace == 0 || config.stop_delay.count() == 0) {
    end(id, 128 + (grace > 0 ? SIGTERM : SIGKILL));
    return caf::unit;
  }
  auto answer = self->make_promise<void>();
  found->second.stopping.push_back(answer);
  if (found->second.stopping.size() == 1)
    self->after("container_stopped", config.stop_delay, [this, id] { end(id, 128 + SIGTERM); });
  return answer;
}

void hollow_state::end(const std::string& id, std::int32_t code) {
  auto found = containers.find(id);
  if (found == containers.end()) return;
  auto& e = found->second;
  for (auto& p : e.starting) p.deliver(make_error(errc::runtime_failed, "the container was stopped before it started"));
  e.starting.clear();
  auto current = e.status.unpack();
  if (current.state != container_state::running) return;
  current.state = container_state::exited;
  current.finished_us = now_us();
  current.exit_code = code;
  current.pid = 0;
  current.reason = code == 0 ? "Completed" : "Error";
  e.status = packed(current);
  for (auto& p : std::exchange(e.stopping, {})) p.deliver();
  notify(container_event::kind::exited, current);
}

void hollow_state::remove(const std::string& id) {
  end(id, 128 + SIGKILL);
  auto found = containers.find(id);
  if (found == containers.end()) return;
  notify(container_event::kind::removed, found->second.status.unpack());
  containers.erase(found);
}

caf::result<shared<container_status>> hollow_state::status(const std::string& id) const {
  auto found = containers.find(id);
  if (found == containers.end()) return no_container(id);
  return share(found->second.status.unpack());
}

caf::result<exec_result> hollow_state::exec(const std::string& id, const std::vector<std::string>& command) const {
  auto found = containers.find(id);
  if (found == containers.end()) return no_container(id);
  if (found->second.status.unpack().state != container_state::running)
    return make_error(errc::invalid_argument, fmt::format("container \"{}\" is not running", id));
  return exec_result{.exit_code = 0,
                     .out = fmt::format("this node is hollow: \"{}\" was not run\n", fmt::join(command, " "))};
}

caf::result<shared<std::vector<container_usage>>> hollow_state::stats() const {
  std::vector<container_usage> out;
  std::map<std::string, usage> pods;
  for (auto& [id, e] : containers) {
    const auto current = e.status.unpack();
    if (current.state != container_state::running) continue;
    auto pod = sandboxes.find(e.sandbox);
    auto ran = std::chrono::duration_cast<api::duration>(self->clock().now() - e.running_since).count();
    auto u = pretended_usage(current, pod == sandboxes.end() ? nullptr : &pod->second, ran);
    u.sampled_us = now_us();
    auto& whole = pods[e.sandbox];
    whole.sampled_us = u.sampled_us;
    whole.cpu_ns += u.cpu_ns;
    whole.memory_bytes += u.memory_bytes;
    whole.working_set_bytes += u.working_set_bytes;
    whole.rss_bytes += u.rss_bytes;
    whole.processes += u.processes;
    out.push_back({id, e.sandbox, std::move(u), {}, ran});
  }
  for (auto& [id, whole] : pods) out.push_back({{}, id, whole, {}});
  return share(std::move(out));
}

namespace {

api::json::object describe(const hollow_state& s) {
  return {{"node", s.config.node},
          {"subscribers", s.subscribers.size()},
          {"addressesTaken", s.taken.size()},
          {"sandboxes", listed(s.sandboxes, [](auto& each) { return describe(each.second.status()); })},
          {"containers", listed(s.containers, [](auto& each) { return describe(each.second.status.unpack()); })}};
}

} // namespace

runtime_actor::behavior_type hollow_pods(hollow_state::self_pointer self, environment_ptr env, hollow_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.begun_us = s.now_us();
  auto use = [](hollow_state& state, const std::string& cidr) -> caf::result<void> {
    auto cidrs = net::cni::parse_pod_cidrs(cidr);
    if (!cidrs) return make_error(errc::invalid_argument, cidrs.error().message());
    if (!state.taken.empty() && *cidrs != state.cidrs)
      return make_error(errc::invalid_argument, "existing pods have addresses from a different pod CIDR");
    state.cidrs = std::move(*cidrs);
    int host_bits = 24;
    for (const auto& each : state.cidrs) host_bits = std::min(host_bits, each.base.bits() - each.bits);
    state.hosts = 1U << host_bits;
    return caf::unit;
  };
  (void)use(s, s.config.pod_cidr);
  self->set_down_handler([=](caf::down_msg& down) {
    std::erase_if(self->state.subscribers, [&](auto& a) { return a.address() == down.source; });
  });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](run_atom, const shared<sandbox_config>& c) { return self->state.run_sandbox(c); },
      [=](stop_atom, const sandbox_id& id) { self->state.stop_sandbox(id.value); },
      [=](remove_atom, const sandbox_id& id) { self->state.remove_sandbox(id.value); },
      [=](resize_atom, const shared<pod_limits>&) {},
      [=](list_atom) { return self->state.list(); },
      [=](watch_atom, const caf::actor& subscriber) {
        self->state.subscribers.push_back(subscriber);
        self->monitor(subscriber);
      },
      [=](version_atom) { return share(version{"troupe-hollow", "1", {}}); },
      [=](write_atom, const std::string& cidr) { return use(self->state, cidr); },
      [=](create_atom, const sandbox_id& sandbox, const shared<container_config>& c) {
        return self->state.create(sandbox.value, c);
      },
      [=](start_atom, const container_id& id) { return self->state.start(id.value); },
      [=](stop_atom, const container_id& id, std::uint32_t grace) { return self->state.stop(id.value, grace); },
      [=](remove_atom, const container_id& id) { self->state.remove(id.value); },
      [=](status_atom, const container_id& id) { return self->state.status(id.value); },
      [](cancel_atom, const container_id&) {},
      [=](exec_atom, const container_id& id, const std::vector<std::string>& command, std::uint32_t) {
        return self->state.exec(id.value, command);
      },
      [=](rotate_atom, const container_id&, std::uint32_t) {},
      [=](stats_atom, detail) { return self->state.stats(); },
  };
}

} // namespace troupe::actors::runtime
