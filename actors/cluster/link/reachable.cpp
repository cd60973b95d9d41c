#include "actors/cluster/link/reachable.hpp"
#include "actors/cluster/link/worker_payload.hpp"
#include "policies/framework/tunable.hpp"
#include <caf/actor_system.hpp>
#include <caf/binary_serializer.hpp>
#include <spdlog/spdlog.h>
#include <vector>

namespace troupe::actors::link {

namespace {
constexpr std::size_t ids_of_a_node_max = 16, wire_id_bytes = 32;

/// Matches the data, close and credit messages of `actors/framework/streams/interface.hpp`.
bool is_session_message(std::string_view types) {
  return types == "@<>+@atom+troupe/channel+@str" || types == "@<>+@atom+troupe/channel" || types == "@<>+@atom+@u32";
}

net::link::verdict validate_worker_payload(const net::link::frame& f, std::uint64_t node, int& warnings_left) {
  using net::link::verdict;
  const bool is_content = f.what == net::link::frame::kind::content;
  if (is_content ? is_valid_message(f.encoded, f.node) : is_valid_error(f.encoded, f.node)) return verdict::pass;
  if (warnings_left > 0) {
    --warnings_left;
    spdlog::warn("link: message_invalid node={} down={} bytes={}", node, !is_content, f.encoded.size());
  }
  // A newer release may send unknown types. A down message must not get lost, and a closed link notifies all monitors.
  return is_content ? verdict::drop : verdict::close;
}
} // namespace

claimed_ids::claimed_ids(std::string own) : own_(std::move(own)) {}

bool claimed_ids::claim(std::string_view caf_node, std::uint64_t node) {
  if (caf_node == own_) return false;
  std::lock_guard guard(mutex_);
  if (auto found = owners_.find(caf_node); found != owners_.end()) return found->second == node;
  auto& known = history_[node];
  known.emplace_back(caf_node);
  owners_.emplace(caf_node, node);
  if (known.size() > tunable("link.process_ids", ids_of_a_node_max)) {
    owners_.erase(known.front());
    known.pop_front();
  }
  return true;
}

std::string wire_id(caf::actor_system& system) {
  std::vector<char> bytes;
  caf::binary_serializer sink(system, bytes);
  auto id = system.node();
  if (auto error = sink(id)) return {};
  bytes.resize(std::min(bytes.size(), wire_id_bytes));
  return {bytes.begin(), bytes.end()};
}

net::link::judge judge_for(const policies::cluster::node_identity& peer, std::shared_ptr<claimed_ids> claims,
                           std::shared_ptr<const reachable> ids) {
  using net::link::frame;
  using net::link::verdict;
  return [=, warnings_left = 10](const frame& f) mutable {
    if (f.what == frame::kind::handshake && !claims->claim(f.node, peer.id)) return verdict::close;
    if (peer.control_plane) return verdict::pass;
    if (f.what == frame::kind::handshake) return is_valid_node_id(f.node) ? verdict::pass_untrusted : verdict::close;
    if (f.what != frame::kind::message) return validate_worker_payload(f, peer.id, warnings_left);
    if (f.before_handshake) return verdict::close;
    // CAF matches a response only by its ID, so a worker could otherwise respond in place of the store.
    if (!f.is_unrequested && ((f.to_writer && is_session_message(f.types)) || ids->contains(f.to)))
      return verdict::pass;
    if (!f.is_unrequested && !f.to_writer) return verdict::close;
    // The link stays open, because an honest node returns an error for a one-way message that it does not know.
    if (warnings_left > 0) {
      --warnings_left;
      spdlog::warn("link: message_dropped node={} response={} types={:?}", peer.id, f.is_unrequested, f.types);
    }
    return verdict::drop;
  };
}

} // namespace troupe::actors::link
