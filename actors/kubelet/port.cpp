#include "actors/kubelet/port.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/node/loaded_keys.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/authorization_v1.hpp"
#include "policies/apiserver/interface/kubelet_request.hpp"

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

void entrance::lead_to(port_actor whom) {
  to_.store(whom ? std::make_shared<const port_actor>(std::move(whom)) : nullptr);
}

void entrance::accept(net::http::request r, net::http::responder to) const {
  auto x = std::make_shared<exchange>(exchange{std::move(r), std::move(to)});
  const auto whom = to_.load();
  if (!whom) return refuse(*x, 503, "the kubelet is starting\n");
  actors::notify(*whom, http_atom::value, std::move(x));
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

task<object_handle> port_state::create_review(const api::json::object& review, const char* group,
                                              const char* resource) {
  if (!api) co_return object_handle();
  const apiserver::client server(self->core(), api, config.call_timeout, apiserver::node(config.node));
  const auto reviews = server.resource({group, "v1", resource});
  const auto reply = co_await reviews.create(review).or_error();
  if (!reply || !(*reply)->ok()) co_return object_handle();
  co_return (*reply)->object;
}

task<port_state::verdict> port_state::authenticate(const net::http::request& r) {
  if (r.peer && r.peer->certificate.verified) {
    caller who{r.peer->certificate.common_name, "", r.peer->certificate.organizations};
    who.groups.emplace_back("system:authenticated");
    co_return verdict{.good = true, .who = std::move(who)};
  }
  const std::string token(token_of(r));
  if (token.empty()) co_return verdict{.good = true, .who = {"system:anonymous", "", {"system:unauthenticated"}}};
  const auto key = "token " + token;
  if (auto* known = recall(key)) co_return *known;
  api::json::object review{{"kind", "TokenReview"},
                           {"apiVersion", "authentication.k8s.io/v1"},
                           {"metadata", api::json::object{}},
                           {"spec", {{"token", token}}}};
  const auto reviewed = co_await create_review(review, "authentication.k8s.io", "tokenreviews");
  if (!reviewed) co_return verdict(); // A failure is not cached.
  verdict v;
  const authenticationv1::token_review_status result(reviewed->status());
  const auto user = result.user();
  v.good = result.authenticated();
  v.who = {std::string(user.username()), std::string(user.uid()),
           std::vector<std::string>(user.groups().begin(), user.groups().end())};
  remember(key, v);
  co_return v;
}

/// The permission for one of the subresources is enough.
task<bool> port_state::authorize(const caller& who, const std::string& verb,
                                 const std::vector<std::string>& subresources) {
  for (const auto& wanted : subresources) {
    // As JSON, since names and groups may have any character: two callers must not share a verdict.
    auto key = "right " + api::json::serialize(api::json::array{
                              verb, wanted, who.name, api::json::array(who.groups.begin(), who.groups.end())});
    if (auto* known = recall(key)) {
      if (known->good) co_return true;
      continue;
    }
    api::json::object review{{"kind", "SubjectAccessReview"},
                             {"apiVersion", "authorization.k8s.io/v1"},
                             {"metadata", api::json::object{}},
                             {"spec",
                              {{"user", who.name},
                               {"uid", who.uid},
                               {"groups", api::json::array(who.groups.begin(), who.groups.end())},
                               {"resourceAttributes",
                                {{"verb", verb},
                                 {"version", "v1"},
                                 {"resource", "nodes"},
                                 {"subresource", wanted},
                                 {"name", config.node}}}}}};
    const auto reviewed = co_await create_review(review, "authorization.k8s.io", "subjectaccessreviews");
    if (!reviewed) co_return false;
    const bool allowed = authorizationv1::subject_access_review_status(reviewed->status()).allowed();
    remember(key, {.good = allowed, .who = {}});
    if (allowed) co_return true;
  }
  co_return false;
}

task<> port_state::serve(exchange_ptr x) {
  const auto& r = x->request;
  const auto identity = co_await authenticate(r);
  if (!identity.good) co_return refuse(*x, 401, "Unauthorized");
  const auto needed = authorization::kubelet_request_of(r.method, r.path);
  const bool allowed = co_await authorize(identity.who, needed.verb, needed.subresources);
  if (!allowed) co_return refuse(*x, 403, authorization::kubelet_refusal(identity.who.name, needed));
  if (r.method != "GET" && r.method != "HEAD") co_return refuse(*x, 405, "405: Method Not Allowed");
  if (!kubelet) co_return refuse(*x, 503, "the kubelet is starting\n");
  const kubelet::kubelet_client client(self->core(), kubelet, config.call_timeout);
  const auto target = r.path + (r.query.empty() ? "" : "?" + r.query);
  auto page = co_await client.read_page(target).or_error();
  if (!page) co_return refuse(*x, 503, "the kubelet did not respond\n");
  respond(*x, static_cast<int>(std::get<0>(*page)), std::get<1>(*page), std::move(std::get<2>(*page)));
}

namespace {

api::json::object describe(const port_state& s) {
  return {{"node", s.config.node},
          {"apiServer", bool(s.api)},
          {"kubelet", bool(s.kubelet)},
          {"remembered", s.verdicts.size()}};
}

} // namespace

port_actor::behavior_type port(port_state::self_pointer self, environment_ptr env,
                               const directory::directory_actor& directory, port_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api);
  needs.bind(roles::kubelet_of(s.config.node), s.kubelet);
  needs.watch(roles::loaded_keys, [&s](const caf::actor&) { s.verdicts.clear(); });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](http_atom, const exchange_ptr& x) { start_task(self->state.serve(x)); },
  };
}

} // namespace troupe::actors::kubelet_port
