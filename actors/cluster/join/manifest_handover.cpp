#include "actors/cluster/join/manifest_handover.hpp"
#include "actors/cluster/join/replica_survey.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/manifests/interface/transfer.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

using manifests::manifest_contents;
using manifests::manifest_transfer_actor;
using manifests::manifest_transfer_client;
using manifests::manifest_transfer_role;

task<manifest_contents> merge_manifests_on(const registrar_context& context, manifest_transfer_actor host,
                                           manifest_contents added) {
  const manifest_transfer_client client(context.core, host, std::chrono::seconds(added.empty() ? 3 : 10));
  // The host can be busy, because all registrars handle a deleted Node at the same time.
  for (int retries = 20;; --retries) {
    try {
      auto files = co_await client.merge(added);
      co_return files;
    } catch (const request_error& error) {
      if (retries == 0 || code_of(error.cause()) != errc::unavailable) throw;
    }
    co_await wait_for(context.core, std::chrono::milliseconds(100));
  }
}

} // namespace

task<error_or<std::string>> hand_over_manifests(const registrar_context& context, const registry& all,
                                                std::uint64_t node) {
  const auto lookup = context.directory_client();
  const auto source_role = manifest_transfer_role(node);
  const auto name = all.name_of(node);
  auto warning = fmt::format("{} does not respond or runs an older release; if it has files in <data-dir>/manifests, "
                             "copy them to another API server host",
                             name);
  std::string cause = "no other API server can take them";
  // The record that has changed last usually belongs to the target of the move.
  auto hosts = all.nodes;
  std::ranges::stable_sort(hosts, {}, [](const auto& host) { return host.revision; });
  const manifest_contents none;
  auto contacted = node;
  try {
    const auto source = co_await lookup.current(source_role);
    if (!source) co_return warning;
    const auto files = co_await merge_manifests_on(context, source, none);
    if (files.empty()) co_return std::string();
    manifest_transfer_actor successor;
    for (const auto& host : hosts) {
      if (host.value.removed || is_host_impaired(context, host.value.id)) continue;
      if (host.value.id == node || !host.value.has(policies::cluster::component::apiserver)) continue;
      const auto role = manifest_transfer_role(host.value.id);
      const auto found = co_await lookup.current(role);
      if (!found) continue;
      successor = found;
      contacted = host.value.id;
      const auto present = co_await merge_manifests_on(context, found, none);
      if (std::ranges::includes(present, files)) co_return std::string();
    }
    if (successor) {
      const auto merged = co_await merge_manifests_on(context, successor, files);
      spdlog::info("registrar: manifests_moved to={} files={}", all.name_of(contacted), merged.size());
      co_return std::string();
    }
  } catch (const request_error& error) {
    if (contacted == node && code_of(error.cause()) != errc::invalid_argument) co_return warning;
    cause = fmt::format("{}: {}", all.name_of(contacted), user_text(error.cause()));
  }
  co_return failure(fmt::format("cannot copy the manifests of {}: {}; move the files from its <data-dir>/manifests to "
                                "another API server host yourself",
                                name, cause));
}

} // namespace troupe::actors::join
