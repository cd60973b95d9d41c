#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/time.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/quorum.hpp"
#include <caf/actor_cast.hpp>

// The store as its people see it: who belongs to it, who leads, and handing that over.
namespace troupe::actors::join {

namespace {

namespace json = api::json;
namespace cluster = policies::cluster;

std::string node_name(const registry& all, std::uint64_t id) {
  const auto* node = all.node(id);
  return node ? node->value.name : std::string();
}

json::object describe(const registrar_state& r, const store::store_status& s, const registry& all) {
  json::array members, away;
  std::vector<cluster::seen_voter> voters;
  for (auto& m : s.members) {
    auto since = m.id == s.self ? 0 : r.away_since(m.id);
    json::object one{{"id", m.id},
                     {"name", node_name(all, m.id)},
                     {"voter", m.voter},
                     {"leader", m.id == s.leader},
                     {"match", m.match},
                     {"alive", s.leading ? m.alive : since == 0}};
    if (since != 0) one["awaySince"] = api::format_time(api::time_point(std::chrono::seconds(since)));
    if (m.voter) voters.push_back({node_name(all, m.id), since});
    if (m.voter && since != 0) away.push_back(json::value(node_name(all, m.id)));
    members.push_back(std::move(one));
  }
  auto q = cluster::count_quorum(voters, node_name(all, s.self));
  return {{"self", s.self},         {"leader", s.leader},           {"leading", s.leading},
          {"term", s.term},         {"revision", s.revision},       {"appliedIndex", s.applied_index},
          {"lastIndex", s.last_index}, {"databaseBytes", s.database_bytes}, {"members", std::move(members)},
          {"wantedVoters", all.wanted_voters.value},
          {"quorum", {{"voters", q.voters}, {"needed", q.needed}, {"present", q.present}, {"away", std::move(away)},
                      {"advice", q.advice}}}};
}

} // namespace

std::int64_t registrar_state::away_since(std::uint64_t node) const {
  auto found = away.find(node);
  return found == away.end() ? 0 : found->second;
}

std::set<std::uint64_t> registrar_state::reachable_nodes() const {
  std::set<std::uint64_t> out{config.node_id};
  for (const auto& [id, since] : away)
    if (since == 0) out.insert(id);
  return out;
}

void registrar_state::explain(const job_ptr& j, const caf::error& e) {
  if (!store) return j->done(refusal(e));
  self->request(store, config.timeout, status_atom::value)
    .then(
      [=, this](const store::store_status& s) {
        std::map<std::uint64_t, std::string> names;
        if (nodes)
          for (auto& n : *nodes) names[n.id] = n.name;
        std::vector<cluster::seen_voter> voters;
        for (auto& m : s.members)
          if (m.voter) voters.push_back({names[m.id], m.id == s.self ? 0 : away_since(m.id)});
        auto q = cluster::count_quorum(voters, names[s.self]);
        j->done(q.lost() ? refusal(api::service_unavailable(q.advice)) : refusal(e));
      },
      [=](caf::error&) { j->done(refusal(e)); });
}

void registrar_state::show_store(const job_ptr& j, const registry& all) {
  self->request(store, config.timeout, status_atom::value)
      .then([=, this](const store::store_status& s) { j->done({200, json::serialize(describe(*this, s, all))}); },
            [=](caf::error& e) { j->done(refusal(e)); });
}

/// The body may name the member by `{"name": …}`; without it the one that is furthest takes over.
void registrar_state::transfer_leadership(const job_ptr& j, const registry& all) {
  store::leadership_transfer wanted;
  if (!j->what.body.empty()) {
    const auto o = policies::documents::read_object(j->what.body);
    if (!o) return j->done(refusal(api::bad_request("the body must be a JSON object: " + o.error())));
    const std::string chosen(api::string_at(*o, {"name"}));
    for (auto& n : all.nodes)
      if (n.value.has(cluster::component::store) && n.value.name == chosen) wanted.to = n.value.id;
    if (wanted.to == 0 && all.member(chosen))
      return j->done(refusal(api::bad_request(chosen + " does not run the store, so it cannot lead it")));
    if (wanted.to == 0)
      return j->done(refusal(api::bad_request("there is no node \"" + chosen + "\" to lead the store")));
  }
  self->request(store, config.timeout, call_atom::value, share(store::command_request(wanted)))
      .then([=, this](const shared<store::command_response>&) { show_store(j, all); },
            [=](caf::error& e) { j->done(refusal(e)); });
}

/// `{"voters": n}`. The autopilot of each shard's leader carries it out.
void registrar_state::want_voters(const job_ptr& j, const registry& all) {
  const auto o = policies::documents::read_object(j->what.body);
  if (!o) return j->done(refusal(api::bad_request("the body must be a JSON object: " + o.error())));
  auto text = std::to_string(api::int_at(*o, {"voters"}, 0));
  auto wanted = cluster::parse_wanted_voters(text);
  if (!wanted) return j->done(refusal(api::bad_request("\"voters\" must be 1, 3 or 5")));
  auto now = all;
  now.wanted_voters.value = *wanted;
  if (*wanted == all.wanted_voters.value) return show_store(j, now);
  store::mvcc::txn_request txn;
  replace(txn, std::string(cluster::wanted_voters_key), all.wanted_voters.revision, text);
  commit(j, std::move(txn), [=, this] { show_store(j, now); });
}

} // namespace troupe::actors::join
