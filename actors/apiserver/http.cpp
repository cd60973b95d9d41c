#include "actors/apiserver/http.hpp"
#include "actors/apiserver/health_pages.hpp"
#include "actors/apiserver/operation.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/routing/health.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/gzip.hpp"

namespace troupe::actors::apiserver {

namespace {

/// Commands of exec repeat the parameter; other options count once, the first one.
constexpr char repeated_separator = '\0';

void read_query(std::string_view raw, call& c) {
  for (auto& [name, value] : net::http::parse_query(raw)) {
    auto [at, fresh] = c.query.emplace(name, value);
    if (!fresh && name == "command") at->second.append(1, repeated_separator).append(value);
  }
}

verb verb_of(const http_call& c, std::string_view method) {
  if (policies::pipeline::is_stream(c.path)) return verb::connect;
  auto text = policies::routing::verb_of(method, c.path, c.watch);
  if (text == "get") return verb::get;
  if (text == "list") return verb::list;
  if (text == "watch") return verb::watch;
  if (text == "create") return verb::create;
  if (text == "update") return verb::update;
  if (text == "patch") return verb::patch;
  return text == "delete" ? verb::remove : verb::remove_collection;
}

bool truthy(const call& c, const char* name) { return policies::pipeline::flag(c.query, name); }

void respond_text(const http_call& c, const http_exchange& x, int code, std::string text) {
  auto fields = answer_headers("text/plain; charset=utf-8");
  name_flow(fields, c.flow);
  fields.set("X-Content-Type-Options", "nosniff");
  x.responder.respond(code, std::move(fields), std::move(text));
}

/// A timeout of a minute or more needs no timer, because every step of a request has a shorter one of its own.
api::result<void> read_timeout(http_call& c) {
  const auto value = query(c.what, "timeout");
  if (value.empty() || (c.path.is_resource && (c.watch || policies::pipeline::is_stream(c.path)))) return {};
  const auto timeout = text::parse_duration(value);
  if (!timeout)
    return api::failure(api::bad_request(
        fmt::format("invalid timeout specified in the request URL - time: invalid duration \"{}\"", value)));
  if (timeout->count() > 0 && *timeout < std::chrono::minutes(1)) c.timeout = *timeout;
  return {};
}

/// Scripts in a browser, such as the dashboard, do not need the larger response.
bool wants_indented(const call& c, const net::http::headers& fields) {
  const auto pretty = query(c, "pretty");
  return policies::routing::wants_indented(pretty, fields.find("user-agent")) &&
         (!pretty.empty() || fields.find("sec-fetch-dest") != "empty");
}

std::string json_text(const http_call& c, std::string_view compact) {
  return c.how.pretty ? policies::routing::indent_json(compact) : std::string(compact);
}

void answer_document(const http_call& c, const http_exchange& x, const policies::schema::static_document_ptr& found) {
  const auto& document = *found;
  if (!document.etag.empty() && x.request.fields.find("if-none-match") == document.etag) {
    auto fields = answer_headers(document.content_type);
    fields.set("ETag", document.etag);
    x.responder.respond(304, std::move(fields), std::string{});
    return;
  }
  auto fields = answer_headers(document.content_type);
  fields.set("Vary", "Accept");
  if (!document.etag.empty()) fields.set("ETag", document.etag);
  if (document.gzipped) {
    fields.add("Vary", "Accept-Encoding");
    if (!x.request.fields.has_token("accept-encoding", "gzip")) {
      x.responder.respond(200, std::move(fields), text::gunzip(document.body, SIZE_MAX).value());
      return;
    }
    fields.set("Content-Encoding", "gzip");
  }
  // As in Kubernetes, discovery documents are indented, but the much larger OpenAPI documents are not.
  if (c.how.pretty && c.raw_path.starts_with("/api"))
    x.responder.respond(200, std::move(fields), json_text(c, document.body));
  else
    x.responder.respond(200, std::move(fields), std::shared_ptr<const std::string>(found, &document.body));
}

std::string trimmed(std::string_view path) {
  while (path.size() > 1 && path.back() == '/')
    path.remove_suffix(1);
  return std::string(path);
}

} // namespace

api::result<http_call> read_request(http_exchange& x, user who) {
  http_call out;
  auto path = net::http::percent_decode(x.request.path);
  if (!path) return api::failure(api::bad_request("invalid URL escape in path"));
  out.raw_path = trimmed(*path);
  auto parsed = policies::routing::parse_path(*path);
  if (!parsed) return api::failure(parsed.error());
  out.path = std::move(*parsed);
  auto& c = out.what;
  c.who = std::move(who);
  read_query(x.request.query, c);
  // With a name it is a get, whatever the query says.
  out.watch = out.path.watch_prefix || (out.path.name.empty() && truthy(c, "watch"));
  out.how.pretty = wants_indented(c, x.request.fields);
  if (auto ok = read_timeout(out); !ok) return api::failure(ok.error());
  if (!out.path.is_resource) return out;
  // Authorization has no verb for what browsers ask a server behind a proxy.
  const bool options = x.request.method == "OPTIONS" && policies::pipeline::is_proxy(out.path);
  if ((policies::routing::verb_of(x.request.method, out.path, out.watch).empty() && !options) ||
      (out.path.watch_prefix && x.request.method != "GET" && x.request.method != "HEAD"))
    return api::failure(method_refused());
  c.group = out.path.group;
  c.version = out.path.version;
  c.resource = out.path.resource;
  c.subresource = out.path.subresource;
  c.ns = out.path.ns;
  c.name = out.path.name;
  c.what = verb_of(out, x.request.method);
  bool names_object = !c.name.empty();
  if ((c.what == verb::create && names_object && c.subresource.empty()) ||
      ((c.what == verb::update || c.what == verb::patch) && !names_object))
    return api::failure(method_refused());
  c.content_type = x.request.fields.find("content-type");
  c.body = std::move(x.request.body);
  // An apply must name its manager; other writers are known by their program.
  if (auto& manager = c.query["fieldManager"]; manager.empty()) {
    if (policies::pipeline::is_server_side_apply(c.content_type))
      c.query.erase("fieldManager");
    else
      manager = policies::managed_fields::manager_of_agent(x.request.fields.find("user-agent"));
  }
  auto accept = x.request.fields.find("accept");
  const bool review = c.group == "authentication.k8s.io" || c.group == "authorization.k8s.io";
  auto form = policies::routing::negotiate(accept, !review);
  if (!form && c.what != verb::connect) return api::failure(form.error());
  if (form) out.how.form = *form;
  if (c.what == verb::list || c.what == verb::remove_collection) out.how.shard_selector = query(c, "shardSelector");
  if (out.how.form.what == policies::routing::representation::shape::table) {
    const auto include = policies::printing::parse_include_object(query(c, "includeObject"));
    if (!include) return api::failure(include.error());
    out.how.include_object = *include;
  }
  return out;
}

bool answer_static(const http_call& c, const http_exchange& x, const server_context& context,
                   const policies::routing::server_health& health) {
  auto accept = x.request.fields.find("accept");
  auto types = context.env->types();
  if (auto document = context.description->answer(types, c.raw_path, accept))
    return answer_document(c, x, document), true;
  if (!policies::routing::health_endpoint_of(c.raw_path).empty()) {
    auto page = health_page(c.raw_path, x.request.query, health);
    return respond_text(c, x, page.code, std::move(page.text)), true;
  }
  if (c.raw_path == "/metrics/slis")
    return x.responder.respond(200, answer_headers(policies::metrics::exposition_type), health_metrics(health)), true;
  if (c.raw_path == "/version") {
    auto fields = answer_headers("application/json");
    name_flow(fields, c.flow);
    return x.responder.respond(200, std::move(fields), json_text(c, context.version_document)), true;
  }
  if (c.raw_path == "/metrics" && context.metrics)
    return x.responder.respond(200, answer_headers("text/plain; version=0.0.4; charset=utf-8"), context.metrics()),
           true;
  if (context.tokens && c.raw_path == "/openid/v1/jwks")
    return x.responder.respond(200, answer_headers("application/jwk-set+json"), context.tokens->key_set()), true;
  if (context.tokens && c.raw_path == "/.well-known/openid-configuration")
    return x.responder.respond(200, answer_headers("application/json"), context.tokens->discovery_document()), true;
  if (c.raw_path == "/") {
    api::json::array paths{"/.well-known/openid-configuration", "/api", "/api/v1", "/apis"};
    for (auto& gv : types->group_versions())
      if (!gv.group.empty()) paths.emplace_back(fmt::format("/apis/{}/{}", gv.group, gv.version));
    for (auto* path : {"/healthz", "/livez", "/metrics", "/metrics/slis", "/openapi/v2", "/openapi/v3",
                       "/openid/v1/jwks", "/readyz", "/version"})
      paths.emplace_back(path);
    return x.responder.respond(200, answer_headers("application/json"),
                               json_text(c, api::json::serialize(api::json::object{{"paths", std::move(paths)}}))),
           true;
  }
  return false;
}

void respond_error(const http_exchange& x, const api::status& error, const flow_control::flow& flow) {
  call c;
  read_query(x.request.query, c);
  const auto form = policies::routing::negotiate(x.request.fields.find("accept"));
  const bool protobuf =
      form && form->bytes == policies::routing::representation::encoding::protobuf && error.code != 406;
  auto fields = answer_headers(protobuf ? form->content_type() : "application/json");
  name_flow(fields, flow);
  set_retry_after(fields, error.code, error.details.retry_after_seconds);
  auto body = protobuf ? *render(failed(error), nullptr, false, {*form}, {}) : api::json::serialize(error.document());
  if (!protobuf) body = wants_indented(c, x.request.fields) ? policies::routing::indent_json(body) : body + '\n';
  x.responder.respond(error.code, std::move(fields), std::move(body));
}

} // namespace troupe::actors::apiserver
