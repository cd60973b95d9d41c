#include "actors/cluster/interface/placement.hpp"
#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

// Lists and changes the placement of components.
namespace troupe::actors::join {

namespace {

namespace joining = policies::joining;
using policies::cluster::component;
using policies::cluster::node_record;

/// The directory knows a linked host at once, so this bounds only the wait for an unreachable one.
constexpr auto survey_timeout = std::chrono::seconds(1);

/// Collects the responses to concurrent requests.
struct survey {
  joining::placement_view view;
  api::json::object leaders{};
  std::function<void(const survey&)> done;
  int pending = 1; ///< The last one stands for the caller, which is still sending.

  void finish_one() {
    if (--pending == 0) done(*this);
  }
};
using survey_ptr = std::shared_ptr<survey>;

void ask_host(registrar_state& r, const survey_ptr& s, const node_record& node) {
  const auto unreachable = [s](caf::error&) { s->finish_one(); };
  const auto report = [s, id = node.id](std::uint64_t generation, const std::string& running) {
    s->view.reports[id] = {generation, policies::cluster::known_components(running)};
    s->finish_one();
  };
  const bool upgraded = node.placed.has_value();
  const auto role = upgraded ? cluster::placement_role(node.id) : "node/" + std::to_string(node.id);
  ++s->pending;
  r.self->request(r.directory, survey_timeout, lookup_atom::value, role)
      .then(
          [=, self = r.self](const caf::strong_actor_ptr& host) {
            if (!host) return s->finish_one();
            if (!upgraded) return report(0, {});
            self->request(caf::actor_cast<cluster::placement_actor>(host), survey_timeout, status_atom::value)
                .then(report, unreachable);
          },
          unreachable);
}

void ask_leader(registrar_state& r, const survey_ptr& s, const policies::cluster::component_info& row) {
  ++s->pending;
  const auto owner = policies::cluster::lease_owner(row.id, s->view.nodes);
  const auto call = apiserver::get(apiserver::admin(), {"coordination.k8s.io", "v1", "leases"},
                                   {"kube-system", std::string(policies::cluster::info_of(owner).lease)});
  r.self->request(r.api, survey_timeout, call_atom::value, call)
      .then(
          [s, name = row.name](const shared<apiserver::reply>& lease) {
            const auto holder = lease->ok() && lease->object
                                    ? api::string_at(lease->object->body(), {"spec", "holderIdentity"})
                                    : std::string_view();
            if (!holder.empty()) s->leaders[name] = holder;
            s->finish_one();
          },
          [s](caf::error&) { s->finish_one(); });
}

/// If the list fails, this fails the job, and the survey never finishes.
void ask_pods(registrar_state& r, const survey_ptr& s, const registrar_state::job_ptr& j, const std::string& node) {
  ++s->pending;
  const auto fail = [j, node](std::string_view why) {
    j->done(refusal(api::service_unavailable(fmt::format("cannot list the pods of {}: {}", node, why))));
  };
  if (!r.api) return fail("the API server is not ready");
  auto call = *apiserver::list(apiserver::admin(), {"", "v1", "pods"});
  call.query["fieldSelector"] = "spec.nodeName=" + node;
  r.self->request(r.api, r.config.timeout, call_atom::value, share(std::move(call)))
      .then(
          [s, fail](const shared<apiserver::reply>& pods) {
            if (!pods->ok()) return fail(pods->message());
            for (const auto& pod : pods->items)
              s->view.pods.push_back(pod.pointer());
            s->finish_one();
          },
          [fail](caf::error& e) { fail(text_of(e)); });
}

void finish_change(registrar_state& r, const registrar_state::job_ptr& j, const joining::placement_change& change,
                   const node_record& node) {
  const answer done{200,
                    api::json::serialize(api::json::object{{"node", node.name},
                                                           {"components", joining::component_names(node.components())},
                                                           {"generation", node.placed ? node.placed->generation : 0}})};
  if (!change.remove.has(component::kubelet)) return j->done(done);
  // The delay lets all registrars see the record first. Otherwise they would remove the host with its Node.
  r.later(r.config.removal_delay, [&r, j, done, name = node.name] {
    r.delete_objects(name, [j, done, name](const std::string& error) {
      if (error.empty()) return j->done(done);
      j->done(refusal(api::service_unavailable(
          fmt::format("kubelet was removed from {}, but its Node could not be deleted ({}); try again", name, error))));
    });
  });
}

void apply_change(registrar_state& r, const registrar_state::job_ptr& j, const joining::placement_change& change,
                  joining::placement_view view, const registry& all, bool store_is_ready) {
  view.nodes = all.records();
  const auto planned = joining::plan_change(change, view);
  if (!planned) return j->done(refusal(planned.error()));
  if (const auto able = all.check_release(*planned); !able) return j->done(refusal(able.error()));
  const auto& entry = *all.node(planned->id);
  if (*planned == entry.value) return finish_change(r, j, change, *planned);
  if (!store_is_ready && !entry.value.has(component::store) && planned->has(component::store))
    return r.await_former_member(j, entry.value,
                                 [&r, j, change, view, all] { apply_change(r, j, change, view, all, true); });
  if (!store_is_ready && entry.value.has(component::store) && !planned->has(component::store))
    return r.release_store(j, entry, [&r, change, view](const registrar_state::job_ptr& same, const registry& fresh) {
      apply_change(r, same, change, view, fresh, true);
    });
  store::mvcc::txn_request txn;
  require_unchanged_nodes(txn, all); // Two concurrent changes could each remove what the other relies on.
  replace(txn, policies::cluster::node_record_key(planned->id), entry.revision, policies::cluster::encode(*planned));
  r.commit(j, std::move(txn), [&r, j, change, node = *planned] {
    spdlog::info("registrar: placement_changed name={} components={}", node.name,
                 policies::cluster::to_text(node.components()));
    finish_change(r, j, change, node);
  });
}

} // namespace

void registrar_state::list_components(const job_ptr& j, const registry& all) {
  const auto s = std::make_shared<survey>();
  s->view.nodes = all.records();
  s->done = [j](const survey& found) {
    j->done({200, api::json::serialize(joining::describe_placement(found.view, found.leaders))});
  };
  for (const auto& node : all.nodes)
    if (!node.value.removed) ask_host(*this, s, node.value);
  for (const auto& row : policies::cluster::component_table())
    if (api && !row.lease.empty()) ask_leader(*this, s, row);
  s->finish_one();
}

void registrar_state::change_components(const job_ptr& j) {
  auto parsed = joining::decode_placement_change(j->what.body);
  if (!parsed) return j->done(refusal(api::bad_request(parsed.error())));
  start(j, [this, change = std::move(*parsed)](const job_ptr& same, const registry& all) {
    const auto s = std::make_shared<survey>();
    s->done = [=, this](const survey& found) { apply_change(*this, same, change, found.view, all, false); };
    const bool needs_successor = change.remove.has_any(policies::cluster::trusted_components);
    for (const auto& [node, revision] : all.nodes) {
      if (node.removed) continue;
      const bool is_target = node.name == change.node;
      if (is_target ? !change.add.empty() : needs_successor && node.control_plane) ask_host(*this, s, node);
      if (is_target && node.worker && change.remove.has(component::kubelet)) ask_pods(*this, s, same, node.name);
    }
    s->finish_one();
  });
}

} // namespace troupe::actors::join
