#include "actors/runtime/embedded/external_network.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/cni/chain.hpp"
#include "net/owned/directory.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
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

std::string external_network::problem() const {
  const auto chain = load();
  if (!chain) return chain.error().message();
  const auto ready = cni::chain_status(cni::plugins(bin_path_), *chain, cni_status_timeout);
  return ready ? std::string() : ready.error().message();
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

} // namespace troupe::actors::runtime
