#include "actors/runtime/embedded/published_network.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "net/cni/plugin_copies.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/stored_json.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace cni = net::cni;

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

} // namespace troupe::actors::runtime
