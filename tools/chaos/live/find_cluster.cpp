#include "net/http/loop.hpp"
#include "tools/chaos/live/live_run.hpp"
#include "tools/client/api_client.hpp"
#include <fmt/format.h>

// The cluster of a run that makes none, and the place for the load in any.
namespace troupe::tools::chaos::live {

done live_run::find_cluster() {
  auto to = resolve({.kubeconfig = options_.kubeconfig, .context = options_.context});
  if (!to) return failure(to.error());
  auto api = api_client::connect(*to);
  if (!api) return failure(api.error());
  auto known = (*api)->get("/troupe/v1/nodes"), faults = (*api)->get("/troupe/v1/chaos/faults");
  if (!known || !faults) return failure(known ? faults.error().message : known.error().message);
  auto chosen = choose_nodes(*known, *faults, scenario_.cluster);
  if (!chosen) return failure(chosen.error());
  nodes_ = std::move(*chosen);
  // The nodes have it, or know where to get it.
  if (containers()) image_ = options_.image;
  loop_ = net::http::loop::start("chaos");
  servers_ = std::make_unique<api_servers>(loop_);
  for (std::uint64_t n = 0; n < scenario_.cluster.control_plane; ++n) {
    to->host = nodes_[n].address;
    to->port = nodes_[n].api_port;
    if (auto ok = servers_->add(*to); !ok) return ok;
  }
  return {};
}

namespace {
constexpr int tries_max = 100;
constexpr std::chrono::milliseconds pause{100};
} // namespace

reply live_run::ask(std::size_t server, request what) {
  auto got = std::make_shared<std::optional<reply>>();
  servers_->call(server, std::move(what), [got](const reply& r) { *got = r; });
  while (!*got) servers_->wait(std::chrono::milliseconds(20));
  return **got;
}

/// Until a server answers with that code; false if none does in time.
bool live_run::ask_until(const request& what, int code) {
  for (auto end = now_ms() + scenario_.ready_ms; now_ms() < end && !interrupted(); servers_->wait(pause))
    if (ask(any_server(), what).code == code) return true;
  return false;
}

/// Whatever a run before has left goes, and pods may be made.
done live_run::make_room() {
  if (auto ok = clear_room(); !ok) return ok;
  // That it is there already is as good as an answer that it was made.
  request create{"POST", "/api/v1/namespaces", json::serialize(manifest("v1", "Namespace", load_namespace))};
  for (auto n = 0; n < tries_max && ask(any_server(), create).code != 409; ++n) servers_->wait(pause);
  if (!ask_until({.path = load_path + "/serviceaccounts/default"}, 200))
    return failure("the namespace " + load_namespace + " has no default service account");
  return {};
}

done live_run::clear_room() {
  // A cluster of our own is new, and ends with the run.
  if (hosts_) return {};
  static_cast<void>(ask(any_server(), {"DELETE", load_path, {}}));
  if (!ask_until({.path = load_path}, 404))
    return failure("the namespace " + load_namespace + " was not deleted in time");
  return {};
}

} // namespace troupe::tools::chaos::live
