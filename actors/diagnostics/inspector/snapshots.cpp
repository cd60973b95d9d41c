#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// Snapshots of the store on demand.
namespace troupe::actors::inspector {

namespace json = api::json;

void inspector_state::take_snapshot(std::uint32_t shard, const std::string& by, const on_answer& then) {
  json::object base{{"node", config.node_id}, {"name", config.node_name}};
  auto answer = [=](std::string_view key, std::string text) {
    auto out = base;
    out[key] = std::move(text);
    then(std::move(out));
  };
  auto failed = [=](caf::error& e) {
    answer("error", fmt::format("cannot take a snapshot of shard {}: {}", shard,
                                e == caf::sec::request_timeout ? "the store did not respond" : text_of(e)));
  };
  if (!store) return answer("error", std::string(policies::inspection::no_store));
  auto take = [=, this](const caf::actor& member) {
    spdlog::warn("inspector: snapshot shard={} by=\"{}\"", shard, by);
    self->request(member, config.snapshot_timeout, call_atom::value,
                  share(store::command_request(store::snapshot_request{})))
      .then(
        [=, this](const shared<store::command_response>&) {
          self->request(member, config.actor_timeout, status_atom::value)
            .then(
              [=](const store::store_status& s) {
                answer("done", fmt::format("shard {} has a snapshot at entry {} of its log", shard, s.snapshot_index));
              },
              failed);
        },
        failed);
  };
  if (shard == 0) return take(store);
  self->request(directory, config.actor_timeout, lookup_atom::value, shards::store_role(shard))
    .then(
      [=](const caf::strong_actor_ptr& member) { take(caf::actor_cast<caf::actor>(member)); },
      [=](caf::error&) { answer("error", fmt::format("the node is not a member of shard {}", shard)); });
}

} // namespace troupe::actors::inspector
