#include "actors/runtime/embedded/sandbox_network.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "net/cni/network.hpp"
#include "net/cni/plugin_copies.hpp"
#include "net/netlink/namespace.hpp"
#include "net/nftables/client.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/framework/health/problems/cni_configuration_ignored.hpp"
#include "policies/framework/health/problems/cni_configuration_invalid.hpp"
#include "policies/framework/health/problems/cni_configuration_not_published.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace cni = net::cni;

namespace {

/// A failed ADD and its DEL together must fit into the kubelet's timeout of two minutes.
constexpr std::chrono::seconds cni_add_timeout{60}, cni_delete_timeout{45}, cni_status_timeout{5};
/// A configuration that breaks ADD often breaks DEL too, and each retry of the pod adds an attachment.
constexpr int unfinished_deletes_max = 3;

api::json::object read_saved(const std::string& path) { return api::parse_or_empty(files::read(path).value_or("")); }

/// Plugins keep their leases on disk, so the request must survive a power failure too.
error_or<> save_request(const std::string& directory, const api::json::object& request) {
  return files::write_durably(directory + "/request.json", api::json::serialize(request));
}

} // namespace

external_network::external_network(const embedded_config& config)
    : conf_dir_(config.cni_conf_dir), bin_path_(config.cni_bin_dir), where_(config) {}

error_or<cni::plugin_chain> external_network::load() const {
  auto chain = cni::load_network(conf_dir_);
  if (!chain) return chain;
  for (const auto& plugin : *chain)
    if (const auto type = api::string_at(plugin, {"type"}); cni::find_plugin(bin_path_, type).empty())
      return failure(fmt::format("the CNI plugin \"{}\" is not installed in {}", type, bin_path_));
  return chain;
}

error_or<> external_network::check() const {
  const auto chain = load();
  if (!chain) return failure(chain.error());
  return cni::chain_status(cni::plugins(bin_path_), *chain, cni_status_timeout);
}

error_or<std::vector<std::string>> external_network::attach(const sandbox_record& sandbox,
                                                            const std::string& netns) const {
  auto chain = load();
  if (!chain) return failure("network is not ready", chain.error());
  return attach(sandbox, netns, std::move(*chain)).map([](const cni::result& added) { return added.ips; });
}

error_or<cni::result> external_network::attach(const sandbox_record& sandbox, const std::string& netns,
                                               cni::plugin_chain chain) const {
  const auto& pod = sandbox.status.config;
  const auto capabilities = cni::capability_args(pod, sandbox.cgroup);
  if (!capabilities) return tl::make_unexpected(capabilities.error());
  cni::apply_capabilities(chain, *capabilities);
  const cni::attachment to{.id = sandbox.status.id, .netns = netns, .args = cni::pod_args(pod, sandbox.status.id)};
  const auto directory = where_.attachment(to.id);
  const api::json::object request{
      {"path", bin_path_}, {"args", to.args}, {"plugins", api::json::array(chain.begin(), chain.end())}};
  if (auto saved = save_request(directory, request); !saved) return tl::make_unexpected(saved.error());
  auto added = cni::add_chain(cni::plugins(bin_path_), chain, to, cni_add_timeout);
  if (!added) return tl::make_unexpected(added.error());
  if (auto saved = files::write(directory + "/result.json", api::json::serialize(added->document)); !saved)
    return tl::make_unexpected(saved.error());
  return added;
}

error_or<> external_network::detach(const std::string& id, const std::string& netns) const {
  const auto directory = where_.attachment(id);
  if (!files::exists(directory)) return {};
  // If the request is missing or truncated, ADD has not started and the chain is empty.
  const auto request = read_saved(directory + "/request.json");
  cni::plugin_chain chain;
  for (const auto& plugin : api::list_at(request, {"plugins"}))
    if (plugin.is_object()) chain.push_back(plugin.get_object());
  const cni::plugins binaries{std::string(api::string_at(request, {"path"}))};
  const cni::attachment to{.id = id, .netns = netns, .args = std::string(api::string_at(request, {"args"}))};
  const auto done = cni::delete_chain(binaries, chain, to, read_saved(directory + "/result.json"), cni_delete_timeout);
  if (!done) return failure(fmt::format("failed to destroy network for sandbox \"{}\": {}", id, done.error()));
  return forget(id);
}

error_or<> external_network::forget(const std::string& id) const {
  return net::owned::directory(where_.attachments()).remove(id);
}

std::vector<std::string> external_network::detach_orphans(bool last_attempt) {
  std::vector<std::string> errors;
  for (const auto& id : files::names(where_.attachments())) {
    if (files::exists(where_.sandbox(id))) continue;
    if (const auto done = detach(id, {}); !done) {
      const bool added = files::exists(where_.attachment(id) + "/result.json");
      if (added || !last_attempt)
        errors.push_back(done.error().message());
      else
        spdlog::warn("runtime: network_cleanup_abandoned error=\"{}\"", done.error());
      if (added || (!last_attempt && ++failures_[id] < unfinished_deletes_max)) continue;
      if (const auto removed = forget(id); !removed) errors.push_back(removed.error().message());
    }
    failures_.erase(id);
  }
  return errors;
}

namespace {

constexpr std::size_t network_file_max = 1 << 20;

/// Returns the entry of the bridge plugin that keeps its addresses in `ipam`, or null.
api::json::value* own_bridge(api::json::value& list, std::string_view ipam) {
  if (api::array_at(list, {"plugins"}))
    for (auto& plugin : list.as_object()["plugins"].as_array())
      if (api::string_at(plugin, {"ipam", "dataDir"}) == ipam) return &plugin;
  return nullptr;
}

} // namespace

std::string published_network::path() const { return fmt::format("{}/{}", config_.cni_conf_dir, cni::published_file); }

/// A node takes over the directory only when it starts, so that it cannot do so while the owner restarts.
bool published_network::claim(bool has_own_file) {
  const bool is_first = !std::exchange(has_tried_, true);
  if (lock_ || !(is_first || is_owner_)) return is_owner_;
  const auto& directory = config_.cni_conf_dir;
  const bool is_writable = files::make_directories(directory) && ::access(directory.c_str(), W_OK) == 0;
  if (is_writable) lock_.reset(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock_ && ::flock(lock_.number(), LOCK_EX | LOCK_NB) != 0) lock_.reset();
  // After a restart of the runtime's actor, its predecessor can still hold the lock.
  is_owner_ = is_owner_ || has_own_file || static_cast<bool>(lock_);
  if (!is_owner_)
    spdlog::info("runtime: network_not_published directory={} reason=\"{}\"", directory,
                 is_writable ? "another node uses it" : "it is not writable");
  return is_owner_;
}

/// A file that does not refer to the built-in network can be left over from another cluster, and must not replace it.
std::string published_network::find_wrapper(const cni::bridge_network& network,
                                            const health::reporter& problems) const {
  std::string wrapper, ignored;
  for (const auto& name : files::names(config_.cni_conf_dir)) {
    if (name > cni::published_file || !wrapper.empty()) break;
    if (!cni::is_other_network_file(name)) continue;
    const auto file = fmt::format("{}/{}", config_.cni_conf_dir, name);
    const auto text = files::read(file, network_file_max).value_or("");
    const auto mentions = [&](std::string_view word) { return text.find(fmt::format("{}\"", word)) != text.npos; };
    if (mentions(cni::published_file) || mentions(network.name) || mentions(network.bridge))
      wrapper = file;
    else if (ignored.empty())
      ignored = name + " does not refer to the built-in network, so pods do not use it";
  }
  problems.set(health::cni_configuration_ignored, config_.cni_conf_dir, ignored);
  return wrapper;
}

error_or<published_network::extension> published_network::sync(const cni::bridge_network& network,
                                                               const health::reporter& problems) {
  if (!config_.publishes_network || config_.external_network) return {};
  const std::lock_guard guard(mutex_);
  const bool is_first = !has_tried_;
  const auto found = api::parse_stored(files::read(path(), network_file_max).value_or(""));
  auto list = found;
  auto* bridge = own_bridge(list, network.data_dir);
  if (!claim(bridge != nullptr)) return {};
  if (!found.is_object() && files::exists(path())) {
    // An installer may be writing the file. At the start, a power failure is the likely cause.
    if (!is_first) return tl::unexpected(path() + " is not valid JSON; delete it to restore the built-in network");
    spdlog::warn("runtime: damaged_network_file_replaced path={}", path());
  }
  const api::json::value plain = cni::network_list(network);
  if (bridge)
    *bridge = plain.at("plugins").at(0); // The CIDR and the MTU can change.
  else
    list = plain;
  const auto written = list == found ? error_or<>() : files::make_directories(config_.cni_conf_dir).and_then([&] {
    return files::write(path(), api::json::serialize(list), 0644);
  });
  problems.set(health::cni_configuration_not_published, path(), written ? "" : written.error().message());

  auto file = find_wrapper(network, problems);
  if (file.empty() && list == plain) return {};
  if (file.empty()) {
    file = path();
  } else {
    const auto copied = cni::copy_plugins(config_.cni_path, config_.cni_bin_dir);
    problems.set(health::cni_configuration_not_published, "plugins", copied ? "" : copied.error().message());
  }
  auto chain = cni::load_network_file(file);
  if (!chain) return failure(fmt::format("{}", file), chain.error());
  for (const auto& plugin : *chain)
    if (const auto type = api::string_at(plugin, {"type"}); cni::find_plugin(config_.cni_bin_dir, type).empty())
      return failure(fmt::format("{} needs the plugin \"{}\", which is not in {}", file, type, config_.cni_bin_dir));
  return extension{std::move(file), std::move(*chain)};
}

error_or<> published_network::withdraw(bool even_if_extended) const {
  auto list = api::parse_stored(files::read(path(), network_file_max).value_or(""));
  if (!own_bridge(list, layout(config_).ipam())) return {};
  const auto own_count = cni::network_list({}).at("plugins").as_array().size();
  if (!even_if_extended && list.at("plugins").as_array().size() > own_count) return {};
  // An external network may need the plugins.
  if (!config_.external_network)
    if (auto removed = cni::remove_plugin_copies(config_.cni_bin_dir); !removed) return removed;
  return net::owned::directory(config_.cni_conf_dir).remove(cni::published_file);
}

namespace netlink = net::netlink;
namespace oci = policies::oci;

namespace {

std::vector<cni::port> ports_of(const sandbox_config& config) {
  std::vector<cni::port> out;
  for (auto& p : config.ports)
    if (p.host_port != 0)
      out.push_back({p.proto == oci::protocol::udp ? "udp" : "tcp", p.host_port, p.container_port, p.host_ip});
  return out;
}

/// The daemons of CNI plugins mount this directory, and not the runtime's own.
std::string netns_for_plugins(const std::string& sandbox) { return "/var/run/netns/cni-" + sandbox; }

} // namespace

void sandbox_network::start_monitor() {
  if (!config_.external_network && files::names(where_.attachments()).empty()) return;
  std::call_once(monitor_started_, [this] {
    monitor_.emplace([this] { return config_.external_network ? external_.check() : error_or<>(); },
                     [this] { return external_.detach_orphans(); });
  });
}

error_or<published_network::extension> sandbox_network::publish() {
  auto extension = published_.sync(bridge_.description(bridge_.cidr()), owner_.problems);
  owner_.problems.set(health::cni_configuration_invalid, config_.cni_conf_dir,
                      extension ? "" : extension.error().message());
  return extension;
}

error_or<> sandbox_network::attach(sandbox_record& s) {
  if (config_.external_network) {
    const auto netns = netns_for_plugins(s.status.id);
    if (auto pinned = netlink::pin_shared(where_.network_namespace(s.status.id), netns); !pinned) return pinned;
    auto ips = external_.attach(s, netns);
    if (!ips) return failure("failed to setup network for sandbox \"" + s.status.id + "\": " + ips.error().message());
    s.status.ips = std::move(*ips);
    return {};
  }
  if (auto ready = bridge_.prepare(); !ready) return ready;
  s.pod_cidr = bridge_.cidr();
  auto done = attach_to_bridge(s);
  if (!done) {
    bridge_.doubt();
    return failure("failed to setup network for sandbox \"" + s.status.id + "\": " + done.error().message());
  }
  s.status.ips = done->ips;
  s.network = api::json::serialize(done->document);
  return {};
}

error_or<cni::result> sandbox_network::attach_to_bridge(const sandbox_record& s) {
  const auto& id = s.status.id;
  const auto extension = publish();
  if (!extension) return tl::unexpected(extension.error());
  if (extension->chain.empty())
    return plugins_.add(bridge_.description(s.pod_cidr), ports_of(s.status.config),
                        {.id = id, .netns = where_.network_namespace(id)});
  const auto netns = netns_for_plugins(id);
  if (auto pinned = netlink::pin_shared(where_.network_namespace(id), netns); !pinned)
    return tl::unexpected(pinned.error());
  auto added = external_.attach(s, netns, extension->chain);
  if (added) return added;
  start_monitor(); // DEL is likely to fail too.
  return failure(fmt::format("{}", extension->file), added.error());
}

error_or<> sandbox_network::detach(const sandbox_record& s) {
  const auto path = where_.network_namespace(s.status.id), shared = netns_for_plugins(s.status.id);
  const cni::attachment to{.id = s.status.id, .netns = netlink::is_pinned(path) ? path : ""};
  auto detached = external_.detach(to.id, netlink::is_pinned(shared) ? shared : to.netns);
  const bool is_on_bridge = !s.pod_cidr.empty();
  if (!detached && is_on_bridge)
    if (const auto extension = publish(); extension && extension->chain.empty()) {
      owner_.report(detached, "call a CNI add-on that was uninstalled", to.id);
      detached = external_.forget(to.id);
    }
  const auto unpinned = netlink::unpin(shared);
  if (is_on_bridge)
    if (auto done = plugins_.remove(bridge_.description(s.pod_cidr), ports_of(s.status.config), to,
                                    api::parse_or_empty(s.network));
        !done)
      return done;
  return detached ? unpinned : detached;
}

error_or<> sandbox_network::keep_ports(const sandbox_record& s) {
  auto generation = net::nftables::generation();
  {
    std::lock_guard guard(ports_mutex_);
    auto seen = ports_seen_.find(s.status.id);
    if (generation != 0 && seen != ports_seen_.end() && seen->second == generation) return {};
    ports_seen_[s.status.id] = generation; // A failure is told once for each state of the filter.
  }
  // The plugin writes the sandbox's id into its rules. iptables shows them whichever of its two kinds this host uses.
  bool complete = true;
  for (const auto family : policies::services::families_in(s.pod_cidr)) {
    const std::string program = family == text::ip_family::ipv6 ? "ip6tables" : "iptables";
    const auto rules = net::process::run({.argv = {program, "-w", "5", "-t", "nat", "-S"}});
    if (!rules.ok()) return failure(fmt::format("{}: {}", program, rules.err));
    complete = complete && rules.out.find(s.status.id) != std::string::npos;
  }
  if (complete) return {};
  spdlog::info("runtime: host_ports_lost sandbox={}", s.status.id);
  return plugins_.map_ports(bridge_.description(s.pod_cidr), ports_of(s.status.config),
                            {.id = s.status.id, .netns = where_.network_namespace(s.status.id)},
                            api::parse_or_empty(s.network));
}

void sandbox_network::forget_ports(const std::string& sandbox) {
  const std::lock_guard guard(ports_mutex_);
  ports_seen_.erase(sandbox);
}

void sandbox_network::report(std::vector<condition>& conditions) {
  if (config_.external_network && monitor_) monitor_->report(conditions);
  publish(); // Pods that are running do not need the file, so the node stays Ready.
}

} // namespace troupe::actors::runtime
