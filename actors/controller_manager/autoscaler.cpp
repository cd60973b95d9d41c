#include "actors/controller_manager/autoscaler.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "policies/api/editors/autoscaling_v1.hpp"
#include "policies/api/editors/autoscaling_v2.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/autoscaler/horizontal_sources.hpp"
#include "policies/framework/controller/condition.hpp"
#include <caf/actor_cast.hpp>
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
std::optional<apiserver::resource_path> place_of_target(const policies::schema::registry& types,
                                                        controllers::autoscaler_spec spec) {
  auto group = group_of_target(spec);
  for (auto& type : types.all())
    if (type.served && type.gvk.group == group && type.gvk.kind == spec.scale_target_ref().kind())
      return apiserver::resource_path{type.gvk.group, type.gvk.version, type.resource.resource};
  return std::nullopt;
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

} // namespace

void autoscaler_state::changed(const informer::update& u) {
  auto put = [this](const object_handle& object) {
    auto key = object->key();
    auto& e = all[key];
    auto before = std::exchange(e.object, object);
    // Its own status comes back, too: only another wish is a reason to look before the time.
    if (before && before->uid() != object->uid()) e.memory = {};
    if (!before || before->uid() != object->uid() || before->spec() != object->spec()) begin(key);
  };
  std::set<api::object_key> present;
  for (auto& c : u.changes) {
    if (c.after) {
      present.insert(c.after->key());
      put(c.after);
    } else if (c.before) {
      all.erase(c.before->key());
    }
  }
  if (u.replace) std::erase_if(all, [&](auto& each) { return !present.contains(each.first); });
}

void autoscaler_state::ask(apiserver::call_ptr what, const on_reply& then) {
  if (!api) return then(tl::unexpected<std::string>("the API server is not available"));
  self->request(api, config.call_timeout, call_atom::value, std::move(what))
      .then(
          [then](const shared<apiserver::reply>& r) {
            if (r->ok()) return then(r);
            then(tl::unexpected(std::string(r->message())));
          },
          [then](caf::error& e) { then(tl::unexpected(text_of(e))); });
}

void autoscaler_state::begin(const api::object_key& key) {
  auto found = all.find(key);
  if (found == all.end()) return;
  auto& e = found->second;
  self->delayed_send(self, config.sync_period, tick_atom::value, key.ns, key.name, ++e.round);
  if (e.busy || !api) return;
  e.busy = true;
  read_scale(std::make_shared<look>(look{key, e.object, {}, {}, {}}));
}

controllers::look_time autoscaler_state::look_time() const {
  auto steady = std::chrono::duration_cast<api::duration>(self->clock().now().time_since_epoch());
  return {env->now(), api::time_point(steady)};
}

void autoscaler_state::end(const api::object_key& key) {
  if (auto found = all.find(key); found != all.end()) found->second.busy = false;
}

/// Null if the autoscaler has gone or was made anew since the look began.
autoscaler_state::entry* autoscaler_state::find(const look_ptr& l) {
  auto found = all.find(l->key);
  if (found == all.end()) return nullptr;
  if (found->second.object->uid() == l->autoscaler->uid()) return &found->second;
  found->second.busy = false;
  return nullptr;
}

void autoscaler_state::read_scale(const look_ptr& l) {
  const controllers::autoscaler_spec spec = l->autoscaler->spec();
  auto fail = [=, this](const std::string& why) {
    write_status(l, controllers::without_scale(l->autoscaler, why, env->now()));
  };
  auto place = place_of_target(*env->types(), spec);
  if (!place)
    return fail(fmt::format("no matches for kind \"{}\" in group \"{}\"", spec.scale_target_ref().kind(),
                            group_of_target(spec)));
  l->target = std::move(*place);
  auto question = *apiserver::get(who(), l->target, {l->key.ns, std::string(spec.scale_target_ref().name())});
  question.subresource = "scale";
  ask(share(std::move(question)), [=, this](auto& r) {
    if (!r) return fail(r.error());
    l->scale = (*r)->object;
    if (auto* e = find(l)) e->selector = selector_of(*l->scale);
    read_pods(l);
  });
}

void autoscaler_state::read_pods(const look_ptr& l) {
  auto selector = selector_of(*l->scale);
  if (selector.empty()) return decide(l, tl::unexpected<std::string>("no selector"));
  ask(selected({"", "v1", "pods"}, l->key.ns, selector), [=, this](auto& r) {
    if (!r) {
      log_autoscaler_failure("pods_not_listed", l->key, r.error());
      return end(l->key);
    }
    l->pods = (*r)->items;
    ask_adapters(l);
  });
}

/// Metrics that need no request are handled in the loop. A call for each of them would overflow the stack.
void autoscaler_state::ask_adapters(const look_ptr& l) {
  if (!api) return end(l->key);
  const auto metrics = controllers::autoscaler_spec(l->autoscaler->spec()).metrics();
  while (l->answers.size() < metrics.size()) {
    const auto metric = metrics[l->answers.size()];
    if (!controllers::needs_adapter(metric)) {
      l->answers.emplace_back(nullptr);
      continue;
    }
    auto question = controllers::question_for(metric, l->key.ns, selector_of(*l->scale), *env->types());
    if (!question) {
      l->answers.emplace_back(tl::unexpected(question.error()));
      continue;
    }
    auto wanted = *apiserver::list(who(), {question->group, question->version, question->resource}, question->ns);
    if (!question->name.empty()) wanted.what = apiserver::verb::get;
    wanted.name = question->name;
    wanted.subresource = question->metric;
    wanted.query = question->query;
    return ask(share(std::move(wanted)), [=, this](auto& r) {
      l->answers.push_back(r.map([](auto& reply) { return reply->object.pointer(); }));
      ask_adapters(l);
    });
  }
  read_metrics(l);
}

void autoscaler_state::read_metrics(const look_ptr& l) {
  ask(selected({"metrics.k8s.io", "v1beta1", "pods"}, l->key.ns, selector_of(*l->scale)), [=, this](auto& r) {
    if (!r) return decide(l, tl::unexpected("unable to fetch metrics from resource metrics API: " + r.error()));
    decide(l, (*r)->items);
  });
}

/// Other autoscalers whose selectors choose pods of this one.
std::vector<std::string> autoscaler_state::rivals_of(const look& l) const {
  std::vector<std::string> out;
  for (auto& [key, other] : all) {
    if (key.ns != l.key.ns || other.selector.empty()) continue;
    auto selector = api::label_selector::parse(other.selector);
    if (selector && std::ranges::any_of(l.pods, [&](auto& pod) { return selector->matches(pod->labels()); }))
      out.push_back(fmt::format("{{{} {}}}", key.name, key.ns));
  }
  if (out.size() < 2) out.clear(); // Itself.
  return out;
}

void autoscaler_state::decide(const look_ptr& l, const tl::expected<std::vector<object_handle>, std::string>& metrics) {
  auto* e = find(l);
  if (!e) return;
  std::vector<api::object_ptr> selected(l->pods.begin(), l->pods.end()), figures;
  controllers::scaled_pods target{
      .replicas = autoscalingv1::scale(*l->scale).spec().replicas(), .pods = selected, .metrics = {}};
  target.answers = l->answers;
  if (metrics) {
    figures.assign(metrics->begin(), metrics->end());
    target.metrics = std::span<const api::object_ptr>(figures);
  } else {
    target.metrics = tl::unexpected(metrics.error());
  }
  auto plan = std::make_shared<controllers::autoscaler_plan>(controllers::plan_autoscaler(
      l->autoscaler, l->scale->body(), target, rivals_of(*l), e->memory, config.rules, look_time()));
  write_scale(l, plan);
}

void autoscaler_state::write_scale(const look_ptr& l, const std::shared_ptr<controllers::autoscaler_plan>& plan) {
  const auto replicas = plan->replicas;
  if (!replicas) return write_status(l, *plan);
  // The write must not undo another client's scaling. The resource version would also guard the target's status, which
  // changes often under load, so the precondition is the old number of replicas.
  const api::json::array patch{{{"op", "test"}, {"path", "/spec"}, {"value", l->scale->spec()}},
                               {{"op", "add"}, {"path", "/spec/replicas"}, {"value", *replicas}}};
  auto call = *apiserver::merge_patch(who(), l->target, l->scale->key(), {}, "scale");
  call.content_type = "application/json-patch+json";
  call.body = api::json::serialize(patch);
  ask(share(std::move(call)), [=, this](auto& r) {
    auto* e = find(l);
    if (!e) return;
    if (r)
      controllers::scale_changed(*plan, l->autoscaler, e->memory, look_time());
    else
      controllers::scale_not_changed(*plan, l->autoscaler, r.error(), env->now());
    write_status(l, *plan);
  });
}

void autoscaler_state::write_status(const look_ptr& l, const controllers::autoscaler_plan& plan) {
  for (auto& event : plan.events)
    events::record(recorder, who(), std::string(autoscaler_component), {}, *event.about, event.warning, event.reason,
                   event.message);
  auto* e = find(l);
  if (!e) return;
  if (controllers::same_status(e->object->status(), plan.status)) return end(l->key);
  auto body = controllers::editable(*e->object);
  autoscalingv2::horizontal_pod_autoscaler_editor(body).set_status(plan.status);
  // Somebody who was faster has changed the wish: the next look begins with it.
  ask(apiserver::update(who(), {"autoscaling", "v2", "horizontalpodautoscalers"}, std::move(body), "status"),
      [=, this](auto& r) {
        if (!r) log_autoscaler_failure("status_not_written", l->key, r.error());
        end(l->key);
      });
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

caf::behavior horizontal_autoscaler(autoscaler_state::self_pointer self, environment_ptr env,
                                    directory::directory_actor directory, autoscaler_settings config) {
  self->state.env = std::move(env);
  self->state.config = config;
  const dependencies needs(self, std::move(directory));
  needs.bind("apiserver", self->state.api, [&s = self->state] {
    if (s.api)
      for (auto& [key, e] : s.all)
        s.begin(key);
  });
  needs.bind("events", self->state.recorder);
  needs.follow(autoscalers.text());
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [=](tick_atom, const std::string& ns, const std::string& name, std::uint64_t round) {
        auto found = self->state.all.find({ns, name});
        if (found != self->state.all.end() && found->second.round == round) self->state.begin(found->first);
      },
  };
}

} // namespace troupe::actors::controller
