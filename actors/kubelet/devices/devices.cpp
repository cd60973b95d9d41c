#include "actors/kubelet/devices/devices.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/asio/guard.hpp"
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/resources.hpp"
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

constexpr health::problem_kind device_allocations_lost{"DeviceAllocationsLost",
                                                       "Recreate the node's pods that use devices."};
constexpr health::problem_kind device_plugins_unavailable{"DevicePluginsUnavailable",
                                                          "Correct the cause and restart the node."};
constexpr health::problem_kind device_allocations_not_saved{"DeviceAllocationsNotSaved",
                                                            "Check the node's disk for errors and free space."};

constexpr std::string_view version = "v1beta1", healthy = "Healthy";
constexpr unsigned directory_mode = 0750;

/// Plugins register again when the kubelet's socket is new, and some when theirs is gone.
void remove_sockets(const std::string& directory) {
  for (auto& name : files::names(directory)) {
    struct stat s{};
    auto path = fmt::format("{}/{}", directory, name);
    if (::lstat(path.c_str(), &s) == 0 && S_ISSOCK(s.st_mode)) ::unlink(path.c_str());
  }
}

std::string complaint_about(const ::v1beta1::RegisterRequest& r) {
  if (r.version() != version)
    return fmt::format("requested API version \"{}\" is not supported by kubelet. Supported version is \"{}\"",
                       r.version(), version);
  auto& resource = r.resource_name();
  auto slash = resource.find('/');
  if (slash == std::string::npos || resource.substr(0, slash).ends_with("kubernetes.io") ||
      resource.starts_with("requests."))
    return fmt::format("the ResourceName \"{}\" is invalid", resource);
  if (r.endpoint().empty() || r.endpoint().find('/') != std::string::npos)
    return fmt::format("the endpoint \"{}\" is not the name of a socket in the kubelet's plugin directory",
                       r.endpoint());
  return {};
}

device_list list_of(const ::v1beta1::ListAndWatchResponse& r) {
  device_list out;
  for (auto& d : r.devices())
    (d.health() == healthy ? out.healthy : out.broken).insert(d.id());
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

json::object texts_of(const google::protobuf::Map<std::string, std::string>& from) {
  json::object out;
  for (auto& [name, value] : std::map<std::string, std::string>(from.begin(), from.end()))
    out[name] = value;
  return out;
}

template <class Act> void for_each_in(const json::object& document, std::string_view list, Act act) {
  if (auto* all = api::array_at(document, {list}))
    for (auto& entry : *all)
      act(entry);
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

void add_answer(const json::object& document, kubelet::device_grant& to) {
  if (auto* env = api::object_at(document, {"env"}))
    for (auto& v : *env)
      to.env.emplace_back(v.key(), std::string(v.value().as_string()));
  if (auto* annotations = api::object_at(document, {"annotations"}))
    for (auto& a : *annotations)
      to.annotations.emplace(a.key(), std::string(a.value().as_string()));
  for_each_in(document, "mounts", [&](auto& m) {
    to.mounts.push_back({text_in(m, "hostPath"), text_in(m, "containerPath"), api::bool_at(m, {"readOnly"})});
  });
  for_each_in(document, "devices", [&](auto& d) {
    to.devices.push_back({text_in(d, "hostPath"), text_in(d, "containerPath"), text_in(d, "permissions")});
  });
  for_each_in(document, "cdiDevices", [&](auto& name) { to.cdi_devices.emplace_back(name.as_string()); });
}

/// Fails if another pod uses devices of `resource` that the ledger does not list, because those may be any of them.
tl::expected<void, std::string> check_records(const manager_state& s, const rules::asker& who,
                                              const std::string& resource, const kubelet::pod_list& running) {
  if (s.ledger.has(who.pod, who.container, resource)) return {};
  for (const auto& other : running) {
    if (other->uid() == who.pod || s.ledger.accounts_for(*other, resource)) continue;
    auto cause = fmt::format("no record of which {} devices pod {} uses", resource, other->key().text());
    device_allocations_lost.record(*s.self, "pods/" + other->key().text(), cause);
    return tl::unexpected(std::move(cause));
  }
  return {};
}

} // namespace

manager_state::~manager_state() {
  door.reset(); // Nobody registers any more.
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
    device_allocations_lost.record(*self, file, "the file is damaged, so containers may start without their devices");
  remove_sockets(config.home);
  auto me = caf::actor_cast<caf::actor_addr>(self);
  auto opened = net::devices::door::open(config.home + "/kubelet.sock", [me, home = config.home](const auto& r) {
    auto why = complaint_about(r);
    auto to = caf::actor_cast<caf::actor>(me);
    if (why.empty() && to)
      actors::notify(to, open_atom::value, share(arrival{r.resource_name(), home + "/" + r.endpoint(), r.options()}));
    return why;
  });
  if (opened)
    door = std::move(*opened);
  else
    device_plugins_unavailable.set(*self, config.home, opened.error());
}

void manager_state::open(const arrival& a) {
  auto& p = plugins[a.resource];
  end(p);
  p = {.number = ++numbers, .options = a.options, .client = std::make_shared<net::devices::client>(a.socket)};
  spdlog::info("devices: registered resource={} plugin={}", a.resource, p.number);
  p.listener = std::thread([client = p.client, number = p.number, me = caf::actor_cast<caf::actor_addr>(self)] {
    auto send = [&](auto... content) {
      if (auto to = caf::actor_cast<caf::actor>(me)) actors::notify(to, std::move(content)...);
    };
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
        send(changed_atom::value, number, share(std::move(list)));
      });
      spdlog::info("devices: watch_ended plugin={} status=\"{}\"", number, end);
    });
    net::guarded("devices", [&] { send(close_atom::value, number); });
  });
}

void manager_state::changed(std::uint64_t number, const device_list& list) {
  for (auto& [resource, p] : plugins) {
    if (p.number != number) continue;
    p.options.MergeFrom(list.options);
    ledger.list(resource, list.healthy, list.broken);
  }
  save(); // So that the next process knows whose resources these are.
  tell();
}

void manager_state::closed(std::uint64_t number) {
  for (auto p = plugins.begin(); p != plugins.end(); ++p) {
    if (p->second.number != number) continue;
    spdlog::info("devices: left resource={}", p->first);
    ledger.leave(p->first, env->now());
    end(p->second);
    plugins.erase(p);
    return tell();
  }
}

void manager_state::tell() {
  auto now = ledger.amounts();
  auto same = std::equal(now.begin(), now.end(), told.begin(), told.end(), [](auto& a, auto& b) {
    return a.first == b.first && a.second.capacity == b.second.capacity && a.second.allocatable == b.second.allocatable;
  });
  if (same || !subscriber) return;
  told = now;
  actors::notify(subscriber, stats_atom::value, std::move(now));
}

void manager_state::save() const {
  auto done = files::write(config.home + "/allocations.json", api::json::serialize(ledger.checkpoint()));
  if (!done) device_allocations_not_saved.record(*self, config.home, done.error());
}

tl::expected<void, std::string> manager_state::allocate_one(const rules::asker& who, const std::string& resource,
                                                            std::size_t count) {
  auto choice = ledger.choose(who, resource, count);
  if (!choice) return tl::unexpected(choice.error());
  auto& candidates = *choice;
  if (!candidates) return {};
  auto found = plugins.find(resource);
  if (found == plugins.end()) return tl::unexpected("unknown Device Plugin " + resource);
  auto& [number, options, client, listener] = found->second;
  rules::id_set preferred;
  if (options.get_preferred_allocation_available() && candidates->given.size() < count) {
    ::v1beta1::PreferredAllocationRequest ask;
    auto& of = *ask.add_container_requests();
    for (auto* ids : {&candidates->given, &candidates->free})
      for (auto& id : *ids)
        of.add_available_deviceids(id);
    for (auto& id : candidates->given)
      of.add_must_include_deviceids(id);
    of.set_allocation_size(static_cast<std::int32_t>(count));
    auto answer = client->call(ask);
    if (!answer) return tl::unexpected("device plugin GetPreferredAllocation rpc failed with err: " + answer.error());
    for (auto& each : answer->container_responses())
      preferred.insert(each.deviceids().begin(), each.deviceids().end());
  }
  auto devices = candidates->pick(preferred);
  ::v1beta1::AllocateRequest order;
  auto& wanted = *order.add_container_requests();
  for (auto& id : devices)
    wanted.add_devices_ids(id);
  auto answer = client->call(order);
  if (!answer) return tl::unexpected(answer.error());
  if (answer->container_responses().empty())
    return tl::unexpected(std::string("no containers return in allocation response"));
  ledger.give({who.pod, who.container, resource, std::move(devices), document_of(answer->container_responses(0))});
  return {};
}

caf::result<void> manager_state::allocate(const api::object& pod, const std::vector<std::string>& living,
                                          const kubelet::pod_list& running) {
  std::set<std::string> pods(living.begin(), living.end());
  pods.emplace(pod.uid());
  ledger.keep_only(pods);
  rules::asker who{std::string(pod.uid()), {}, {}};
  tl::expected<void, std::string> done;
  for (auto& c : node::containers_of(pod)) { // Init containers come first.
    if (c.kind == node::container_kind::init) who.init.emplace_back(c.name());
    who.container = c.name();
    if (c.kind == node::container_kind::ephemeral) continue;
    for (auto [resource_name, limit] : c.spec.resources().limits()) {
      const std::string resource(resource_name);
      const auto count = limit.value();
      if (done && count > 0 && ledger.knows(resource)) done = check_records(*this, who, resource, running);
      if (done && ledger.knows(resource)) done = allocate_one(who, resource, static_cast<std::size_t>(count));
    }
  }
  if (!done) {
    pods.erase(std::string(pod.uid()));
    ledger.keep_only(pods);
  }
  save();
  if (!done) return make_error(errc::runtime_failed, done.error());
  return caf::unit;
}

caf::result<shared<kubelet::device_grant>> manager_state::start(const std::string& pod, const std::string& container) {
  kubelet::device_grant out;
  for (auto* a : ledger.of(pod, container)) {
    auto p = plugins.find(a->resource);
    if (p != plugins.end() && p->second.options.pre_start_required()) {
      ::v1beta1::PreStartContainerRequest ask;
      for (auto& id : a->devices)
        ask.add_devices_ids(id);
      if (auto done = p->second.client->call(ask); !done)
        return make_error(errc::runtime_failed, "device plugin PreStartContainer rpc failed with err: " + done.error());
    }
    add_answer(a->answer, out);
  }
  return share(std::move(out));
}

manager_actor::behavior_type devices(manager_state::self_pointer self, environment_ptr env, devices_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->state.prepare();
  self->delayed_send(self, self->state.config.interval, tick_atom::value);
  tell_state(self, [self] { return describe_devices(self->state); });
  return {
      [self](watch_atom, const caf::actor& who) {
        self->state.subscriber = who;
        self->state.told.clear();
        self->state.tell();
      },
      [self](make_atom, const object_handle& pod, const std::vector<std::string>& living,
             const shared<kubelet::pod_list>& running) { return self->state.allocate(*pod, living, *running); },
      [self](start_atom, const std::string& pod, const std::string& container) {
        return self->state.start(pod, container);
      },
      [self](open_atom, const shared<arrival>& a) { self->state.open(*a); },
      [self](changed_atom, std::uint64_t number, const shared<device_list>& list) {
        self->state.changed(number, *list);
      },
      [self](close_atom, std::uint64_t number) { self->state.closed(number); },
      [self](tick_atom) {
        self->delayed_send(self, self->state.config.interval, tick_atom::value);
        self->state.ledger.expire(self->state.env->now());
        self->state.tell();
      },
  };
}

} // namespace troupe::actors::devices
