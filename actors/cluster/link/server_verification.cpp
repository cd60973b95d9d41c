// Keeps a worker from following a server that has an outdated copy of the store.
#include "actors/cluster/link/gateway.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/client.hpp"
#include "policies/cluster/peer_fitness.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {
constexpr const char* revision_file_suffix = ".revision";
} // namespace

/// At a known address, an older store is the administrator's decision.
bool links_state::needs_verification(const peer_link& l) const {
  if (config.self.control_plane) return false;
  const auto* r = record_of(l.peer.id);
  if (!r || !r->control_plane) return true;
  const auto address = policies::cluster::host_of_endpoint(l.connection->address());
  return seen_revision > 0 && address != r->address && address != r->address_hint;
}

/// A server sends neither roles nor records before the hello, so a rejected one has no effect on this worker.
task<> links_state::verify_server(std::uint64_t link, caf::actor other) {
  const auto peer = links.at(link).peer;
  const auto address = policies::cluster::host_of_endpoint(links.at(link).connection->address());
  const auto* r = record_of(peer.id);
  const std::string known = r && r->control_plane ? r->address : std::string("unknown");
  const caf::timespan timeout = handshake_limit;
  const auto reported =
      co_await self->request(other, timeout, store_revision_atom::value, known).as<std::int64_t>().or_error();
  if (!links.contains(link)) co_return;
  if (reported && *reported >= seen_revision) co_return greet(link, other);
  const auto cause = reported ? fmt::format("it appeared at {} with store revision {}, but {} has already seen {}",
                                            address, *reported, config.self.name, seen_revision)
                              : "cannot read its store revision: " + text_of(reported.error());
  if (reported && linked_nodes().empty())
    health::reporter(*self).raise(health::server_data_outdated, "nodes/" + peer.name, cause);
  drop(link, cause);
  dials[peer.id].error = cause;
  dials[peer.id].rejected = false;
  tell_linked();
}

/// Asks the servers in turn. All workers together send at most ten requests per second.
task<> links_state::poll_revision() {
  if (links.empty() || !nodes) co_return;
  poll_timer.start(std::chrono::milliseconds(100) * std::max<std::int64_t>(20, std::ssize(*nodes)));
  auto next = links.upper_bound(last_polled);
  if (next == links.end()) next = links.begin();
  last_polled = next->first;
  const auto other = next->second.other;
  const caf::timespan timeout = handshake_limit;
  const directory::client lookup(self->core(), directory, timeout);
  // A release without this notice does not know the request.
  const typed_role<caf::actor> notice(
      policies::cluster::notice_role(next->second.peer.id, policies::cluster::fitness_notice::reporting));
  const std::string any_address;
  try {
    const auto provider = co_await lookup.current(notice);
    if (!other || !provider) co_return;
    const std::int64_t reported =
        co_await self->request(other, timeout, store_revision_atom::value, any_address).as<std::int64_t>();
    seen_revision = reported; // It decreases if an older store has started at a known address.
  } catch (const request_error&) {
    co_return; // The server reports the problems of its store.
  }
  if (saved_revision == 0 || seen_revision < saved_revision) save_revision();
  revision_timer.start(std::chrono::minutes(10));
}

void links_state::load_revision() {
  const auto file = config.nodes_file + revision_file_suffix;
  if (config.self.control_plane || !config.disk->exists(file)) return;
  const std::string content = config.disk->load(file).value_or("");
  seen_revision = saved_revision = text::parse_integer<std::int64_t>(content).value_or(0);
  if (seen_revision == 0) spdlog::warn("link: revision_not_read file={}", file);
}

/// Even an idle store's revision grows, so this runs rarely, and when the last link closes or the node stops.
void links_state::save_revision() {
  if (config.nodes_file.empty() || std::exchange(saved_revision, seen_revision) == seen_revision) return;
  const auto file = config.nodes_file + revision_file_suffix;
  revision_saver.submit(*self, *env, [this, file, content = std::to_string(seen_revision), disk = config.disk] {
    return [this, saved = disk->save_private(file, content)] {
      if (saved) return health::reporter(*self).clear(health::roster_not_saved, "revision");
      health::reporter(*self).raise(health::roster_not_saved, "revision", saved.error().message());
      saved_revision = -1;
      revision_timer.restart(std::chrono::seconds(2));
    };
  });
}

} // namespace troupe::actors::link
