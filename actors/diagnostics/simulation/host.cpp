#include "actors/diagnostics/simulation/host.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/middleman.hpp"
#include "actors/diagnostics/simulation/caller.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/process_number.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/io/middleman.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::simulation {

using std::chrono::milliseconds;

namespace {

/// Null for what is no actor. Asked for each message, so without a search through the hierarchy of classes.
caf::scheduled_actor* actor_of(caf::resumable* job) {
  auto kind = job->subtype();
  bool actor = kind == caf::resumable::scheduled_actor || kind == caf::resumable::io_actor;
  return actor ? static_cast<caf::scheduled_actor*>(job) : nullptr;
}

struct client_state : caller_state<apiserver::reply> {
  static inline const char* name = "client";
};

caf::behavior client(stateful<client_state>* self, directory::directory_actor directory, shared<apiserver::call> what,
                     caf::timespan limit, std::function<void(const apiserver::reply*)> done) {
  self->state.done = std::move(done);
  start_task(self->state.call(self->core(), directory, roles::api_server, &apiserver::client::execute, what, limit));
  return {[](tick_atom) {}};
}

apiserver::context_ptr context_of(const environment_ptr& env, const cluster::cluster_config& c) {
  static const auto documents = std::make_shared<const policies::schema::description>("simulation");
  auto services = policies::strategy::service_network::parse(c.service_cidr);
  return std::make_shared<const apiserver::server_context>(apiserver::server_context{
    .env = env,
    .description = documents,
    .services = services ? *services : policies::strategy::service_network{},
    .tokens = nullptr,
    .version_document = "{}",
    .metrics = nullptr,
    .removed = nullptr,
    .audit = nullptr,
    .cipher = std::make_shared<const storage::encryption::cipher>("simulated"),
    .waiting_max = tunable("apiserver.waiting_requests", apiserver::server_context{}.waiting_max, 16)});
}

} // namespace

host::system_config::system_config() {
  set("scheduler.policy", caf::atom("testing"));
  load<caf::io::middleman, wire_multiplexer>();
  const link::middleman_config timing;
  set("middleman.network-backend", caf::atom("testing"));
  set("middleman.attach-utility-actors", true);
  set("middleman.workers", std::size_t{0});
  set("middleman.heartbeat-interval", caf::timespan{timing.heartbeat});
  set("middleman.connection-timeout", caf::timespan{timing.silence});
  link::add_wire_types(*this);
}

host::host(network& wires, host_config config) : config_(std::move(config)), network_(wires) {
  simulate_process(config_.process_number);
  system_ = std::make_unique<caf::actor_system>(settings_);
  simulate_process(0);
  scheduler_ = &dynamic_cast<caf::scheduler::test_coordinator&>(system_->scheduler());
  auto& clock = scheduler_->clock();
  const auto origin = clock.current_time;
  clock.current_time += config_.now;
  now_ = config_.now;
  skew_ = std::make_shared<network::moment>(config_.skew);
  env_ = std::make_shared<environment>(environment::config{
    .seed = config_.seed,
    .wall_clock = [&clock, origin, start = config_.start, skew = skew_] {
      return start + std::chrono::duration_cast<api::duration>(clock.now() - origin + *skew);
    },
    .threads = false});
  port_ = std::make_shared<process_port>();
  port_->node = id();
  port_->who = {id(), name(), control_plane()};
  port_->multiplexer = &dynamic_cast<wire_multiplexer&>(system_->middleman().backend());
  transport_ = std::make_shared<simulated_transport>(wires, id());
  port_->minder = [d = transport_.get()] { return d->minder(); };
  network_.up(port_);
  directory_ = system_->spawn(directory::directory);
  spawn_links();
  spawn_cluster();
}

void host::spawn_links() {
  auto settings = cluster::links_of(config_.cluster, directory_);
  settings.linked = [this](bool is) { linked_ = is; };
  auto links =
      system_->spawn(link::links, env_, directory_, std::shared_ptr<link::transport>(transport_), std::move(settings));
  actors::notify(links, nodes_atom::value, share(node_list(*config_.roster)));
}

void host::spawn_cluster() {
  cluster::host_parts parts;
  parts.node.env = env_;
  parts.node.directory = directory_;
  parts.node.hollow_pods = config_.pods;
  parts.node.hollow_volumes = config_.volumes;
  parts.offline.disk = config_.offline_state;
  parts.store = {config_.files, config_.store};
  if (config_.cluster.runs(cluster::component::apiserver)) {
    parts.api.context = context_of(env_, config_.cluster);
    parts.api.entry = entrance_;
    if (config_.registrar) parts.api.make_registrar = registrar_of(config_.cluster, env_, directory_);
  }
  parts.authority_pem = "simulated";
  parts.traffic = [this](const cluster::cluster_config& c) { return node_network(env_, directory_, c, services_); };
  parts.ready = [this] { ready_ = true; };
  parts.restart = [this](const node_list& nodes) {
    remember(*config_.roster, nodes);
    must_restart_ = true;
  };
  supervisor::supervisor_config top{"cluster", cluster::assemble(config_.cluster, std::move(parts))};
  root_ = system_->spawn(supervisor::supervisor, std::move(top));
  root_->attach_functor([this] { ended_ = true; });
  keep_roster(*system_, directory_, id(), config_.roster, [this](const auto& report) { applied_ = report; });
}

void host::stop_for_restart() {
  restarts_ = true;
  const auto stop = [this] {
    if (root_) actors::notify(root_, stop_atom::value);
  };
  if (config_.files) hand_over(*system_, directory_, id(), stop);
  else stop();
}

std::set<std::string, std::less<>> host::actor_names() const {
  std::set<std::string, std::less<>> out;
  probe_table::instance().for_each(*system_, [&](const probe& p) { out.emplace(p.self->name()); });
  return out;
}

std::vector<std::pair<std::string, bool>> host::roles() const {
  // No actor runs during this call, so the directory's state can be read in place.
  using actor_type = std::remove_pointer_t<directory::directory_state::self_pointer>;
  const auto& state = dynamic_cast<const actor_type&>(*caf::actor_cast<caf::abstract_actor*>(directory_)).state;
  std::vector<std::pair<std::string, bool>> out;
  for (const auto& [role, entry] : state.roles) {
    if (entry.own) out.emplace_back(role, false);
    if (!entry.others.empty()) out.emplace_back(role, true);
  }
  return out;
}

network::moment host::free_at(caf::resumable* job) {
  auto* actor = actor_of(job);
  auto found = actor ? slow_.find(std::string_view(actor->name())) : slow_.end();
  if (found == slow_.end()) return now_;
  auto [until, fresh] = found->second.until.try_emplace(actor->id(), now_ + found->second.each);
  return std::max(now_, until->second);
}

bool host::busy() {
  auto& jobs = scheduler_->jobs;
  if (slow_.empty()) return !jobs.empty();
  return std::any_of(jobs.begin(), jobs.end(), [this](auto* job) { return !held_back(job); });
}

void host::slow(const std::string& actor, network::moment each) {
  if (each.count() > 0) slow_[actor].each = each;
  else slow_.erase(actor);
}

std::uint64_t host::turn(policies::chaos::chance& c) {
  auto& jobs = scheduler_->jobs;
  auto i = c.below(jobs.size());
  if (!slow_.empty())
    while (held_back(jobs[i])) i = (i + 1) % jobs.size();
  if (i) std::swap(jobs.front(), jobs[i]);
  std::uint64_t what = 0;
  if (auto* actor = actor_of(jobs.front())) {
    what = actor->id();
    if (auto found = slow_.find(std::string_view(actor->name())); found != slow_.end())
      found->second.until.erase(actor->id());
    if (auto* mail = actor->mailbox().peek()) {
      auto& content = mail->content();
      what = what * 31 + content.type_token();
      if (!content.empty() && content.match_element<caf::atom_value>(0))
        what = what * 31 + static_cast<std::uint64_t>(content.get_as<caf::atom_value>(0));
      if (spdlog::should_log(spdlog::level::trace))
        spdlog::trace("simulation: delivers node={} actor={} id={} message={}", name(), actor->name(), actor->id(),
                      content.stringify());
    }
  }
  scheduler_->try_run_once();
  return what;
}

bool host::turn_network() { return port_->multiplexer->try_exec_runnable(); }

network::moment host::next() {
  auto& timers = scheduler_->clock().schedule();
  auto next = timers.empty() ? network::never : network::moment{timers.begin()->first.time_since_epoch()};
  if (!slow_.empty())
    for (auto* job : scheduler_->jobs) next = std::min(next, free_at(job));
  return next;
}

void host::advance(network::moment to) {
  now_ = to;
  auto& clock = scheduler_->clock();
  auto gone = clock.current_time.time_since_epoch();
  auto wanted = std::chrono::duration_cast<caf::actor_clock::duration_type>(to);
  if (wanted > gone) clock.advance_time(wanted - gone);
}

void host::call(shared<apiserver::call> what, caf::timespan limit, std::function<void(const apiserver::reply*)> done) {
  system_->spawn(client, directory_, std::move(what), limit, std::move(done));
}

void host::kill_all() {
  for (auto living = probe_table::instance().actors_of(*system_); !living.empty();
       living = probe_table::instance().actors_of(*system_)) {
    for (auto& a : living) caf::anon_send_exit(a, caf::exit_reason::kill);
    living.clear();
    while (scheduler_->try_run_once() || turn_network()) {}
    scheduler_->clock().cancel_all();
  }
}

host::~host() {
  network_.down(id(), port_->paused); // A process that stands still when its end comes is one whose power went.
  transport_->set({});
  entrance_->set({});
  directory_ = nullptr;
  root_ = nullptr;
  kill_all();
  while (scheduler_->try_run_once() || turn_network()) {}
  scheduler_->clock().cancel_all();
}

} // namespace troupe::actors::simulation
