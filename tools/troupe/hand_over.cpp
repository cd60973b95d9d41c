#include "tools/troupe/hand_over.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/stores.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/scoped_actor.hpp>
#include <spdlog/spdlog.h>

namespace troupe::tools {

namespace {

constexpr auto hand_over_limit = std::chrono::milliseconds(1'200);

void hand_over_shard(caf::scoped_actor& self, const actors::directory::directory_actor& directory,
                     std::uint32_t shard) {
  using namespace actors;
  namespace store = actors::store; // Not that of the command line.
  caf::actor member;
  self->request(directory, hand_over_limit, lookup_atom::value, shards::store_role(shard))
      .receive([&](const caf::strong_actor_ptr& p) { member = caf::actor_cast<caf::actor>(p); }, [](caf::error&) {});
  if (!member) return;
  bool wanted = false;
  self->request(member, hand_over_limit, status_atom::value)
      .receive(
          [&](const store::store_status& s) {
            auto voters = std::count_if(s.members.begin(), s.members.end(), [](auto& m) { return m.voter; });
            wanted = s.leading && voters > 1;
          },
          [](caf::error&) {});
  if (!wanted) return;
  self->request(member, hand_over_limit, call_atom::value, share(store::command_request(store::leadership_transfer{})))
      .receive([](const shared<store::command_response>&) {},
               [=](caf::error& e) {
                 spdlog::warn("troupe: leadership_not_handed_over shard={} why=\"{}\"", shard, text_of(e));
               });
}

} // namespace

void hand_over(caf::actor_system& system, const actors::directory::directory_actor& directory) {
  using namespace actors;
  caf::scoped_actor self(system);
  hand_over_shard(self, directory, 0);
  caf::actor keeper;
  self->request(directory, hand_over_limit, lookup_atom::value, std::string(shards::shards_role))
      .receive([&](const caf::strong_actor_ptr& p) { keeper = caf::actor_cast<caf::actor>(p); }, [](caf::error&) {});
  shared<shards::shards_status> all;
  if (keeper)
    self->request(keeper, hand_over_limit, status_atom::value)
        .receive([&](const shared<shards::shards_status>& s) { all = s; }, [](caf::error&) {});
  if (!all) return;
  for (auto& [shard, status] : all->members)
    if (shard != 0 && status.leading) hand_over_shard(self, directory, shard);
}

} // namespace troupe::tools
