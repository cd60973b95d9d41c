#include "actors/kubelet/devices/devices.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/asio/guard.hpp"
#include "net/csi/client.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/framework/health/problems/device_allocations_lost.hpp"
#include "policies/framework/health/problems/device_allocations_not_saved.hpp"
#include "policies/framework/health/problems/device_plugin_not_ready.hpp"
#include "policies/framework/health/problems/device_plugins_unavailable.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::devices {

namespace files = runtime::files;
namespace json = api::json;
namespace node = policies::node;
namespace rules = policies::devices;

namespace {

constexpr std::string_view plugin_api_version = "v1beta1";

error_or<> check_registration(std::string_view version, const std::string& resource) {
  if (version != plugin_api_version)
    return failure(fmt::format("requested API version \"{}\" is not supported by kubelet. Supported version is \"{}\"",
                               version, plugin_api_version));
  const auto slash = resource.find('/');
  if (slash == std::string::npos || resource.substr(0, slash).ends_with("kubernetes.io") ||
      resource.starts_with("requests."))
    return failure(fmt::format("the ResourceName \"{}\" is invalid", resource));
  return {};
}

json::object texts_of(const google::protobuf::Map<std::string, std::string>& from) {
  json::object out;
  for (auto& [name, value] : std::map<std::string, std::string>(from.begin(), from.end()))
    out[name] = value;
  return out;
}

std::string text_in(const json::value& entry, std::string_view name) {
  return std::string(api::string_at(entry, {name}));
}

/// Converts a response to the form in which the checkpoint stores it.
json::object document_of(const ::v1beta1::ContainerAllocateResponse& answer) {
  json::array mounts, nodes, names;
  for (auto& m : answer.mounts())
    mounts.push_back(
        json::object{{"containerPath", m.container_path()}, {"hostPath", m.host_path()}, {"readOnly", m.read_only()}});
  for (auto& d : answer.devices())
    nodes.push_back(json::object{
        {"containerPath", d.container_path()}, {"hostPath", d.host_path()}, {"permissions", d.permissions()}});
  for (auto& d : answer.cdi_devices())
    names.emplace_back(d.name());
  return {{"env", texts_of(answer.envs())},
          {"annotations", texts_of(answer.annotations())},
          {"mounts", std::move(mounts)},
          {"devices", std::move(nodes)},
          {"cdiDevices", std::move(names)}};
}

error_or<rules::id_set> preferred_devices(net::devices::client& plugin, const rules::choice& candidates) {
  ::v1beta1::PreferredAllocationRequest request;
  auto& container = *request.add_container_requests();
  for (const auto* ids : {&candidates.given, &candidates.free})
    container.mutable_available_deviceids()->Add(ids->begin(), ids->end());
  container.mutable_must_include_deviceids()->Add(candidates.given.begin(), candidates.given.end());
  container.set_allocation_size(static_cast<std::int32_t>(candidates.count));
  const auto response = plugin.call(request);
  if (!response) return failure("device plugin GetPreferredAllocation rpc failed with err", response.error());
  rules::id_set preferred;
  for (const auto& each : response->container_responses())
    preferred.insert(each.deviceids().begin(), each.deviceids().end());
  return preferred;
}

template <class T> void add_if_path_is_free(std::vector<T>& all, T added) {
  if (std::ranges::find(all, added.container_path, &T::container_path) == all.end()) all.push_back(std::move(added));
}

// The device plugin protocol. Functions that take a client or a socket block. Errors are messages for the user.

/// Validates a request to the kubelet's socket in `directory`.
error_or<plugin_registration> parse_registration(const std::string& request, const std::string& directory) {
  ::v1beta1::RegisterRequest parsed;
  if (!parsed.ParseFromString(request)) return failure("the message is not a valid RegisterRequest");
  if (const auto valid = check_registration(parsed.version(), parsed.resource_name()); !valid)
    return failure(valid.error());
  if (parsed.endpoint().empty() || parsed.endpoint().find('/') != std::string::npos)
    return failure(fmt::format("the endpoint \"{}\" is not the name of a socket in the kubelet's plugin directory",
                               parsed.endpoint()));
  return plugin_registration{parsed.resource_name(), directory + "/" + parsed.endpoint(), parsed.options()};
}

/// Registers the plugin behind a socket in plugins_registry. Returns nothing for another kind of plugin.
error_or<std::optional<plugin_registration>> register_from_registry(const std::string& socket) {
  net::csi::client plugin(socket);
  const auto info = plugin.call(net::csi::registration::InfoRequest{});
  if (!info) return failure("GetInfo", info.error());
  if (info->type() != "DevicePlugin") return std::nullopt;
  std::string_view version;
  for (const auto& each : info->supported_versions())
    if (version != plugin_api_version) version = each;
  net::csi::registration::RegistrationStatus status;
  const auto valid = check_registration(version, info->name());
  status.set_error(valid ? "" : valid.error().message());
  status.set_plugin_registered(valid.has_value());
  const auto notified = plugin.call(status);
  if (!valid) return failure(valid.error());
  if (!notified) return failure("NotifyRegistrationStatus", notified.error());
  return plugin_registration{info->name(), info->endpoint().empty() ? socket : info->endpoint()};
}

/// Returns the devices and the plugin's response. The caller fills in the other fields.
error_or<rules::allocation> allocate_at(net::devices::client& plugin, const ::v1beta1::DevicePluginOptions& options,
                                        const rules::choice& candidates) {
  const bool can_prefer = options.get_preferred_allocation_available() && candidates.given.size() < candidates.count;
  const auto preferred = can_prefer ? preferred_devices(plugin, candidates) : rules::id_set();
  if (!preferred) return tl::unexpected(preferred.error());
  rules::allocation out;
  out.devices = candidates.pick(*preferred);
  ::v1beta1::AllocateRequest request;
  request.add_container_requests()->mutable_devices_ids()->Add(out.devices.begin(), out.devices.end());
  const auto response = plugin.call(request);
  if (!response) return tl::unexpected(response.error());
  if (response->container_responses().empty()) return failure("no containers return in allocation response");
  out.answer = document_of(response->container_responses(0));
  out.answer["preStart"] = options.pre_start_required();
  return out;
}

/// Whether the plugin required PreStartContainer when it allocated the devices.
bool needs_pre_start(const rules::allocation& allocated) { return api::bool_at(allocated.answer, {"preStart"}); }

error_or<> pre_start(net::devices::client& plugin, const rules::id_set& ids) {
  ::v1beta1::PreStartContainerRequest request;
  request.mutable_devices_ids()->Add(ids.begin(), ids.end());
  if (const auto done = plugin.call(request); !done)
    return failure(std::string(policies::causes::device_plugin.text) +
                   " PreStartContainer rpc failed with err: " + done.error().message());
  return {};
}

/// If several plugins set the same variable or container path, the first one wins, as in Kubernetes.
void add_to_grant(const rules::allocation& allocated, kubelet::device_grant& grant) {
  const auto& document = allocated.answer;
  for (const auto& variable : api::object_or_empty(document, {"env"}))
    grant.env.emplace_back(variable.key(), std::string(variable.value().as_string()));
  for (const auto& annotation : api::object_or_empty(document, {"annotations"}))
    grant.annotations.emplace(annotation.key(), std::string(annotation.value().as_string()));
  for (const auto& mount : api::list_at(document, {"mounts"}))
    add_if_path_is_free(
        grant.mounts, {text_in(mount, "hostPath"), text_in(mount, "containerPath"), api::bool_at(mount, {"readOnly"})});
  for (const auto& node : api::list_at(document, {"devices"}))
    add_if_path_is_free(grant.devices,
                        {text_in(node, "hostPath"), text_in(node, "containerPath"), text_in(node, "permissions")});
  for (const auto& name : api::strings_at(document, {"cdiDevices"}))
    if (std::ranges::count(grant.cdi_devices, name) == 0) grant.cdi_devices.emplace_back(name);
}

/// The kubelet does not wait longer.
constexpr std::chrono::minutes allocation_timeout{2};
constexpr std::string_view healthy = "Healthy";
constexpr unsigned directory_mode = 0750;

/// Plugins register again when the kubelet's socket is new, and some when theirs is gone.
void remove_sockets(const std::string& directory) {
  for (auto& name : files::names(directory)) {
    struct stat s{};
    auto path = fmt::format("{}/{}", directory, name);
    if (::lstat(path.c_str(), &s) == 0 && S_ISSOCK(s.st_mode)) ::unlink(path.c_str());
  }
}

device_list list_of(const ::v1beta1::ListAndWatchResponse& r) {
  device_list out;
  for (auto& d : r.devices()) {
    (d.health() == healthy ? out.healthy : out.broken).insert(d.id());
    for (const auto& numa_node : d.topology().nodes())
      out.topology[d.id()].push_back(numa_node.id());
  }
  return out;
}

api::json::object describe_devices(const manager_state& s) {
  return {{"resources", listed(s.ledger.amounts(), [&](auto& each) {
             return api::json::object{{"name", each.first},
                                      {"capacity", each.second.capacity},
                                      {"allocatable", each.second.allocatable},
                                      {"plugin", s.plugins.contains(each.first)}};
           })}};
}

/// Fails if another pod uses devices of `resource` that the ledger does not list, because those may be any of them.
error_or<> check_records(const manager_state& s, const rules::asker& who, const std::string& resource,
                         const kubelet::pod_list& running) {
  if (s.ledger.has(who.pod, who.container, resource)) return {};
  for (const auto& other : running) {
    if (other->uid() == who.pod || s.ledger.accounts_for(*other, resource)) continue;
    auto cause = fmt::format("no record of which {} devices pod {} uses", resource, other->key().text());
    health::reporter(*s.self).record(health::device_allocations_lost, "pods/" + other->key().text(), cause);
    return tl::unexpected(std::move(cause));
  }
  return {};
}

} // namespace

manager_state::~manager_state() {
  server.reset(); // No plugin may register from here on.
  for (auto& [resource, p] : plugins)
    end(p);
}

void manager_state::end(plugin& p) {
  if (p.client) p.client->stop();
  if (p.listener.joinable()) p.listener.join();
}

void manager_state::prepare() {
  if (auto made = files::make_directories(config.home, directory_mode); !made)
    spdlog::warn("devices: no_directory why=\"{}\"", made.error());
  const auto file = config.home + "/allocations.json";
  const auto kept = api::parse_stored(files::read(file).value_or(""));
  if (!(kept.is_object() && ledger.restore(kept.get_object())) && files::exists(file))
    health::reporter(*self).record(health::device_allocations_lost, file,
                                   "the file is damaged, so containers may start without their devices");
  remove_sockets(config.home);
  const weak_handle<manager_actor> me(self);
  const auto on_register = [me, home = config.home](const std::string& request, const auto& respond) {
    auto parsed = parse_registration(request, home);
    if (!parsed) return respond(tl::unexpected(net::rpc::status{net::rpc::code::unknown, parsed.error().message()}));
    me.notify(open_atom::value, share(std::move(*parsed)));
    respond(std::string());
  };
  auto opened = net::devices::socket_server::open(config.home + "/kubelet.sock",
                                                  {{"/v1beta1.Registration/Register", on_register}});
  if (opened)
    server = std::move(*opened);
  else
    health::reporter(*self).set(health::device_plugins_unavailable, config.home, opened.error().message());
}

void manager_state::discover(const std::string& socket) {
  if (pool.value().jobs_in(socket) > 1) return;
  pool.value().submit(socket, [=, this] {
    return [=, this]() -> std::function<void()> {
      return [=, this, found = register_from_registry(socket)] {
        if (!undiscovered.contains(socket)) return;
        health::reporter(*self).set(health::device_plugin_not_ready, socket, found ? "" : found.error().message());
        if (!found) return;
        undiscovered.erase(socket);
        if (*found) open(**found);
      };
    };
  });
}

void manager_state::check_plugins() {
  for (const auto& socket : undiscovered)
    discover(socket);
  for (const auto& [resource, p] : plugins)
    health::reporter(*self).set(health::device_plugin_not_ready, resource,
                                p.has_listed ? "" : "it has registered, but has listed no devices");
  ledger.expire(env->now());
  tell();
}

void manager_state::open(const plugin_registration& a) {
  auto& p = plugins[a.resource];
  end(p);
  p = {.number = ++numbers, .options = a.options, .client = std::make_shared<net::devices::client>(a.socket)};
  spdlog::info("devices: registered resource={} plugin={}", a.resource, p.number);
  p.listener = std::thread([client = p.client, number = p.number, me = weak_handle<manager_actor>(self)] {
    net::guarded("devices", [&] {
      bool is_first = true;
      const auto end = client->watch([&](const auto& response) {
        auto list = list_of(response);
        if (std::exchange(is_first, false)) {
          if (auto options = client->options())
            list.options = std::move(*options);
          else
            spdlog::warn("devices: options_unknown plugin={} error=\"{}\"", number, options.error());
        }
        me.notify(changed_atom::value, number, share(std::move(list)));
      });
      spdlog::info("devices: watch_ended plugin={} status=\"{}\"", number, end);
    });
    net::guarded("devices", [&] { me.notify(close_atom::value, number); });
  });
}

void manager_state::changed(std::uint64_t number, const device_list& list) {
  for (auto& [resource, p] : plugins) {
    if (p.number != number) continue;
    p.options.MergeFrom(list.options);
    ledger.list(resource, list.healthy, list.broken, list.topology);
    p.has_listed = true;
    health::reporter(*self).set(health::device_plugin_not_ready, resource, "");
  }
  save(); // So that the next process knows whose resources these are.
  tell();
}

void manager_state::closed(std::uint64_t number) {
  for (auto p = plugins.begin(); p != plugins.end(); ++p) {
    if (p->second.number != number) continue;
    spdlog::info("devices: left resource={}", p->first);
    health::reporter(*self).set(health::device_plugin_not_ready, p->first, "");
    ledger.leave(p->first, env->now());
    end(p->second);
    plugins.erase(p);
    return tell();
  }
}

void manager_state::report_health() {
  std::erase_if(health_subscribers, [](const auto& each) { return !each.second.pod.lock(); });
  for (auto& [uid, each] : health_subscribers) {
    auto current = ledger.health_of(uid);
    if (current == each.reported.containers) continue;
    each.reported.containers = std::move(current);
    each.pod.notify(kubelet::device_health_atom::value, share(kubelet::device_health(each.reported)));
  }
}

void manager_state::tell() {
  report_health();
  auto now = ledger.amounts();
  auto same = std::equal(now.begin(), now.end(), told.begin(), told.end(), [](auto& a, auto& b) {
    return a.first == b.first && a.second.capacity == b.second.capacity && a.second.allocatable == b.second.allocatable;
  });
  if (same || !subscriber) return;
  told = now;
  actors::notify(subscriber, kubelet::device_capacity_atom::value, std::move(now));
}

void manager_state::save() const {
  auto done = files::write_durably(config.home + "/allocations.json", api::json::serialize(ledger.checkpoint()));
  if (!done) health::reporter(*self).record(health::device_allocations_not_saved, config.home, done.error().message());
}

/// Each resource has a lane, so that two pods cannot get one device, and a plugin that hangs delays only its own pods.
caf::result<void> manager_state::allocate_one(const shared<device_request>& request) {
  const auto response = self->make_promise<void>();
  const auto fail = [response](const std::string& error) {
    response.deliver(make_error(errc::runtime_failed, error));
    return nullptr;
  };
  const auto deadline = self->clock().now() + allocation_timeout;
  pool.value().submit(request->resource, [=, this]() -> std::function<std::function<void()>()> {
    if (!living_pods.contains(request->who.pod)) return fail("the pod has terminated");
    if (self->clock().now() >= deadline) return fail("the plugin of " + request->resource + " is not responding");
    const auto choice = ledger.choose(request->who, request->resource, request->count);
    if (!choice) return fail(choice.error().message());
    if (!*choice) return response.deliver(), nullptr;
    const auto found = plugins.find(request->resource);
    if (found == plugins.end()) return fail("unknown Device Plugin " + request->resource);
    return [=, this, client = found->second.client, options = found->second.options]() -> std::function<void()> {
      const auto allocated = allocate_at(*client, options, **choice);
      if (!allocated) return [=] { fail(allocated.error().message()); };
      return [=, this] {
        ledger.give(
            {request->who.pod, request->who.container, request->resource, allocated->devices, allocated->answer});
        ledger.keep_only(living_pods);
        response.deliver();
      };
    };
  });
  return response;
}

task<> manager_state::allocate(object_handle pod, shared<kubelet::pod_list> running, response_promise<void> response) {
  const manager_actor me(self);
  rules::asker who{std::string(pod->uid()), {}, {}};
  living_pods.insert(who.pod);
  ledger.keep_only(living_pods);
  caf::error failure;
  try {
    for (auto& c : node::containers_of(*pod)) { // Init containers come first.
      if (c.kind == node::container_kind::init) who.init.emplace_back(c.name());
      who.container = c.name();
      for (const auto limit : c.spec.resources().limits()) {
        const std::string resource(limit.first);
        if (!ledger.knows(resource) || limit.second.value() == 0) continue;
        if (policies::dra::is_provided_by_claim(*pod, resource)) continue;
        if (const auto known = check_records(*this, who, resource, *running); !known)
          throw request_error(make_error(errc::runtime_failed, known.error().message()));
        const auto request = share(device_request{who, resource, static_cast<std::size_t>(limit.second.value())});
        co_await self->request(me, 2 * allocation_timeout, allocate_one_atom::value, request);
      }
    }
  } catch (const request_error& error) {
    ledger.release(who.pod);
    failure = error.cause();
  }
  save();
  report_health();
  failure ? response.deliver(failure) : response.deliver();
}

caf::result<shared<kubelet::device_grant>> manager_state::start(const std::string& pod, const std::string& container) {
  kubelet::device_grant all;
  std::vector<std::pair<std::shared_ptr<net::devices::client>, rules::id_set>> to_prepare;
  for (const auto* allocated : ledger.of(pod, container)) {
    add_to_grant(*allocated, all);
    const auto found = plugins.find(allocated->resource);
    const bool is_ready = found != plugins.end() && found->second.has_listed;
    if (!is_ready && needs_pre_start(*allocated))
      return make_error(errc::runtime_failed, fmt::format("the {} of {} has not registered",
                                                          policies::causes::device_plugin.text, allocated->resource));
    if (is_ready && found->second.options.pre_start_required())
      to_prepare.emplace_back(found->second.client, allocated->devices);
  }
  auto grant = share(std::move(all));
  if (to_prepare.empty()) return grant;
  const auto response = self->make_promise<shared<kubelet::device_grant>>();
  pool.value().submit(pod + " " + container, [=] {
    return [=]() -> std::function<void()> {
      for (const auto& [client, ids] : to_prepare)
        if (const auto done = pre_start(*client, ids); !done)
          return [=] { response.deliver(make_error(errc::runtime_failed, done.error().message())); };
      return [=] { response.deliver(grant); };
    };
  });
  return response;
}

manager_actor::behavior_type devices(manager_state::self_pointer self, environment_ptr env, devices_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->state.pool.emplace(self, self->state.env);
  self->state.prepare();
  const auto check = [self] { self->state.check_plugins(); };
  kubelet::periodic_call{self->core(), "check_plugins", self->state.config.interval, check}.start();
  tell_state(self, [self] { return describe_devices(self->state); });
  return {
      [self](watch_atom, const caf::actor& who) {
        self->state.subscriber = who;
        self->state.told.clear();
        self->state.tell();
      },
      [self](kubelet::watch_health_atom, const std::string& uid, const caf::actor& pod) {
        self->state.health_subscribers[uid] = {pod};
        self->state.report_health();
      },
      [self](make_atom, const object_handle& pod, const std::vector<std::string>& living,
             const shared<kubelet::pod_list>& running) -> caf::result<void> {
        const auto response = self->make_promise<void>();
        self->state.living_pods = {living.begin(), living.end()};
        start_task(self->state.allocate(pod, running, response));
        return response;
      },
      [self](start_atom, const std::string& pod, const std::string& container) {
        return self->state.start(pod, container);
      },
      [self](read_atom) { return share(rules::ledger(self->state.ledger)); },
      [self](allocate_one_atom, const shared<device_request>& request) { return self->state.allocate_one(request); },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool.value().done(worker, lane, next);
      },
      [self](offer_atom, const std::string& socket, bool exists) {
        health::reporter(*self).set(health::device_plugin_not_ready, socket, "");
        self->state.undiscovered.erase(socket);
        if (!exists) return;
        self->state.undiscovered.insert(socket);
        self->state.discover(socket);
      },
      [self](open_atom, const shared<plugin_registration>& a) { self->state.open(*a); },
      [self](changed_atom, std::uint64_t number, const shared<device_list>& list) {
        self->state.changed(number, *list);
      },
      [self](close_atom, std::uint64_t number) { self->state.closed(number); },
  };
}

} // namespace troupe::actors::devices
