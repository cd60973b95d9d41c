#include "actors/store/repair/group_client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/group.hpp"
#include <fmt/format.h>

namespace troupe::actors::store {

constexpr std::chrono::seconds group_request_timeout{3};

group_client::group_client(actor_core& self, dependencies needs, std::uint32_t shard, std::uint64_t own_node)
    : self_(self), needs_(std::move(needs)), shard_(shard), own_node_(own_node) {
  add_node(own_node);
  if (shard != 0) needs_.bind(roles::store_shard(0), shard_0_);
}

void group_client::add_node(std::uint64_t node) {
  if (const auto [at, is_new] = members_.try_emplace(node); is_new)
    needs_.bind(roles::store_member(shard_, node), at->second);
}

replica_actor group_client::find(std::uint64_t node) const {
  const auto found = members_.find(node);
  return found == members_.end() ? replica_actor() : found->second;
}

client group_client::client_of(std::uint64_t node) const { return {self_, find(node), group_request_timeout}; }

task<> group_client::add_peer(std::uint64_t node, policies::cluster::group_report& report) {
  const auto member = client_of(node);
  const auto status = co_await member.status().or_error();
  if (!status || status->failed) co_return;
  for (const auto& each : status->members)
    add_node(policies::cluster::node_of(each.id));
  if (node != own_node_)
    report.peers.push_back({status->self, status->commit_index, status->supports_repair, status->damaged});
  if (!status->leading) co_return;
  const auto confirmed = co_await member.committed_revision().or_error();
  if (!confirmed) co_return;
  const auto current = co_await member.status().or_error();
  if (!current || !current->leading) co_return;
  // An older copy on this node may consider itself the only voter.
  if (node == own_node_ && report.leader != 0) co_return;
  report.leader = current->self;
  report.members = group_members_of(*current);
  report.changing = current->changing;
}

task<policies::cluster::group_report> group_client::survey() {
  policies::cluster::group_report report;
  std::vector<task<>> requests;
  for (const auto& [node, member] : members_)
    if (member) requests.push_back(add_peer(node, report));
  co_await when_all(std::move(requests));
  co_return report;
}

task<policies::cluster::replica_identity> group_client::admit(std::uint64_t leader) {
  const auto group = client_of(policies::cluster::node_of(leader));
  const auto counter = shard_ == 0 ? group : client(self_, shard_0_, group_request_timeout);
  mvcc::put_request put;
  put.key = policies::cluster::member_lives_key;
  put.value = mvcc::make_bytes(fmt::format(R"({{"shard":{},"node":{}}})", shard_, own_node_));
  mvcc::txn_request txn;
  txn.success.emplace_back(std::move(put));
  const auto written = co_await counter.txn(std::move(txn));
  const auto life = std::get<mvcc::put_response>(written->responses.at(0)).kv->version;

  policies::cluster::replica_identity identity;
  identity.member = policies::cluster::member_id(own_node_, static_cast<std::uint64_t>(life));
  member_change change;
  change.steps.push_back({member_change::kind::add_learner, identity.member});
  const command_request command = change;
  co_await group.execute(command);
  co_await group.committed_revision(); // The leader may have changed.
  const auto status = co_await group.status();
  identity.admitted = status.commit_index;
  co_return identity;
}

} // namespace troupe::actors::store
