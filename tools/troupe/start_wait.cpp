#include "tools/troupe/start_wait.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/cluster/awaited.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/scoped_actor.hpp>
#include <optional>

namespace troupe::tools {

namespace {

constexpr auto patience_with_actors = std::chrono::milliseconds(500);

/// Of shard 0: without it nothing is ready. None while its member has no time to answer, as it reads what it has.
std::optional<std::vector<std::uint64_t>> voters_of(caf::scoped_actor& self,
                                                    const actors::directory::directory_actor& directory) {
  using namespace actors;
  caf::actor member;
  std::optional<std::vector<std::uint64_t>> out;
  self->request(directory, patience_with_actors, lookup_atom::value, shards::store_role(0))
      .receive([&](const caf::strong_actor_ptr& p) { member = caf::actor_cast<caf::actor>(p); }, [](caf::error&) {});
  if (!member) return out;
  self->request(member, patience_with_actors, status_atom::value)
      .receive(
          [&](const actors::store::store_status& s) {
            out.emplace();
            for (auto& m : s.members)
              if (m.voter) out->push_back(m.id);
          },
          [](caf::error&) {});
  return out;
}

} // namespace

std::string awaited_by(caf::actor_system& system, const actors::directory::directory_actor& directory,
                       const actors::link::links_actor& links, const actors::cluster::cluster_config& config) {
  namespace link = actors::link;
  caf::scoped_actor self(system);
  std::vector<std::uint64_t> voters;
  if (config.control_plane) {
    auto told = voters_of(self, directory);
    if (!told) return {};
    voters = std::move(*told);
  }
  std::vector<policies::cluster::seen_peer> peers;
  auto known = link::load_nodes(config.data_dir + "/roster.json").value_or(actors::node_list{});
  self->request(links, patience_with_actors, actors::status_atom::value)
      .receive(
          [&](const std::vector<link::link_view>& views) {
            for (auto& v : views) {
              auto of_control_plane =
                  std::any_of(known.begin(), known.end(), [&](auto& n) { return n.id == v.node && n.control_plane; });
              peers.push_back({v.node, v.name, v.address, of_control_plane, v.up, v.error});
            }
          },
          [](caf::error&) {});
  return policies::cluster::awaited_nodes(config.node_id, voters, peers);
}

} // namespace troupe::tools
