#include "actors/diagnostics/simulation/host.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/tracing_broker.hpp"
#include "actors/cluster/link/wire_types.hpp"
#include "actors/diagnostics/simulation/caller.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/process_number.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "net/certificates/random.hpp"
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

task_actor::behavior_type client(stateful<client_state, task_actor::base>* self, directory::directory_actor directory,
                                 shared<apiserver::call> what, caf::timespan limit,
                                 std::function<void(const apiserver::reply*)> done) {
  self->state.done = std::move(done);
  start_task(self->state.call(self->core(), directory, roles::api_server, &apiserver::client::execute, what, limit));
  return no_messages();
}

struct starter_state {
  static inline const char* name = "starter";
};

store::store_config with_simulated_limits(store::store_config c) {
  using std::chrono::seconds;
  c.path.clear();
  // Small bounds, so that runs of minutes meet what others meet in days.
  c.page_events_max = tunable("store.page_events", 16U, 2);
  c.flush_entries = tunable("store.flush_entries", 100U, 4);
  c.trim_entries = tunable("store.trim_entries", 20U);
  c.keep_time = std::chrono::milliseconds(tunable("store.keep_milliseconds", 500U, 50));
  c.log_cache_bytes = tunable("store.log_cache_bytes", 4'096U, 64);
  c.waiting_max = tunable("store.waiting_requests", c.waiting_max, 8);
  c.subscriber_lag_max = tunable("store.subscriber_lag", c.subscriber_lag_max, 16);
  // The checks need one member to report each revision before it is compacted.
  c.history_revisions_max = tunable("store.history_revisions", c.history_revisions_max, 128);
  c.compact_interval = seconds(tunable("store.compact_seconds", c.compact_interval.count()));
  c.history_window = seconds(30);
  return c;
}

/// The previous release sends errors without a code, so its peers must recognize their text.
std::function<void(const join::answer*)> without_error_code(std::function<void(const join::answer*)> done) {
  return [done = std::move(done)](const join::answer* response) {
    auto body = response && response->code >= 400 ? api::parse_or_null(response->body) : api::json::value();
    if (!body.is_object()) return done(response);
    body.get_object().erase("errorCode");
    body.get_object().erase("details");
    auto stripped = *response;
    stripped.body = api::json::serialize(body);
    done(&stripped);
  };
}

} // namespace

host::system_config::system_config() {
  set("scheduler.policy", caf::atom("testing"));
  load<link::tracing_middleman<wire_multiplexer>>();
  const link::middleman_config timing;
  set("middleman.network-backend", caf::atom("testing"));
  set("middleman.attach-utility-actors", true);
  set("middleman.workers", std::size_t{0});
  set("middleman.heartbeat-interval", caf::timespan{timing.heartbeat});
  set("middleman.connection-timeout", caf::timespan{timing.silence});
  link::add_wire_types(*this);
}

host::host(network& wires, machine& hardware, host_config config)
    : config_(std::move(config)), network_(wires), machine_(hardware) {
  simulate_process(config_.process_number);
  system_ = std::make_unique<caf::actor_system>(settings_);
  simulate_process(0);
  scheduler_ = &dynamic_cast<caf::scheduler::test_coordinator&>(system_->scheduler());
  auto& clock = scheduler_->clock();
  clock.current_time += config_.now;
  now_ = config_.now;
  port_ = std::make_shared<process_port>();
  node_host_ = node_host_of(machine_, wires, port_, [this] { return now_; });
  port_->node = id();
  port_->now = [this] { return node_host_->clock()->now(); };
  env_ = std::make_shared<environment>(
      environment::config{config_.seed, port_->now, false, [this] { return node_host_->clock()->problem(); }});
  port_->multiplexer = &dynamic_cast<wire_multiplexer&>(system_->middleman().backend());
  transport_ = std::make_shared<simulated_transport>(wires, id());
  port_->minder = [d = transport_.get()] { return d->minder(); };
  network_.up(port_);
  directory_ = system_->spawn(directory::directory);
  control_->wake = [this] { stop(); };
}

void host::start(std::string token) {
  started_ = true;
  system_->spawn([this, token = std::move(token)](stateful<starter_state, task_actor::base>* self) {
    start_task(run_start(self->core(), token));
    return no_messages();
  });
}

task<> host::run_start(actor_core& self, std::string token) {
  const cluster::node_context context{*node_host_, &self};
  try {
    const auto prepared = co_await boot(context, machine_, token);
    if (directory_) spawn_cluster(prepared);
  } catch (const command_error& error) {
    failure_ = error.what();
    if (error.code() == error_code::cloned) control_->requested = cluster::process_exit::cloned;
  } catch (const std::runtime_error& error) {
    failure_ = error.what();
  }
  self.self().quit();
}

store::store_parts host::open_store() {
  const auto& config = machine_.config;
  auto& disk = node_host_->disk();
  store::store_parts out{{}, with_simulated_limits(cluster::store_settings_of(config, disk))};
  if (!runs(cluster::component::store)) return out;
  machine_.store_files->measure_with([&limits = machine_.limits] {
    return limits.is_disk_full ? storage::engine::disk_level::critical : storage::engine::disk_level::ample;
  });
  out.replicas = {machine_.store_files->storages(), cluster::store_peers(config, disk),
                  [this](const std::string& damage) { failure_ = damage; }};
  if (disk.exists(config.data_dir + "/" + cluster::initializing_marker))
    unwrap(out.replicas.storages(0)->open(out.config, true));
  return out;
}

cluster::api_server_parts host::api_parts() {
  static const auto documents = std::make_shared<const policies::schema::description>("simulation");
  const auto& config = machine_.config;
  const auto& keys = *node_->loaded;
  auto context = std::make_shared<apiserver::server_context>(config.options.get<apiserver::server_context>());
  context->profile = config.options.get<policies::hardening>();
  context->env = env_;
  context->description = documents;
  context->services.cidrs = policies::strategy::service_network::parse(config.service_cidr).value().cidrs;
  context->version_document = "{}";
  context->waiting_max = tunable("apiserver.waiting_requests", context->waiting_max, 16);
  keys.provide_to(*context);
  const auto registrar = supervisor::child_of("registrar", join::registrar, env_, directory_,
                                              registrar_config_of(config, keys), net::certificates::system_random());
  cluster::api_server_parts out{context, entrance_, {}, registrar.make};
  keys.provide_to(out);
  port_->serve = [this](join::question request, std::function<void(const join::answer*)> done) {
    if (machine_.has_previous_release) done = without_error_code(std::move(done));
    pass_to_registrar(*this, std::move(request), std::chrono::seconds(15), std::move(done));
  };
  return out;
}

void host::spawn_cluster(const cluster::prepared_node& prepared) {
  const auto& config = machine_.config = prepared.config;
  cluster::host_parts parts{{env_, directory_, nullptr, config_.pods, machine_.volumes}, {}, open_store()};
  cluster::end_initialization(config.data_dir, *node_host_);
  node_ = std::make_shared<cluster::running_node>(
      cluster::running_node{{*node_host_}, control_, config, machine_.flags, prepared.keys.version, directory_});
  const auto update_listeners = [this](const cluster::pki& before, const cluster::pki& next) {
    port_->keys = std::make_shared<const cluster::pki>(next);
    if (next.authority_pem != before.authority_pem) network_.close_untrusted(port_);
  };
  node_->loaded = std::make_shared<cluster::node_keys>(prepared.keys, config, env_, update_listeners);
  port_->keys = node_->loaded->get();

  parts.data_disk = disk_probe_of(machine_);
  parts.machine_capacity = capacity_probe_of(machine_);
  capacity::initialize_budget(*env_->memory(), config.options.get<capacity::capacity_options>(),
                              *parts.machine_capacity);
  parts.authority_pem = node_->loaded->authority_pem();
  if (runs(cluster::component::apiserver)) parts.api = api_parts();
  parts.traffic = [this](const cluster::cluster_config& c) { return node_network(env_, directory_, c, services_); };
  parts.offline = {machine_.offline_state, [this] { control_->set_serving(); }};
  parts.ready = [this] {
    ready_ = true;
    control_->set_serving();
  };
  parts.restart = [this](const node_list&) { control_->set_reassigned(); };
  const cluster::lifecycle_parts lifecycle{env_, node_, nullptr, machine_.has_previous_release};
  supervisor::supervisor_config top{"cluster", {cluster::links_child(lifecycle, transport_, nullptr)}};
  add_children(top.children, cluster::assemble(config, std::move(parts)));
  add_children(top.children, cluster::lifecycle_children(lifecycle));
  root_ = system_->spawn(supervisor::supervisor, std::move(top));
  root_->attach_functor([this] { ended_ = true; });
  observe_placement(*system_, directory_, id(), [this](const auto& report) { applied_ = report; });
}

void host::stop() {
  if (!root_ || std::exchange(stopping_, true)) return;
  if (requested_exit() == cluster::process_exit::removed) cluster::leave_cluster(machine_.config, *node_host_);
  env_->fitness()->announce_stop();
  const auto stop_components = [this] {
    port_->serve = nullptr;
    actors::notify(root_, stop_atom::value);
  };
  if (runs(cluster::component::store)) hand_over(*system_, directory_, id(), stop_components);
  else stop_components();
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

bool host::has_link_to(std::uint64_t peer) const {
  const std::string wanted(actors::roles::presence(peer).name());
  return std::ranges::any_of(roles(), [&](const auto& role) { return role.first == wanted; });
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
  machine_.files.fail_power_after(0, nullptr); // Actors handle their queued messages before they are killed.
  kill_all();
  machine_.files.restore_power();
  transport_->set({});
  while (scheduler_->try_run_once() || turn_network()) {}
  scheduler_->clock().cancel_all();
}

} // namespace troupe::actors::simulation
