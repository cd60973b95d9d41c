#include "actors/kubelet/devices/devices.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/blocking_call.hpp"
#include "actors/framework/blocking/task_lanes.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/devices/socket_server.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/framework/health/problems/device_allocations_lost.hpp"
#include "policies/framework/health/problems/device_allocations_not_saved.hpp"
#include "policies/framework/health/problems/device_plugin_not_ready.hpp"
#include "policies/framework/health/problems/device_plugins_unavailable.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::devices {

namespace files = runtime::files;
namespace node = policies::node;
namespace rules = policies::devices;

namespace {

/// The kubelet does not wait longer. The calls to plugins have shorter timeouts of their own.
constexpr std::chrono::minutes allocation_timeout{2};

/// Plugins register again when the kubelet's socket is new, and some when theirs is gone.
void remove_sockets(const std::string& directory) {
  for (const auto& name : files::names(directory)) {
    struct stat status{};
    const auto path = fmt::format("{}/{}", directory, name);
    if (::lstat(path.c_str(), &status) == 0 && S_ISSOCK(status.st_mode)) ::unlink(path.c_str());
  }
}

request_error device_error(const std::string& message) {
  return request_error(make_error(errc::runtime_failed, message));
}

/// One container's request for one resource.
struct device_request {
  rules::asker container;
  std::string resource;
  std::size_t count = 0;
  caf::actor_clock::time_point deadline;
};

/// The actor blocks for its checkpoint file. Calls to plugins run on other threads, so a plugin that hangs delays only
/// the pods that use its devices.
class device_manager {
public:
  static inline const char* name = "devices";
  using self_pointer = stateful<device_manager, manager_actor::base>*;
  explicit device_manager(self_pointer self) : self_(self) {}

  manager_actor::behavior_type start(environment_ptr env, devices_config config);

private:
  struct plugin {
    std::uint64_t watch_number = 0;
    ::v1beta1::DevicePluginOptions options;
    std::unique_ptr<device_watch> watch;
    bool has_listed = false;
  };
  struct health_subscriber {
    weak_handle<> pod;
    kubelet::device_health reported{};
  };

  void load_checkpoint();
  void save_checkpoint() const;
  void listen();

  void on_registry_socket(const std::string& socket, bool exists);
  void discover(const std::string& socket);
  task<> register_socket(std::string socket);
  void add_plugin(const plugin_registration& registration);
  void on_device_list(std::uint64_t watch_number, const device_list& list);
  void on_watch_ended(std::uint64_t watch_number);
  void check_plugins();

  task<> allocate(object_handle pod, shared<kubelet::pod_list> running);
  task<> allocate_containers(object_handle pod, shared<kubelet::pod_list> running);
  void require_complete_ledger(const device_request& request, const kubelet::pod_list& running) const;
  task<> allocate_resource(device_request request);
  task<shared<kubelet::device_grant>> prepare_container(std::string pod, std::string container);
  task<> call_pre_start(std::shared_ptr<net::devices::client> client, rules::id_set ids);

  void report_health();
  void report_devices();
  [[nodiscard]] api::json::object describe() const;
  [[nodiscard]] health::reporter problems() const { return health::reporter(*self_); }
  [[nodiscard]] std::string checkpoint_file() const { return config_.home + "/allocations.json"; }
  [[nodiscard]] auto plugin_with(std::uint64_t watch_number) {
    return std::ranges::find(plugins_, watch_number, [](const auto& each) { return each.second.watch_number; });
  }

  self_pointer self_;
  environment_ptr env_;
  devices_config config_;
  rules::ledger ledger_;
  std::map<std::string, plugin> plugins_; ///< By resource
  std::uint64_t last_watch_number_ = 0;
  std::set<std::string> living_pods_;                           ///< UIDs, from the latest request
  std::set<std::string> unregistered_sockets_;                  ///< In plugins_registry
  std::map<std::string, health_subscriber> health_subscribers_; ///< By the UID of the pod
  caf::actor capacity_subscriber_;
  node::device_amounts reported_capacity_;
  task_lanes registrations_, allocations_, pre_starts_; ///< By socket, by resource and by container
  std::unique_ptr<net::devices::socket_server> server_; ///< Destroyed first, so that no plugin registers afterwards
};

void device_manager::load_checkpoint() {
  const auto saved = api::parse_stored(files::read(checkpoint_file()).value_or(""));
  if (!(saved.is_object() && ledger_.restore(saved.get_object())) && files::exists(checkpoint_file()))
    problems().record(health::device_allocations_lost, checkpoint_file(),
                      "the file is damaged, so containers may start without their devices");
}

void device_manager::save_checkpoint() const {
  const auto done = files::write_durably(checkpoint_file(), api::json::serialize(ledger_.checkpoint()));
  if (!done) problems().record(health::device_allocations_not_saved, config_.home, done.error().message());
}

void device_manager::listen() {
  if (const auto made = files::make_directories(config_.home, 0750); !made)
    spdlog::warn("devices: no_directory why=\"{}\"", made.error());
  remove_sockets(config_.home);
  const auto on_register = [manager = weak_handle<manager_actor>(self_),
                            home = config_.home](const std::string& request, const auto& respond) {
    auto parsed = parse_registration(request, home);
    if (!parsed) return respond(tl::unexpected(net::rpc::status{net::rpc::code::unknown, parsed.error().message()}));
    manager.notify(open_atom::value, share(std::move(*parsed)));
    respond(std::string());
  };
  auto opened = net::devices::socket_server::open(config_.home + "/kubelet.sock",
                                                  {{"/v1beta1.Registration/Register", on_register}});
  if (opened)
    server_ = std::move(*opened);
  else
    problems().set(health::device_plugins_unavailable, config_.home, opened.error().message());
}

void device_manager::on_registry_socket(const std::string& socket, bool exists) {
  problems().clear(health::device_plugin_not_ready, socket);
  unregistered_sockets_.erase(socket);
  if (!exists) return;
  unregistered_sockets_.insert(socket);
  discover(socket);
}

/// One more attempt may wait behind a running one, because the socket can have been replaced meanwhile.
void device_manager::discover(const std::string& socket) {
  if (registrations_.size(socket) < 2) start_task(registrations_.run(socket, register_socket(socket)));
}

task<> device_manager::register_socket(std::string socket) {
  if (!unregistered_sockets_.contains(socket)) co_return;
  auto handshake = [socket] { return register_from_registry(socket); };
  const auto found = co_await blocking_call(self_->core(), *env_, allocation_timeout, std::move(handshake));
  if (!unregistered_sockets_.contains(socket)) co_return;
  problems().set(health::device_plugin_not_ready, socket, found ? "" : found.error().message());
  if (!found) co_return;
  unregistered_sockets_.erase(socket);
  if (const auto& registration = *found) add_plugin(*registration);
}

void device_manager::add_plugin(const plugin_registration& registration) {
  plugins_.erase(registration.resource);
  const auto number = ++last_watch_number_;
  const weak_handle<manager_actor> manager(self_);
  auto watch = std::make_unique<device_watch>(
      registration, [=](device_list list) { manager.notify(changed_atom::value, number, share(std::move(list))); },
      [=] { manager.notify(close_atom::value, number); });
  plugins_.emplace(registration.resource, plugin{number, registration.options, std::move(watch)});
  spdlog::info("devices: registered resource={} plugin={}", registration.resource, number);
}

void device_manager::on_device_list(std::uint64_t watch_number, const device_list& list) {
  const auto found = plugin_with(watch_number);
  if (found == plugins_.end()) return;
  auto& [resource, source] = *found;
  source.options.MergeFrom(list.options);
  source.has_listed = true;
  ledger_.list(resource, list.healthy, list.unhealthy, list.topology);
  problems().clear(health::device_plugin_not_ready, resource);
  save_checkpoint(); // The next process must know that a plugin provides this resource.
  report_devices();
}

void device_manager::on_watch_ended(std::uint64_t watch_number) {
  const auto found = plugin_with(watch_number);
  if (found == plugins_.end()) return;
  spdlog::info("devices: left resource={}", found->first);
  problems().clear(health::device_plugin_not_ready, found->first);
  ledger_.leave(found->first, env_->now());
  plugins_.erase(found);
  report_devices();
}

void device_manager::check_plugins() {
  for (const auto& socket : unregistered_sockets_)
    discover(socket);
  for (const auto& [resource, each] : plugins_)
    problems().set(health::device_plugin_not_ready, resource,
                   each.has_listed ? "" : "it has registered, but has listed no devices");
  ledger_.expire(env_->now());
  report_devices();
}

/// The pod gets all of its devices or none.
task<> device_manager::allocate(object_handle pod, shared<kubelet::pod_list> running) {
  living_pods_.emplace(pod->uid());
  ledger_.keep_only(living_pods_);
  caf::error failure;
  try {
    co_await allocate_containers(pod, running);
  } catch (const request_error& error) {
    ledger_.release(pod->uid());
    failure = error.cause();
  }
  save_checkpoint();
  report_health();
  if (failure) throw request_error(failure);
}

task<> device_manager::allocate_containers(object_handle pod, shared<kubelet::pod_list> running) {
  rules::asker container{std::string(pod->uid()), {}, {}};
  for (const auto& each : node::containers_of(*pod)) { // Init containers come first.
    if (each.kind == node::container_kind::init) container.init.emplace_back(each.name());
    container.container = each.name();
    for (const auto limit : each.spec.resources().limits()) {
      const device_request request{container, std::string(limit.first), static_cast<std::size_t>(limit.second.value()),
                                   self_->clock().now() + allocation_timeout};
      if (!ledger_.knows(request.resource) || request.count == 0) continue;
      if (policies::dra::is_provided_by_claim(*pod, request.resource)) continue;
      require_complete_ledger(request, *running);
      // The ledger has no entry while the plugin is called, so a concurrent request could get the same devices.
      co_await allocations_.run(request.resource, allocate_resource(request));
    }
  }
}

/// Fails if another pod uses devices of the resource that the ledger does not list, because those may be any of them.
void device_manager::require_complete_ledger(const device_request& request, const kubelet::pod_list& running) const {
  if (ledger_.has(request.container.pod, request.container.container, request.resource)) return;
  for (const auto& other : running) {
    if (other->uid() == request.container.pod || ledger_.accounts_for(*other, request.resource)) continue;
    const auto cause = fmt::format("no record of which {} devices pod {} uses", request.resource, other->key().text());
    problems().record(health::device_allocations_lost, "pods/" + other->key().text(), cause);
    throw device_error(cause);
  }
}

task<> device_manager::allocate_resource(device_request request) {
  if (!living_pods_.contains(request.container.pod)) throw device_error("the pod has terminated");
  if (self_->clock().now() >= request.deadline)
    throw device_error("the plugin of " + request.resource + " is not responding");
  const auto choice = ledger_.choose(request.container, request.resource, request.count);
  if (!choice) throw device_error(choice.error().message());
  const auto& candidates = *choice;
  if (!candidates) co_return;
  const auto found = plugins_.find(request.resource);
  if (found == plugins_.end()) throw device_error("unknown Device Plugin " + request.resource);
  auto call = [client = found->second.watch->client(), options = found->second.options, candidates = *candidates] {
    return allocate_at(*client, options, candidates);
  };
  const auto allocated = co_await blocking_call(self_->core(), *env_, allocation_timeout, std::move(call));
  if (!allocated) throw device_error(allocated.error().message());
  ledger_.give(
      {request.container.pod, request.container.container, request.resource, allocated->devices, allocated->answer});
  ledger_.keep_only(living_pods_);
}

task<shared<kubelet::device_grant>> device_manager::prepare_container(std::string pod, std::string container) {
  kubelet::device_grant grant;
  std::vector<task<>> calls;
  for (const auto* allocated : ledger_.of(pod, container)) {
    add_to_grant(*allocated, grant);
    const auto found = plugins_.find(allocated->resource);
    const bool is_ready = found != plugins_.end() && found->second.has_listed;
    if (!is_ready && needs_pre_start(*allocated))
      throw device_error(
          fmt::format("the {} of {} has not registered", policies::causes::device_plugin.text, allocated->resource));
    if (is_ready && found->second.options.pre_start_required())
      calls.push_back(call_pre_start(found->second.watch->client(), allocated->devices));
  }
  const auto lane = pod + " " + container;
  for (auto& call : calls)
    co_await pre_starts_.run(lane, std::move(call));
  co_return share(std::move(grant));
}

task<> device_manager::call_pre_start(std::shared_ptr<net::devices::client> client, rules::id_set ids) {
  auto call = [client = std::move(client), ids = std::move(ids)] { return pre_start(*client, ids); };
  const auto done = co_await blocking_call(self_->core(), *env_, allocation_timeout, std::move(call));
  if (!done) throw device_error(done.error().message());
}

void device_manager::report_health() {
  std::erase_if(health_subscribers_, [](const auto& each) { return !each.second.pod.lock(); });
  for (auto& [uid, each] : health_subscribers_) {
    auto current = ledger_.health_of(uid);
    if (current == each.reported.containers) continue;
    each.reported.containers = std::move(current);
    each.pod.notify(kubelet::device_health_atom::value, share(kubelet::device_health(each.reported)));
  }
}

void device_manager::report_devices() {
  report_health();
  auto capacity = ledger_.amounts();
  const bool is_unchanged = std::ranges::equal(capacity, reported_capacity_, [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.capacity == b.second.capacity && a.second.allocatable == b.second.allocatable;
  });
  if (is_unchanged || !capacity_subscriber_) return;
  reported_capacity_ = capacity;
  actors::notify(capacity_subscriber_, kubelet::device_capacity_atom::value, std::move(capacity));
}

api::json::object device_manager::describe() const {
  return {{"resources", listed(ledger_.amounts(), [this](const auto& each) {
             return api::json::object{{"name", each.first},
                                      {"capacity", each.second.capacity},
                                      {"allocatable", each.second.allocatable},
                                      {"plugin", plugins_.contains(each.first)}};
           })}};
}

manager_actor::behavior_type device_manager::start(environment_ptr env, devices_config config) {
  env_ = std::move(env);
  config_ = std::move(config);
  load_checkpoint();
  listen();
  kubelet::periodic_call{self_->core(), "check_plugins", config_.interval, [this] { check_plugins(); }}.start();
  tell_state(self_, [this] { return describe(); });
  return {
      [this](watch_atom, const caf::actor& subscriber) {
        capacity_subscriber_ = subscriber;
        reported_capacity_.clear();
        report_devices();
      },
      [this](kubelet::watch_health_atom, const std::string& uid, const caf::actor& pod) {
        health_subscribers_[uid] = {pod};
        report_health();
      },
      [this](make_atom, const object_handle& pod, const std::vector<std::string>& living,
             const shared<kubelet::pod_list>& running) -> caf::result<void> {
        living_pods_ = {living.begin(), living.end()};
        return self_->respond_with(allocate(pod, running));
      },
      [this](start_atom, const std::string& pod,
             const std::string& container) -> caf::result<shared<kubelet::device_grant>> {
        return self_->respond_with(prepare_container(pod, container));
      },
      [this](read_atom) { return share(rules::ledger(ledger_)); },
      [this](offer_atom, const std::string& socket, bool exists) { on_registry_socket(socket, exists); },
      [this](open_atom, const shared<plugin_registration>& registration) { add_plugin(*registration); },
      [this](changed_atom, std::uint64_t number, const shared<device_list>& list) { on_device_list(number, *list); },
      [this](close_atom, std::uint64_t number) { on_watch_ended(number); },
  };
}

manager_actor::behavior_type run_device_manager(device_manager::self_pointer self, environment_ptr env,
                                                devices_config config) {
  return self->state.start(std::move(env), std::move(config));
}

} // namespace

manager_actor spawn_manager(caf::actor_system& system, const environment_ptr& env, const devices_config& config) {
  return spawn_blocking(system, *env, run_device_manager, env, config);
}

} // namespace troupe::actors::devices
