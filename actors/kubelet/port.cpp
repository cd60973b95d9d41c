#include "actors/kubelet/port.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/authorization_v1.hpp"
#include "policies/apiserver/interface/kubelet_request.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::kubelet_port {

namespace {

namespace authorization = policies::authorization;

void respond(const exchange& x, int code, std::string_view type, std::string text) {
  net::http::headers fields{{"Content-Type", type}, {"Cache-Control", "no-store"}};
  x.responder.respond(code, std::move(fields), std::move(text));
}

void refuse(const exchange& x, int code, std::string text) {
  respond(x, code, "text/plain; charset=utf-8", std::move(text));
}

std::string_view token_of(const net::http::request& r) {
  constexpr std::string_view scheme = "Bearer ";
  auto header = r.fields.find("authorization");
  return header.starts_with(scheme) ? header.substr(scheme.size()) : std::string_view();
}

} // namespace

void entrance::lead_to(caf::actor whom) {
  std::lock_guard guard(mutex_);
  to_ = std::move(whom);
}

void entrance::accept(net::http::request r, net::http::responder to) const {
  auto x = std::make_shared<exchange>(exchange{std::move(r), std::move(to)});
  std::unique_lock guard(mutex_);
  auto whom = to_;
  guard.unlock();
  if (!whom) return refuse(*x, 503, "the kubelet is starting\n");
  actors::notify(whom, http_atom::value, std::move(x));
}

const port_state::verdict* port_state::recall(const std::string& key) {
  auto found = verdicts.find(key);
  return found != verdicts.end() && found->second.until > env->now() ? &found->second : nullptr;
}

void port_state::remember(const std::string& key, verdict v) {
  if (verdicts.size() >= config.remembered_max)
    verdicts.clear(); // Somebody tries many: the others are asked for again.
  v.until = env->now() + config.remembered;
  verdicts[key] = std::move(v);
}

void port_state::call(api::json::object review, const char* group, const char* resource,
                      const std::function<void(const api::json::object*)>& then) {
  if (!api) return then(nullptr);
  self->request(api, config.call_timeout, call_atom::value,
                apiserver::create(apiserver::node(config.node), {group, "v1", resource}, std::move(review)))
      .then([then](const shared<apiserver::reply>& r) { then(r->ok() ? &r->object->status() : nullptr); },
            [then](caf::error&) { then(nullptr); });
}

void port_state::identify(const exchange_ptr& x, const on_caller& then) {
  auto& r = x->request;
  if (r.peer && r.peer->certificate.verified) {
    caller who{r.peer->certificate.common_name, "", r.peer->certificate.organizations};
    who.groups.emplace_back("system:authenticated");
    return then(&who);
  }
  auto token = std::string(token_of(r));
  if (token.empty()) {
    caller nobody{"system:anonymous", "", {"system:unauthenticated"}};
    return then(&nobody);
  }
  auto key = "token " + token;
  if (auto* known = recall(key)) return then(known->good ? &known->who : nullptr);
  api::json::object review{{"kind", "TokenReview"},
                           {"apiVersion", "authentication.k8s.io/v1"},
                           {"metadata", api::json::object{}},
                           {"spec", {{"token", token}}}};
  call(std::move(review), "authentication.k8s.io", "tokenreviews", [=, this](const api::json::object* status) {
    if (!status) return then(nullptr); // Nobody can say: not remembered.
    verdict v;
    const authenticationv1::token_review_status result(status);
    const auto user = result.user();
    v.good = result.authenticated();
    v.who = {std::string(user.username()), std::string(user.uid()),
             std::vector<std::string>(user.groups().begin(), user.groups().end())};
    remember(key, v);
    then(v.good ? &v.who : nullptr);
  });
}

/// One right after the other: the first that the caller has is enough.
void port_state::authorize(const caller& who, const std::string& verb, std::vector<std::string> subresources,
                           const on_verdict& then) {
  if (subresources.empty()) return then(false);
  auto wanted = subresources.front();
  subresources.erase(subresources.begin());
  auto next = [=, this](bool allowed) { allowed ? then(true) : authorize(who, verb, subresources, then); };
  // As JSON, since names and groups may have any character: two callers must not share a verdict.
  auto key = "right " + api::json::serialize(api::json::array{verb, wanted, who.name,
                                                              api::json::array(who.groups.begin(), who.groups.end())});
  if (auto* known = recall(key)) return next(known->good);
  api::json::object review{
      {"kind", "SubjectAccessReview"},
      {"apiVersion", "authorization.k8s.io/v1"},
      {"metadata", api::json::object{}},
      {"spec",
       {{"user", who.name},
        {"uid", who.uid},
        {"groups", api::json::array(who.groups.begin(), who.groups.end())},
        {"resourceAttributes",
         {{"verb", verb}, {"version", "v1"}, {"resource", "nodes"}, {"subresource", wanted}, {"name", config.node}}}}}};
  call(std::move(review), "authorization.k8s.io", "subjectaccessreviews", [=, this](const api::json::object* status) {
    if (!status) return then(false);
    verdict v;
    v.good = authorizationv1::subject_access_review_status(status).allowed();
    remember(key, v);
    next(v.good);
  });
}

void port_state::take(const exchange_ptr& x) {
  identify(x, [=, this](const caller* who) {
    if (!who) return refuse(*x, 401, "Unauthorized");
    auto asked = authorization::kubelet_request_of(x->request.method, x->request.path);
    authorize(*who, asked.verb, asked.subresources, [=, this, name = who->name](bool allowed) {
      allowed ? serve(x) : refuse(*x, 403, authorization::kubelet_refusal(name, asked));
    });
  });
}

void port_state::serve(const exchange_ptr& x) {
  auto& r = x->request;
  if (r.method != "GET" && r.method != "HEAD") return refuse(*x, 405, "405: Method Not Allowed");
  if (!kubelet) return refuse(*x, 503, "the kubelet is starting\n");
  self->request(kubelet, config.call_timeout, read_atom::value, r.path + (r.query.empty() ? "" : "?" + r.query))
      .then([=](std::uint32_t code, const std::string& type,
                const std::string& text) { respond(*x, static_cast<int>(code), type, text); },
            [=](caf::error&) { refuse(*x, 503, "the kubelet did not respond\n"); });
}

namespace {

api::json::object describe(const port_state& s) {
  return {{"node", s.config.node},
          {"apiServer", bool(s.api)},
          {"kubelet", bool(s.kubelet)},
          {"remembered", s.verdicts.size()}};
}

} // namespace

caf::behavior port(port_state::self_pointer self, environment_ptr env, const directory::directory_actor& directory,
                   port_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind("apiserver", s.api);
  needs.bind("kubelet/" + s.config.node, s.kubelet);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](http_atom, const exchange_ptr& x) { self->state.take(x); },
  };
}

} // namespace troupe::actors::kubelet_port
