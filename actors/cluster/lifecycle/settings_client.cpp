#include "actors/cluster/lifecycle/settings_client.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/settings/host_settings.hpp"
#include "policies/api/documents/document.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds settings_request_timeout{1500};

} // namespace

stored_settings::sync_request settings_request(const cluster_config& config) {
  const auto& state = settings_state(config);
  auto values = state.current().values;
  return {.report = {.running = stored_settings::digest_of(stored_settings::without(values, state.overrides)),
                     .overrides = state.overrides,
                     .flags_only = config.flags_only & config.components(),
                     .knows_extensions = true,
                     .host_bound = state.host_bound,
                     .generation = stored_settings::current_generation},
          .flags = state.flags,
          .is_degraded = withheld_components(config).has(component::apiserver),
          .time_zone = values[stored_settings::time_zone_setting]};
}

task<std::optional<stored_settings::sync_response>> request_settings(node_context context, const cluster_config& config,
                                                                     stored_settings::sync_request request) {
  auto& disk = context.host.disk();
  const auto servers = api_servers(config, !request.is_starting, disk);
  cluster_request message{{},
                          unwrap(trust_of(config, disk)),
                          "POST",
                          "settings/sync",
                          api::json::serialize(to_json(request)),
                          settings_request_timeout};
  std::string error = servers.empty() ? "no API server is known" : "";
  for (const auto& server : servers) {
    message.server = server;
    const auto response = co_await context.send(message);
    if (response && response->ok())
      co_return unwrap(policies::documents::read_object(response->body).and_then(stored_settings::read_sync_response));
    if (!response || response->code != 404)
      error = fmt::format("{}: {}", to_text(server), response ? response->message() : response.error().message());
  }
  if (!error.empty()) throw command_error(error);
  co_return std::nullopt;
}

} // namespace troupe::actors::cluster
