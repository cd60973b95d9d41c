#include "actors/proxy/hosts/host_controller.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"

namespace troupe::actors::traffic {

namespace {

constexpr caf::timespan lost_after = std::chrono::seconds(1), settle = std::chrono::milliseconds(10);

/// Keeps the binding's host table current. It runs inside the controller's actor.
class host_tracker {
public:
  host_tracker(controller::controller_state::self_pointer self, std::uint64_t own_id, host_binding binding)
      : self_(self), own_id_(own_id), binding_(std::move(binding)) {}

  void members_changed(const node_list& members) {
    members_ = members;
    const dependencies needs(self_, self_->state.directory);
    for (const auto& member : members) {
      const auto id = member.id;
      if (member.removed || id == own_id_ || !binding_.watches(member)) {
        if (watched_.erase(id) > 0) needs.forget(roles::presence(id));
      } else if (watched_.try_emplace(id).second) {
        presence_changed(id, false);
        needs.watch(roles::presence(id), [this, id](const caf::actor& host) { presence_changed(id, bool(host)); });
      }
    }
    update_soon();
  }

  void update() {
    armed_ = false;
    const auto now = self_->clock().now();
    std::set<std::uint64_t> live{own_id_};
    for (const auto& [id, link] : watched_) {
      const bool in_doubt = !link.open && now < link.deadline;
      // A new leader must not report hosts as lost before it has heard of their links.
      if (in_doubt && !link.was_open && !binding_.hosts->has_value()) return;
      if (link.open || (in_doubt && link.was_open)) live.insert(id);
    }
    *binding_.hosts = policies::traffic::host_table_of(members_, live);
    auto& loop = self_->state;
    binding_.all_keys(loop.view, [&loop](const api::object_key& key) { loop.queue.add(key); });
    loop.pump();
  }

private:
  struct link_state {
    bool open = false, was_open = false;
    caf::actor_clock::time_point deadline;
  };

  void presence_changed(std::uint64_t id, bool open) {
    auto& link = watched_[id];
    link = {open, link.open, self_->clock().now() + lost_after};
    if (open)
      update_soon();
    else
      self_->after("host_lost", lost_after + settle, [this] { update(); });
  }

  void update_soon() {
    if (!std::exchange(armed_, true)) self_->after("update_hosts", settle, [this] { update(); });
  }

  controller::controller_state::self_pointer self_;
  std::uint64_t own_id_;
  host_binding binding_;
  node_list members_;
  std::map<std::uint64_t, link_state> watched_;
  bool armed_ = false;
};

} // namespace

caf::actor spawn_host_controller(caf::local_actor& parent, const environment_ptr& env,
                                 const directory::directory_actor& directory, std::uint64_t own_id,
                                 const host_binding& binding) {
  auto tracked = binding.what;
  tracked.track_members = [own_id, binding](controller::controller_state& loop) {
    const auto tracker = std::make_shared<host_tracker>(loop.self, own_id, binding);
    return [tracker](const node_list& members) { tracker->members_changed(members); };
  };
  return parent.spawn(controller::controller, std::move(tracked), env, directory, controller::controller_config{});
}

policies::traffic::host_reports reports_in(const controller::tables& view) {
  return {view.of(policies::traffic::nodes_type), view.of(policies::traffic::leases_type)};
}

bool changes_report(const informer::change& c, std::string_view annotation) {
  const auto report = [annotation](const object_handle& object) {
    return object ? api::string_map(object->annotations())[annotation] : std::string_view();
  };
  return report(c.before) != report(c.after);
}

} // namespace troupe::actors::traffic
