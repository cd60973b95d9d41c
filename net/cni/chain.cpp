#include "net/cni/chain.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::cni {

namespace json = api::json;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

constexpr std::chrono::seconds cni_version_timeout{2};

milliseconds time_until(steady_clock::time_point deadline) {
  return std::chrono::ceil<milliseconds>(deadline - steady_clock::now());
}

/// Some plugins report an error for a resource that is already gone. containerd ignores the same messages.
bool is_already_deleted(std::string_view error, const attachment& to) {
  return error.find("not found") != error.npos ||
         (to.netns.empty() && error.find("no such file or directory") != error.npos);
}

/// Returns false only if the plugin lists its versions and `version` is not among them.
bool may_support(const plugins& binaries, const json::object& config, std::string_view version) {
  const auto info = api::parse_or_null(binaries.call("VERSION", {}, config, cni_version_timeout).value_or(""));
  const auto* versions = api::array_at(info, {"supportedVersions"});
  return !versions || std::ranges::any_of(*versions, [&](const json::value& each) {
    return each.is_string() && each.get_string() == version;
  });
}

} // namespace

error_or<result> add_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                           milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  result out;
  for (auto config : chain) {
    if (!out.document.empty()) config["prevResult"] = out.document;
    const auto output = binaries.call("ADD", to, config, time_until(deadline));
    if (!output) return tl::make_unexpected(output.error());
    auto parsed = api::parse_or_null(*output);
    if (!parsed.is_object())
      return failure(
          fmt::format("plugin type=\"{}\" failed: its result is not a JSON object", api::string_at(config, {"type"})));
    out.document = std::move(parsed.as_object());
    if (api::string_at(out.document, {"cniVersion"}).empty())
      out.document["cniVersion"] = api::string_at(config, {"cniVersion"});
  }
  out.ips = interface_addresses(out.document, to.interface);
  if (out.ips.empty()) return failure("the plugins assigned no IP address to " + to.interface);
  return out;
}

error_or<> delete_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                        const json::object& added, milliseconds timeout) {
  error_or<> out;
  const auto deadline = steady_clock::now() + timeout;
  for (auto remaining = std::ssize(chain); remaining > 0; --remaining) {
    auto config = chain[static_cast<std::size_t>(remaining - 1)];
    if (!added.empty() && !api::string_at(config, {"cniVersion"}).starts_with("0.3.")) config["prevResult"] = added;
    // A plugin that hangs must leave time for those after it.
    const auto done = binaries.call("DEL", to, config, time_until(deadline) / remaining);
    if (!done && out && !is_already_deleted(done.error().message(), to)) out = tl::make_unexpected(done.error());
  }
  return out;
}

error_or<> chain_status(const plugins& binaries, const plugin_chain& chain, milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  for (const auto& config : chain) {
    if (api::string_at(config, {"cniVersion"}) != "1.1.0") continue;
    const auto done = binaries.call("STATUS", {}, config, time_until(deadline));
    if (done) continue;
    // An older plugin reports an unrelated error, such as "missing containerID".
    if (may_support(binaries, config, "1.1.0")) return tl::make_unexpected(done.error());
    return failure(
        fmt::format("the CNI plugin \"{}\" does not support version 1.1.0; upgrade it or lower \"cniVersion\"",
                    api::string_at(config, {"type"})));
  }
  return {};
}

} // namespace troupe::net::cni
