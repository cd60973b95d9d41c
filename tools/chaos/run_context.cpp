#include "tools/chaos/run_context.hpp"
#include "policies/framework/events/causes.hpp"
#include <fmt/format.h>
#include <limits>

namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

std::uint64_t run_context::now_ms() const {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(world_.now()).count());
}

void run_context::took_effect(policies::chaos::feature used) {
  if (const auto found = report_.features.find(std::string(name_of(used))); found != report_.features.end())
    ++found->second;
}

void run_context::create_registers() {
  for (std::uint32_t k = 0; k < load().registers.keys && load().registers.clients > 0; ++k)
    create_object(config_maps, config_map_with_data(register_name(k), "default"));
}

void run_context::begin_load() {
  report_.begin_ms = last_write_ms_ = now_ms();
  create_registers();
  clients_.resize(load().registers.clients);
  working_ = true;
}

void run_context::end_load() {
  std::erase_if(plan_, [](auto& each) { return !each.second.in_any_case; });
  report_.end_ms = now_ms();
  working_ = false;
}

void run_context::step() {
  run_due_timers();
  work();
}

std::uint64_t run_context::next_step_ms() const {
  auto next = std::numeric_limits<std::uint64_t>::max();
  if (!plan_.empty()) next = plan_.begin()->first;
  if (working_)
    for (auto& c : clients_)
      if (!c.busy) next = std::min(next, c.next_ms);
  return next;
}

void run_context::clients_waiting(std::vector<std::string>& out) const {
  if (insisting_ > 0) out.push_back(fmt::format("{} client requests have no response", insisting_));
  for (auto& c : clients_)
    if (c.busy) out.push_back("a client is waiting for a response");
}

actors::simulation::host* run_context::server() {
  std::vector<actors::simulation::host*> up;
  for (auto id : world_.nodes_with(policies::cluster::component::apiserver))
    if (auto* h = world_.at(id); h && h->node()) up.push_back(h);
  return up.empty() ? nullptr : up[chance_.below(up.size())];
}

void run_context::continue_after(std::uint64_t delay_ms, std::function<void()> action) {
  ++insisting_;
  in_any_case_at(now_ms() + delay_ms, [this, action = std::move(action)] {
    --insisting_;
    action();
  });
}

void run_context::send(actors::simulation::host& to, const apiserver::call_ptr& request, caf::timespan timeout,
                       std::function<void(const api_reply*)> then) {
  ++insisting_;
  to.call(request, timeout, [this, then = std::move(then)](const api_reply* response) {
    --insisting_;
    then(response);
  });
}

void run_context::send_with_retries(const apiserver::call_ptr& request, const reply_handler& then) {
  auto again = [=, this] { continue_after(500, [=, this] { send_with_retries(request, then); }); };
  auto* h = server();
  if (!h) return again();
  send(*h, request, call_limit, [=](const api_reply* r) {
    if (!r || r->code >= 500 || r->code == 429) return again();
    // A server that is low on memory rejects new data until its fault ends.
    if (r->code == 403 && r->message().find(policies::causes::store_full.text) != std::string_view::npos)
      return again();
    then(*r);
  });
}

void run_context::insist(const apiserver::call_ptr& request, reply_handler then) {
  send_with_retries(request, [this, then = std::move(then)](const api_reply& r) {
    // A retry may find its own effect, and a CRD that is being deleted accepts no more objects.
    if (!r.ok() && r.code != 409 && r.code != 404 && !r.message().ends_with("definition is terminating"))
      violated(fmt::format("a valid request was rejected with {}: {}", r.code, r.message()));
    if (then) then(r);
  });
}

void run_context::create_object(const apiserver::resource_path& type, json::object object, reply_handler then) {
  insist(apiserver::create(apiserver::admin(), type, std::move(object)), std::move(then));
}

void run_context::patch_spec(const apiserver::resource_path& type, const std::string& name, json::object spec,
                             reply_handler then) {
  const json::object patch{{"spec", std::move(spec)}};
  insist(apiserver::strategic_patch(apiserver::admin(), type, {"default", name}, patch), std::move(then));
}

void run_context::delete_object(const apiserver::resource_path& type, const api::object_key& key) {
  insist(apiserver::remove(apiserver::admin(), type, key));
}

scenario_run::register_connection run_context::connect() {
  auto* h = server();
  if (!h) return nullptr;
  return [h](const std::string& name, const json::object& patch, const register_handler& then) {
    auto call = patch.empty() ? apiserver::get(apiserver::admin(), config_maps, {"default", name})
                              : apiserver::merge_patch(apiserver::admin(), config_maps, {"default", name}, patch);
    h->call(std::move(call), call_limit, [then](const api_reply* r) {
      if (!r || !r->ok() || !r->object) return then({r ? r->code : 0});
      then({r->code, true, &r->object->body(), r->object->revision()});
    });
  };
}

} // namespace troupe::tools::chaos
