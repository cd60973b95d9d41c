#include "actors/apiserver/auditing.hpp"
#include "actors/apiserver/auth/authorize.hpp"
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/apiserver/object_source.hpp"
#include "actors/apiserver/request_record.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/framework/settings_objects.hpp"

namespace troupe::actors::apiserver {

namespace {

namespace authorization = policies::authorization;
namespace log = policies::audit;

log::identity identity_of(const user& who) { return {who.name, who.uid, who.groups, who.extra}; }

/// What authorization is asked about a request whose path may turn out to be none.
authorization::attributes attributes_of(const net::http::request& r, const user& who, std::string& version) {
  authorization::attributes out;
  out.who = {who.name, who.uid, who.groups};
  auto path = net::http::percent_decode(r.path).value_or(r.path);
  auto parsed = policies::routing::parse_path(path).value_or(policies::routing::request_path{});
  std::map<std::string, std::string> query;
  for (auto& [name, value] : net::http::parse_query(r.query))
    query.emplace(name, value);
  const bool watch = parsed.watch_prefix || (parsed.name.empty() && policies::pipeline::flag(query, "watch"));
  out.verb = policies::routing::verb_of(r.method, parsed, watch);
  if (!parsed.is_resource) {
    out.path = std::move(path);
    return out;
  }
  out.api_group = parsed.group;
  out.resource = parsed.resource;
  out.subresource = parsed.subresource;
  out.ns = parsed.ns;
  out.name = parsed.name;
  version = parsed.version;
  return out;
}

log::event event_of(const log::verdict& how, const authorization::attributes& what, const std::string& version,
                    const user& who) {
  log::event out;
  const bool hides_bodies =
      policies::stored_settings::may_contain_credentials(what.api_group, what.resource, what.ns, what.name);
  out.at = hides_bodies ? log::level::metadata : how.at;
  out.omit_managed_fields = how.omit_managed_fields;
  out.verb = what.verb;
  out.who = identity_of(who);
  if (what.is_resource())
    out.object = log::object_reference{what.resource, what.ns, what.name, what.api_group, version, what.subresource};
  return out;
}

audit::trail_ptr make_trail(const server_context& context, const http_exchange& x, const user& who) {
  auto& r = x.request;
  std::string version;
  auto what = attributes_of(r, who, version);
  auto how = log::judge(context.audit->rules(), what);
  if (how.at == log::level::none) return nullptr;
  // These have keys and tokens in them.
  if (what.path.starts_with(extension_prefix)) how.at = log::level::metadata;
  auto e = event_of(how, what, version, who);
  e.id = r.fields.find("audit-id");
  e.uri = r.query.empty() ? r.path : r.path + "?" + r.query;
  e.source_ips = log::source_ips(r.fields.find("x-forwarded-for"), r.fields.find("x-real-ip"),
                                 r.peer ? std::string_view(r.peer->address) : std::string_view());
  e.user_agent = log::shortened_agent(r.fields.find("user-agent"));
  return std::make_shared<audit::trail>(context.audit, std::move(e), how.omitted);
}

std::string path_of(const call& c) {
  auto out = c.group.empty() ? "/api/" + c.version : "/apis/" + c.group + "/" + c.version;
  if (!c.ns.empty()) out += "/namespaces/" + c.ns;
  for (auto* part : {&c.resource, &c.name, &c.subresource})
    if (!part->empty()) out += "/" + *part;
  return out;
}

} // namespace

void begin_trail(const server_context& context, const http_exchange_ptr& x, const user& sender) {
  if (!context.audit) return;
  x->trail = make_trail(context, *x, sender);
  x->record->audit_listener = x->trail;
}

void note_stranger(const server_context& context, const http_exchange_ptr& x) {
  if (!context.audit) return;
  auto trail = make_trail(context, *x, {});
  if (!trail) return;
  const bool by_certificate = x->request.peer && x->request.peer->certificate.presented;
  trail->about().message =
      by_certificate ? "Authentication failed, attempted: x509" : "Authentication failed, attempted: bearer";
  x->record->audit_listener = std::move(trail);
}

void note_sender(const audit::trail_ptr& trail, const user& who) {
  if (!trail) return;
  auto now = identity_of(who);
  if (now != trail->about().who) trail->about().impersonated = std::move(now);
}

void note_decision(const audit::trail_ptr& trail, const authorization::attributes& wanted,
                   const authorization::authorization_view& rights) {
  if (!trail) return;
  auto verdict = authorization::authorize(wanted, rights, authorization::reasons::all);
  auto& to = trail->about().annotations;
  to["authorization.k8s.io/decision"] = verdict.outcome == authorization::decision::allow ? "allow" : "forbid";
  to["authorization.k8s.io/reason"] = verdict.reason;
}

void note_webhook_consent(const audit::trail_ptr& trail) {
  if (!trail) return;
  trail->about().annotations["authorization.k8s.io/decision"] = "allow";
  trail->about().annotations["authorization.k8s.io/reason"] = "allowed by the authorization webhook";
}

void note_request(const audit::trail_ptr& trail, const call& what, const server_context& context) {
  if (!trail || what.body.empty()) return;
  auto type = type_of(context, what.group, what.version, what.resource);
  // A new object has its name in the body; else only the higher levels want it.
  if (trail->level() < log::level::request && what.what != verb::create) return;
  log::request_body body{what.content_type, what.body, {}};
  auto* sub = type && !what.subresource.empty() ? type->find_subresource(what.subresource) : nullptr;
  if (what.what != verb::patch && type) body.kind = sub ? sub->kind : type->gvk;
  if (what.what == verb::remove || what.what == verb::remove_collection)
    body.kind = {"meta.k8s.io", "v1", "DeleteOptions"};
  trail->about().request = std::make_shared<const log::request_body>(std::move(body));
}

audit::trail_ptr begin_trail(const server_context& context, const call& what,
                             const authorization::authorization_view& rights) {
  if (!context.audit) return nullptr;
  auto wanted = attributes_of(what);
  auto how = log::judge(context.audit->rules(), wanted);
  if (how.at == log::level::none) return nullptr;
  auto e = event_of(how, wanted, what.version, what.who);
  e.uri = path_of(what);
  e.user_agent = "troupe";
  auto trail = std::make_shared<audit::trail>(context.audit, std::move(e), how.omitted);
  note_decision(trail, wanted, rights);
  if (!what.object) {
    note_request(trail, what, context);
  } else {
    log::request_body body{"application/json", *what.object->encoded(), {}};
    trail->about().request = std::make_shared<const log::request_body>(std::move(body));
  }
  return trail;
}

void end_trail(const server_context& context, const audit::trail_ptr& trail, const call& what, const reply& r) {
  if (!trail) return;
  auto type = type_of(context, what.group, what.version, what.resource);
  const bool is_list = r.ok() && what.what == verb::list;
  // The response to a new leader's fence has no object.
  if (is_list && !fits_in(r.items, audit::trail::list_bytes_max))
    trail->omit_response();
  else if (trail->level() == log::level::request_response && (r.object || (is_list && type)))
    trail->about().response = render(r, type.get(), is_list, {}, context.env->now());
  const bool status = r.object && api::string_at(r.object->body(), {"kind"}) == "Status";
  trail->complete(r.code, status ? r.object->encoded() : nullptr);
}

} // namespace troupe::actors::apiserver
