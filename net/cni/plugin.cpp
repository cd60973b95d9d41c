#include "net/cni/plugin.hpp"
#include "net/cni/bridge.hpp"
#include "net/process/process.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::net::cni {

namespace json = api::json;

std::string parse_error(std::string_view plugin, int exit_code, std::string_view out, std::string_view err) {
  auto doc = api::parse_or_null(out);
  auto words = api::string_at(doc, {"msg"});
  if (!words.empty()) {
    auto details = api::string_at(doc, {"details"});
    return details.empty() ? fmt::format("plugin type=\"{}\" failed: {}", plugin, words)
                           : fmt::format("plugin type=\"{}\" failed: {}: {}", plugin, words, details);
  }
  while (err.ends_with('\n')) err.remove_suffix(1);
  if (err.empty()) return fmt::format("plugin type=\"{}\" failed with exit code {}", plugin, exit_code);
  return fmt::format("plugin type=\"{}\" failed: {}", plugin, text::first_bytes(err, 1024));
}

namespace json = api::json;

std::string find_plugin(std::string_view path, std::string_view type) {
  while (!path.empty()) {
    auto directory = text::take_until(path, ':');
    auto file = fmt::format("{}/{}", directory, type);
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return {};
}

error_or<std::string> plugins::call(std::string_view verb, const attachment& to, const json::object& config,
                                    std::chrono::milliseconds timeout) const {
  auto type = std::string(api::string_at(config, {"type"}));
  auto program = find_plugin(path_, type);
  if (program.empty()) return failure(fmt::format("failed to find plugin \"{}\" in path [{}]", type, path_));
  auto input = json::serialize(config);
  auto done = process::run({.argv = {program}, .env = environment(verb, to, path_), .input = input, .limit = timeout});
  if (done.timed_out) return failure("plugin type=\"" + type + "\" failed: timed out");
  if (!done.ok()) return tl::unexpected(parse_error(type, done.code, done.out, done.err));
  return std::move(done.out);
}

error_or<result> plugins::add(const bridge_network& network, const std::vector<port>& ports,
                              const attachment& to) const {
  auto out = attach_to_bridge(network, to);
  if (!out) {
    (void)detach_from_bridge(network, to); // The caller's `remove` repeats this and reports a failure.
    return out;
  }
  if (ports.empty()) return out;
  auto mapped = call("ADD", to, portmap_config(network, ports, out->document));
  if (!mapped) {
    (void)remove(network, ports, to, out->document);
    return tl::unexpected(mapped.error());
  }
  return out;
}

error_or<> plugins::map_ports(const bridge_network& network, const std::vector<port>& ports, const attachment& to,
                              const json::object& previous) const {
  auto done = call("ADD", to, portmap_config(network, ports, previous));
  if (!done) return tl::unexpected(done.error());
  return {};
}

error_or<> plugins::remove(const bridge_network& network, const std::vector<port>& ports, const attachment& to,
                           const json::object& previous) const {
  error_or<> out;
  if (!ports.empty())
    if (auto done = call("DEL", to, portmap_config(network, ports, previous)); !done)
      out = tl::unexpected(done.error());
  if (auto done = detach_from_bridge(network, to); !done) out = tl::unexpected(done.error());
  return out;
}

} // namespace troupe::net::cni
