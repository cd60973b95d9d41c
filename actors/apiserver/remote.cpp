#include "actors/apiserver/remote.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/sessions/proxy_fields.hpp"
#include "actors/framework/base/error.hpp"
#include "net/http/target.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/framework/election/term.hpp"
#include "policies/text/formats.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

using policies::schema::remote_group;

constexpr auto metadata_list_or_json =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/// The server believes these of who has the front proxy's certificate.
void name_sender(net::http::headers& fields, const user& who) {
  fields.add("X-Remote-User", who.name);
  if (!who.uid.empty()) fields.add("X-Remote-Uid", who.uid);
  for (auto& group : who.groups)
    fields.add("X-Remote-Group", group);
  for (auto& [key, values] : who.extra)
    for (auto& value : values)
      fields.add("X-Remote-Extra-" + net::http::percent_encode(key), value);
}

api::status remote_unavailable() {
  return api::service_unavailable("the server is currently unable to handle the request");
}

bool is_one_segment(std::string_view part) { return policies::validation::is_path_segment(part).empty(); }

std::string target_of(const call& c) {
  auto out = fmt::format("/apis/{}/{}{}{}", c.group, c.version, c.ns.empty() ? "" : "/namespaces/",
                         net::http::percent_encode(c.ns));
  for (auto& part : {c.resource, c.name, c.subresource})
    if (!part.empty()) out += "/" + (part == "*" ? part : net::http::percent_encode(part));
  char separator = '?';
  for (auto& [name, value] : c.query)
    if (!value.empty() && name != policies::election::term_option)
      out += fmt::format("{}{}={}", std::exchange(separator, '&'), net::http::percent_encode(name),
                         net::http::percent_encode(value));
  return out;
}

reply reply_of(const outbound::answer& got) {
  auto document =
      policies::schema::parse_document(policies::schema::body_format::json, got.body, {.bytes_max = got.body.size()});
  const bool whole = got.status != 0 && document && document->is_object();
  if (!whole || (got.status >= 400 && api::string_at(*document, {"kind"}) != "Status"))
    return failed(api::service_unavailable(got.success() ? "the server's response is not an object"
                                                         : got.success().error().message()));
  auto out = succeeded(api::object::make(document->get_object()), got.status);
  for (auto& item : api::list_at(*document, {"items"})) {
    if (!item.is_object()) return failed(api::service_unavailable("an item of the server's list is not an object"));
    out.items.emplace_back(api::object::make(item.get_object()));
  }
  return out;
}

using policies::routing::destination;

} // namespace

task<reply> remote_client::send_call(const destination& where, const call& c) {
  outbound::call out{where, {.target = target_of(c), .timeout = std::chrono::seconds(10)}};
  out.request.fields.add("Accept", c.what == verb::list && query(c, "includeObject") == "Metadata"
                                       ? metadata_list_or_json
                                       : "application/json");
  if (c.what != verb::get && c.what != verb::list) {
    out.request.method = c.what == verb::patch ? "PATCH" : "DELETE";
    out.request.fields.add("Content-Type", c.what == verb::patch ? c.content_type : "application/json");
    out.request.body = std::make_shared<const std::string>(c.body);
  }
  name_sender(out.request.fields, c.who);
  const auto response = co_await send(std::move(out));
  co_return reply_of(response);
}

/// Deletes the objects of a type without deletecollection one at a time, and stops at the first failure.
task<reply> remote_client::remove_singly(const destination& where, call c) {
  c.what = verb::list;
  auto remaining = co_await send_call(where, c);
  c.what = verb::remove;
  for (; remaining.ok() && !remaining.items.empty(); remaining.items.pop_back()) {
    c.name = remaining.items.back()->name();
    auto result = co_await send_call(where, c);
    if (!result.ok() && result.code != 404) co_return result;
  }
  co_return remaining;
}

const remote_group* remote_group_of(const policies::schema::registry& types, const http_call& c) {
  if (c.path.is_resource) return types.remote(c.path.group, c.path.version);
  std::string_view rest = c.raw_path;
  constexpr std::string_view openapi = "/openapi/v3", groups = "/apis/";
  if (rest.starts_with(openapi)) rest.remove_prefix(openapi.size());
  if (!rest.starts_with(groups)) return nullptr;
  rest.remove_prefix(groups.size());
  const auto slash = rest.find('/');
  return slash == rest.npos ? nullptr : types.remote(rest.substr(0, slash), rest.substr(slash + 1));
}

void remote_client::proxy(const remote_group& to, http_call c, const http_exchange& x) {
  if (!to.resources || !outbound_) {
    // Without Retry-After, at which clients would ask ten times.
    x.responder.respond(503, answer_headers("application/json"),
                        api::json::serialize(remote_unavailable().document()) + '\n');
    return;
  }
  const bool upgrade = x.request.fields.has_token("connection", "upgrade") && x.request.fields.contains("upgrade") &&
                       x.responder.can_upgrade();
  outbound::call out{policies::routing::destination_of(*to.service),
                     {.method = x.request.method,
                      .target = x.request.path + (x.request.query.empty() ? "" : "?" + x.request.query),
                      .fields = request_fields_behind(x.request, x.request.path, upgrade),
                      .timeout = std::chrono::minutes(1)}};
  out.request.fields.remove("host");
  if (!x.record->may_trace)
    for (const auto* name : {"traceparent", "tracestate"})
      out.request.fields.remove(name);
  x.record->enter(request_phase::aggregated_api);
  if (!upgrade) out.request.fields.remove("connection");
  name_sender(out.request.fields, c.what.who);
  if (!c.what.body.empty()) out.request.body = std::make_shared<const std::string>(std::move(c.what.body));
  env_.self()->send(outbound_, http_atom::value, std::move(out), x.responder);
}

task<> remote_client::forward(remote_group to, operation_ptr op) {
  const auto& c = *op->what;
  if (c.what == verb::create || c.what == verb::update || c.what == verb::watch || c.what == verb::connect)
    co_return op->done(failed(method_refused()));
  // Users choose these parts, as in an owner reference. Encoding is not enough, because servers decode before routing.
  if (!is_one_segment(c.ns) || !is_one_segment(c.resource) || !is_one_segment(c.name) || !is_one_segment(c.subresource))
    co_return op->done(failed(api::bad_request("a name may not be '.' or '..', or contain '/' or '%'")));
  if (!to.resources) co_return op->done(failed(remote_unavailable()));
  const auto where = policies::routing::destination_of(*to.service);
  op->enter(request_phase::aggregated_api);
  auto result = co_await send_call(where, c);
  if (c.what == verb::remove_collection && (result.code == 404 || result.code == 405))
    result = co_await remove_singly(where, c);
  op->done(std::move(result));
}

} // namespace troupe::actors::apiserver
