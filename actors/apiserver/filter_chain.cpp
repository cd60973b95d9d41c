#include "actors/apiserver/auditing.hpp"
#include "actors/apiserver/auth/authenticate.hpp"
#include "actors/apiserver/remote.hpp"
#include "actors/apiserver/worker.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/warnings/warnings.hpp"
#include <caf/actor_clock.hpp>

/// The way of an HTTP request: who sends it, whether it may, when it is its turn.
namespace troupe::actors::apiserver {

namespace {

using policies::routing::representation;
using policies::schema::descriptor_ptr;

constexpr std::size_t short_answer_max = 64 << 10;
constexpr auto sending_time_max = std::chrono::seconds(1);

/// What clients of a version that is going to go are told; empty for others.
std::string warning_on_use(const policies::schema::descriptor& type) {
  return type.custom ? policies::custom_resources::version_of(type).deprecation_warning()
                     : std::string(policies::warnings::on_use(type.gvk));
}

/// The same for lists that are likely to be as long.
std::string list_key(const call& c) {
  return fmt::format("{} {} {} {} {} {}", c.group, c.resource, c.ns, query(c, "limit"),
                     std::hash<std::string_view>{}(query(c, "labelSelector")),
                     std::hash<std::string_view>{}(query(c, "fieldSelector")));
}

/// To send a long answer is most of its work, so it keeps its seats until then. A client that reads slowly does not.
std::shared_ptr<const std::string> leaving_when_sent(worker_state& w, const std::shared_ptr<const std::string>& body,
                                                     const std::function<void()>& leave) {
  w.after(sending_time_max, leave);
  return {body.get(), [body, worker = w.self->address(), ticket = w.tickets](const std::string*) {
            if (auto alive = caf::actor_cast<caf::actor>(worker)) actors::notify(alive, retry_atom::value, ticket);
          }};
}

/// `leave` is empty where the request has no seats.
void carry_out(worker_state& w, const http_exchange_ptr& x, http_call&& c, const descriptor_ptr& type,
               std::chrono::steady_clock::time_point begun, const std::function<void()>& leave) {
  const bool is_list = c.what.what == verb::list || c.what.what == verb::remove_collection;
  auto what = share(std::move(c.what));
  auto respond = [=, &w, how = std::move(c.how), flow = std::move(c.flow)](reply r) {
    w.meter.answered(type, *what, r.code, w.self->clock().now() - begun);
    if (auto old = warning_on_use(*type); !old.empty()) r.warnings.emplace(r.warnings.begin(), old);
    auto fields = answer_headers(r.ok() ? how.form.content_type() : "application/json", r.warnings);
    if (leave) name_flow(fields, flow);
    if (!r.ok()) set_retry_after(fields, r.code, api::int_at(r.object->body(), {"details", "retryAfterSeconds"}));
    auto body = render(r, type.get(), is_list && r.ok(), r.ok() ? how : rendering{}, w.context->env->now());
    const bool is_long = leave && body->size() > short_answer_max;
    if (leave && is_list && r.ok()) w.gate.note_length(list_key(*what), r.items.size());
    x->responder.respond(r.code, std::move(fields), is_long ? leaving_when_sent(w, body, leave) : std::move(body));
    if (leave && !is_long) leave();
  };
  w.execute(what, std::move(respond), true, x->trail, leave);
}

void expire_waiting(worker_state& w) {
  if (!w.gate.has_waiting() || std::exchange(w.gate.expiry_armed, true)) return;
  w.after(std::chrono::seconds(1), [&w] {
    w.gate.expiry_armed = false;
    w.gate.expire(w.self->clock().now());
    expire_waiting(w);
  });
}

void await_turn(worker_state& w, const http_exchange_ptr& x, http_call&& c, const descriptor_ptr& type) {
  const auto begun = w.self->clock().now();
  if (c.flow.rule->in.exempt) return carry_out(w, x, std::move(c), type, begun, {});
  const bool is_list = c.what.what == verb::list || c.what.what == verb::remove_collection;
  const auto objects = is_list ? w.gate.expected_length(list_key(c.what)) : 1;
  const auto held = std::make_shared<http_call>(std::move(c));
  auto run = [=, &w](const std::function<void()>& leave) {
    x->responder.closed() ? leave() : carry_out(w, x, std::move(*held), type, begun, leave);
  };
  w.gate.enter(flow_control::flow(held->flow), objects, begun, std::move(run), [=, &w] {
    const auto refusal = api::too_many_requests("Too many requests, please try again later.");
    w.meter.answered(type, held->what, refusal.code, w.self->clock().now() - begun);
    auto fields = answer_headers("application/json");
    name_flow(fields, held->flow);
    set_retry_after(fields, refusal.code, refusal.details.retry_after_seconds);
    x->responder.respond(refusal.code, std::move(fields), api::json::serialize(refusal.document()));
  });
  expire_waiting(w);
}

/// Custom resources have no form in protobuf.
api::result<void> settle_form(http_call& c, const policies::schema::descriptor* type, std::string_view accept) {
  auto& form = c.how.form;
  if (!type || !type->custom || form.bytes != representation::encoding::protobuf) return {};
  form.bytes =
      accept.find("application/yaml") == accept.npos ? representation::encoding::json : representation::encoding::yaml;
  if (form.bytes == representation::encoding::yaml || accept.find("/*") != accept.npos ||
      form.what != representation::shape::object)
    return {};
  return api::failure(
      api::not_acceptable("only the following media types are accepted: application/json, application/yaml"));
}

void serve_allowed(worker_state& w, const http_exchange_ptr& x, http_call&& c) {
  const auto types = w.context->env->types();
  if (auto* remote = remote_group_of(*types, c)) return pass_on(w, *remote, std::move(c), *x);
  auto type = policies::schema::registry::hold(types, c.what.group, c.what.version, c.what.resource);
  // Clients take a type that is missing for one that was deleted.
  if (!types->complete() && !type && c.raw_path.starts_with("/apis"))
    return respond_status(x->responder, types_unread());
  if (!c.path.is_resource) {
    if (!answer_static(c, *x, *w.context, w.ready())) respond_status(x->responder, api::unknown_resource());
    return;
  }
  auto ok = policies::pipeline::check_route(type.get(), c.path, x->request.method);
  if (ok) ok = settle_form(c, type.get(), x->request.fields.find("accept"));
  if (!ok) return respond_status(x->responder, ok.error());
  if (c.what.what != verb::watch && c.what.what != verb::connect) return await_turn(w, x, std::move(c), type);
  w.meter.answered(type, c.what, 200, {});
  if (c.what.what == verb::connect) return w.connect(std::move(c), type, x);
  w.follower.when_there(type->storage,
                        [&w, x, held = std::make_shared<http_call>(std::move(c))] { w.watch(std::move(*held), x); });
}

void serve_extension(worker_state& w, const http_exchange_ptr& x, const user& who) {
  auto go_on = [&w, x, who](api::result<void> allowed) {
    x->allowed = std::move(allowed);
    if (!w.registrar) return respond_status(x->responder, api::service_unavailable("the registrar is starting"));
    w.self->send(w.registrar, http_atom::value, x, who);
  };
  const auto wanted = attributes_of_extension(*x, who);
  wanted ? w.decide(*wanted, who, go_on) : go_on(api::failure(wanted.error()));
}

void serve_user(worker_state& w, const http_exchange_ptr& x, user who) {
  note_sender(x->trail, who);
  if (x->request.path.starts_with(extension_prefix)) return serve_extension(w, x, who);
  auto c = read_request(*x, std::move(who));
  if (!c) return respond_status(x->responder, c.error());
  auto wanted = attributes_of(c->what, policies::routing::verb_of(x->request.method, c->path, c->watch));
  if (!c->path.is_resource) wanted.path = c->raw_path;
  note_decision(x->trail, wanted, w.rights());
  note_request(x->trail, c->what, *w.context);
  c->flow = w.gate.classify(wanted);
  if (w.allow(wanted)) return serve_allowed(w, x, std::move(*c));
  const auto held = std::make_shared<http_call>(std::move(*c));
  w.decide(wanted, held->what.who, [&w, x, held](const api::result<void>& ok) {
    if (!ok) return respond_status(x->responder, ok.error());
    note_webhook_consent(x->trail);
    serve_allowed(w, x, std::move(*held));
  });
}

/// The first `granted` rights that acting as another takes were given already.
void serve_sender(worker_state& w, const http_exchange_ptr& x, user sender, std::size_t granted = 0) {
  if (!impersonates(x->request)) return serve_user(w, x, std::move(sender));
  std::size_t asked = 0;
  std::optional<authorization::attributes> lacking;
  auto who = impersonate(x->request, sender, [&](auto& wanted) {
    auto ok = ++asked <= granted ? api::result<void>() : w.allow(wanted);
    if (!ok) lacking = wanted;
    return ok;
  });
  if (who) return serve_user(w, x, std::move(*who));
  if (!lacking) return respond_status(x->responder, who.error());
  w.decide(*lacking, sender, [=, &w](const api::result<void>& ok) {
    ok ? serve_sender(w, x, sender, asked) : respond_status(x->responder, ok.error());
  });
}

} // namespace

void worker_state::handle(const http_exchange_ptr& x) {
  auto found = authenticate(x->request, *context);
  if (found && !found->token) {
    begin_trail(*context, x, found->who);
    return serve_sender(*this, x, std::move(found->who));
  }
  auto conclude = [=, this](const api::result<user>& sender) {
    if (!sender) {
      note_stranger(*context, x);
      return respond_status(x->responder, sender.error());
    }
    begin_trail(*context, x, *sender);
    serve_sender(*this, x, *sender);
  };
  if (found)
    return check_token(*this, *found->token, [=, who = found->who](token_state state) {
      if (state == token_state::unknown) return respond_status(x->responder, token_unknown());
      state == token_state::valid ? conclude(who) : conclude(api::failure(api::unauthorized()));
    });
  const auto token = bearer_token(x->request);
  if (token.empty() || !providers.knows_users()) return conclude(api::failure(found.error()));
  providers.identify(token, [=](const tl::expected<user, std::string>& who) {
    who ? conclude(*who) : conclude(api::failure(api::unauthorized()));
  });
}

} // namespace troupe::actors::apiserver
