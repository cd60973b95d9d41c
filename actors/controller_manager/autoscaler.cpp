#include "actors/controller_manager/autoscaler.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/cause.hpp"
#include "policies/api/editors/autoscaling_v1.hpp"
#include "policies/api/editors/autoscaling_v2.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::controller {

namespace {

const api::group_resource autoscalers{"autoscaling", "horizontalpodautoscalers"};
constexpr std::string_view autoscaler_component = "horizontal-pod-autoscaler";

apiserver::user who() { return apiserver::component("system:kube-controller-manager"); }

std::string_view group_of_target(controllers::autoscaler_spec spec) {
  auto version = spec.scale_target_ref().api_version();
  auto slash = version.find('/');
  return slash == version.npos ? std::string_view() : version.substr(0, slash);
}

/// Where objects of the target's kind are; any version that has the kind will do.
/// The author of an autoscaler may have permissions only in its namespace, so a cluster-scoped kind is not a target.
std::optional<apiserver::resource_path> place_of_target(const policies::schema::registry& types,
                                                        controllers::autoscaler_spec spec) {
  auto group = group_of_target(spec);
  for (auto& type : types.all())
    if (type.served && type.namespaced && type.gvk.group == group && type.gvk.kind == spec.scale_target_ref().kind())
      return apiserver::resource_path{type.gvk.group, type.gvk.version, type.resource.resource};
  return std::nullopt;
}

/// An installed Metrics Server takes precedence. API servers of earlier releases serve only v1beta1 themselves.
apiserver::resource_path pod_metrics_path(const policies::schema::registry& types) {
  const bool only_v1 = types.remote("metrics.k8s.io", "v1") && !types.remote("metrics.k8s.io", "v1beta1");
  return {"metrics.k8s.io", only_v1 ? "v1" : "v1beta1", "pods"};
}

/// A list of a namespace by labels.
apiserver::call_ptr selected(const apiserver::resource_path& at, const std::string& ns, const std::string& selector) {
  auto out = *apiserver::list(who(), at, ns);
  out.query["labelSelector"] = selector;
  return share(std::move(out));
}

/// For failures that the status cannot show. The next sync retries.
void log_autoscaler_failure(std::string_view event, const api::object_key& key, const std::string& error) {
  spdlog::warn("autoscaler: {} key={} error=\"{}\"", event, key.text(), error);
}

std::string selector_of(autoscalingv1::scale scale) { return std::string(scale.status().selector()); }

apiserver::call_ptr scale_patch(const apiserver::resource_path& target, const api::object& scale,
                                std::int64_t replicas) {
  // The write must not undo another client's scaling. The resource version would also guard the target's status, which
  // changes often under load, so the precondition is the old number of replicas.
  const api::json::array patch{{{"op", "test"}, {"path", "/spec"}, {"value", scale.spec()}},
                               {{"op", "add"}, {"path", "/spec/replicas"}, {"value", replicas}}};
  auto call = *apiserver::merge_patch(who(), target, scale.key(), {}, "scale");
  call.content_type = "application/json-patch+json";
  call.body = api::json::serialize(patch);
  return share(std::move(call));
}

} // namespace

void autoscaler_state::changed(const informer::update& u) {
  auto put = [this](const object_handle& object) {
    auto key = object->key();
    auto& e = all[key];
    auto before = std::exchange(e.object, object);
    // Its own status comes back, too: only another wish is a reason to look before the time.
    if (before && before->uid() != object->uid()) e.memory = {};
    if (!before || before->uid() != object->uid() || !text::equal_json(before->spec(), object->spec())) begin(key);
  };
  std::set<api::object_key> present;
  for (auto& c : u.changes) {
    if (c.after) {
      present.insert(c.after->key());
      const tracing::scope span(informer::cause_of(c), "reconcile");
      if (tracing::is_active()) tracing::set_detail(u.type.text() + "/" + c.after->key().text());
      put(c.after);
    } else if (c.before) {
      all.erase(c.before->key());
    }
  }
  if (u.replace) std::erase_if(all, [&](auto& each) { return !present.contains(each.first); });
}

task<error_or<shared<apiserver::reply>>> autoscaler_state::call_api(apiserver::call_ptr request) {
  if (!api) co_return failure("the API server is not available");
  const apiserver::client server(self->core(), api, config.call_timeout);
  const auto reply = co_await server.execute(std::move(request)).or_error();
  if (!reply) co_return tl::unexpected(text_of(reply.error()));
  if (!(*reply)->ok()) co_return failure(std::string((*reply)->message()));
  co_return *reply;
}

void autoscaler_state::begin(const api::object_key& key) {
  auto found = all.find(key);
  if (found == all.end()) return;
  auto& e = found->second;
  self->after("sync", config.sync_period, [this, key, round = ++e.round] {
    const tracing::scope untraced({}, "sync");
    const auto current = all.find(key);
    if (current != all.end() && current->second.round == round) begin(key);
  });
  if (e.busy || !api) return;
  e.busy = true;
  start_task(sync(e.object));
}

controllers::look_time autoscaler_state::look_time() const {
  auto steady = std::chrono::duration_cast<api::duration>(self->clock().now().time_since_epoch());
  return {env->now(), api::time_point(steady)};
}

/// Returns null if the autoscaler was deleted or recreated since the sync began.
autoscaler_state::entry* autoscaler_state::find(const object_handle& autoscaler) {
  auto found = all.find(autoscaler->key());
  if (found == all.end()) return nullptr;
  if (found->second.object->uid() == autoscaler->uid()) return &found->second;
  found->second.busy = false;
  return nullptr;
}

task<> autoscaler_state::sync(object_handle autoscaler) {
  const auto plan = co_await scale_target(autoscaler);
  if (plan) {
    for (const auto& event : plan->events)
      events::record(recorder, who(), std::string(autoscaler_component), {}, *event.about, event.warning, event.reason,
                     event.message);
    [[maybe_unused]] const auto written = co_await write_status(autoscaler, plan.value()); // The next sync retries.
  }
  auto* current = find(autoscaler);
  if (!current) co_return;
  current->busy = false;
  if (current->object->generation() != autoscaler->generation()) begin(autoscaler->key());
}

task<std::optional<controllers::autoscaler_plan>> autoscaler_state::scale_target(const object_handle& autoscaler) {
  const controllers::autoscaler_spec spec = autoscaler->spec();
  const auto place = place_of_target(*env->types(), spec);
  if (!place) {
    const auto reason = fmt::format("no matches for kind \"{}\" in group \"{}\"", spec.scale_target_ref().kind(),
                                    group_of_target(spec));
    co_return controllers::without_scale(autoscaler, reason, env->now());
  }
  auto get_scale = *apiserver::get(who(), *place, {autoscaler->key().ns, std::string(spec.scale_target_ref().name())});
  get_scale.subresource = "scale";
  const auto scale = co_await call_api(share(std::move(get_scale)));
  if (!scale) co_return controllers::without_scale(autoscaler, scale.error().message(), env->now());
  observation seen;
  seen.scale = (*scale)->object;
  auto* current = find(autoscaler);
  if (current) current->selector = selector_of(*seen.scale);

  const bool complete = co_await read_metrics(autoscaler, seen);
  current = find(autoscaler);
  if (!complete || !current) co_return std::nullopt;
  controllers::scaled_pods target{
      .replicas = autoscalingv1::scale(*seen.scale).spec().replicas(), .pods = seen.pods, .metrics = {}};
  target.answers = seen.answers;
  target.metrics = seen.usage.map([](const auto& items) { return std::span<const api::object_ptr>(items); });
  auto plan = controllers::plan_autoscaler(autoscaler, seen.scale->body(), target, rivals_of(autoscaler->ns(), seen),
                                           current->memory, config.rules, look_time());
  if (!plan.replicas) co_return plan;
  if (plan.replicas == 0) {
    // Without the ScaledToZero condition, the next leader would never scale the target up again.
    const auto written = co_await write_status(autoscaler, plan);
    if (!written) {
      controllers::scale_not_changed(plan, autoscaler, written.error().message(), env->now());
      co_return plan;
    }
  }

  const auto scaled = co_await call_api(scale_patch(place.value(), *seen.scale, plan.replicas.value()));
  current = find(autoscaler);
  if (!current) co_return std::nullopt;
  if (scaled)
    controllers::scale_changed(plan, autoscaler, current->memory, look_time());
  else
    controllers::scale_not_changed(plan, autoscaler, scaled.error().message(), env->now());
  co_return plan;
}

task<bool> autoscaler_state::read_metrics(const object_handle& autoscaler, observation& seen) {
  const std::string ns(autoscaler->ns()), selector = selector_of(*seen.scale);
  if (selector.empty()) co_return true;
  const auto list_pods = selected({"", "v1", "pods"}, ns, selector);
  const auto pods = co_await call_api(list_pods);
  if (!pods) log_autoscaler_failure("pods_not_listed", autoscaler->key(), pods.error().message());
  if (!pods || !api) co_return false;
  seen.pods.assign((*pods)->items.begin(), (*pods)->items.end());

  const auto specs = controllers::autoscaler_spec(autoscaler->spec()).metrics();
  for (std::size_t i = 0; i < specs.size(); ++i) {
    auto& answer = seen.answers.emplace_back(nullptr);
    if (!controllers::needs_adapter(specs[i])) continue;
    const auto question = controllers::question_for(specs[i], ns, selector, *env->types());
    if (!question) {
      answer = tl::unexpected(question.error());
      continue;
    }
    auto request = *apiserver::list(who(), {question->group, question->version, question->resource}, question->ns);
    if (!question->name.empty()) request.what = apiserver::verb::get;
    request.name = question->name;
    request.subresource = question->metric;
    request.query = question->query;
    const auto response = co_await call_api(share(std::move(request)));
    if (!api) co_return false;
    answer = response.map([](auto& reply) { return reply->object.pointer(); });
  }

  const auto list_usage = selected(pod_metrics_path(*env->types()), ns, selector);
  const auto usage = co_await call_api(list_usage);
  if (usage)
    seen.usage = std::vector<api::object_ptr>((*usage)->items.begin(), (*usage)->items.end());
  else
    seen.usage = failure("unable to fetch metrics from resource metrics API", usage.error());
  co_return true;
}

/// Other autoscalers whose selectors choose pods of this one.
std::vector<std::string> autoscaler_state::rivals_of(std::string_view ns, const observation& seen) const {
  std::vector<std::string> out;
  for (auto& [key, other] : all) {
    if (key.ns != ns || other.selector.empty()) continue;
    auto selector = api::label_selector::parse(other.selector);
    if (selector && std::ranges::any_of(seen.pods, [&](auto& pod) { return selector->matches(pod->labels()); }))
      out.push_back(fmt::format("{{{} {}}}", key.name, key.ns));
  }
  if (out.size() < 2) out.clear(); // Itself.
  return out;
}

task<error_or<>> autoscaler_state::write_status(const object_handle& autoscaler,
                                                const controllers::autoscaler_plan& plan) {
  auto* current = find(autoscaler);
  if (!current) co_return failure("the autoscaler was deleted");
  if (controllers::same_status(current->object->status(), plan.status)) co_return error_or<>();
  auto body = controllers::editable(*current->object);
  autoscalingv2::horizontal_pod_autoscaler_editor(body).set_status(plan.status);
  // A conflict means that another client has changed the spec, which the next sync reads.
  const auto update = apiserver::update(who(), {"autoscaling", "v2", autoscalers.resource}, std::move(body), "status");
  const auto written = co_await call_api(update);
  if (!written) {
    log_autoscaler_failure("status_not_written", autoscaler->key(), written.error().message());
    co_return failure(written.error());
  }
  // The next write may come before the informer shows this one.
  current = find(autoscaler);
  if (current && current->object->revision() < (*written)->object->revision()) current->object = (*written)->object;
  co_return error_or<>();
}

namespace {

api::json::object describe(const autoscaler_state& s) {
  return {{"apiServer", bool(s.api)}, {"autoscalers", listed(s.all, [](auto& each) {
                                         auto& [key, e] = each;
                                         return api::json::object{{"autoscaler", key.text()},
                                                                  {"recommendations", e.memory.recommendations.size()},
                                                                  {"busy", e.busy}};
                                       })}};
}

} // namespace

autoscaler_actor::behavior_type horizontal_autoscaler(autoscaler_state::self_pointer self, environment_ptr env,
                                                      directory::directory_actor directory,
                                                      autoscaler_settings config) {
  self->state.env = std::move(env);
  self->state.config = config;
  const dependencies needs(self, std::move(directory));
  needs.bind(roles::api_server, self->state.api, [&s = self->state] {
    if (s.api)
      for (auto& [key, e] : s.all)
        s.begin(key);
  });
  needs.bind(roles::event_recorder, self->state.recorder);
  needs.follow(autoscalers.text());
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::controller
