#include "policies/apiserver/audit/event.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::audit {

namespace {

namespace json = api::json;

json::object document(const identity& who) {
  json::object out;
  if (!who.name.empty()) out["username"] = who.name;
  if (!who.uid.empty()) out["uid"] = who.uid;
  if (!who.groups.empty()) out["groups"] = json::array(who.groups.begin(), who.groups.end());
  if (who.extra.empty()) return out;
  json::object extra;
  for (auto& [key, values] : who.extra)
    extra[key] = json::array(values.begin(), values.end());
  out["extra"] = std::move(extra);
  return out;
}

/// The body of a request in JSON; null if it can't be read.
json::value read(const request_body& from) {
  auto format = schema::parse_content_type(from.content_type);
  const bool patch = from.kind.kind.empty();
  if (patch)
    format =
        from.content_type.find("yaml") != std::string::npos ? schema::body_format::yaml : schema::body_format::json;
  if (!format || from.bytes.empty()) return {};
  if (!patch)
    if (auto found = schema::decode(*format, from.bytes, from.kind, schema::field_validation::ignore))
      return std::move(found->body);
  // Options of a delete have a kind of their own, and what does not fit its kind is still shown.
  if (*format == schema::body_format::protobuf) {
    auto any = schema::decode_any(*format, from.bytes, schema::field_validation::ignore);
    return any ? json::value(std::move(any->body)) : json::value();
  }
  auto found = schema::parse_document(*format, from.bytes);
  return found ? std::move(*found) : json::value();
}

json::value parse(const std::shared_ptr<const std::string>& text) {
  if (!text) return {};
  if (!text->starts_with(schema::protobuf_prefix)) return api::parse_stored(*text);
  auto decoded = schema::decode_any(schema::body_format::protobuf, *text, schema::field_validation::ignore,
                                    {.bytes_max = text->size(), .values_max = SIZE_MAX / 2});
  return decoded ? json::value(std::move(decoded->body)) : json::value();
}

void forget_managed_fields(json::value& v) {
  auto* o = v.if_object();
  if (!o) return;
  api::erase_at(*o, {"metadata", "managedFields"});
  auto* items = o->if_contains("items");
  if (items && items->is_array())
    for (auto& item : items->get_array())
      if (auto* each = item.if_object()) api::erase_at(*each, {"metadata", "managedFields"});
}

json::object document(const object_reference& about, const json::value& body) {
  json::object out;
  auto put = [&](std::string_view member, std::string_view value) {
    if (!value.empty()) out[member] = value;
  };
  auto or_body = [&](const std::string& known, std::string_view name) {
    return known.empty() ? api::string_at(body, {"metadata", name}) : std::string_view(known);
  };
  put("resource", about.resource);
  put("namespace", about.ns);
  put("name", or_body(about.name, "name"));
  put("uid", api::string_at(body, {"metadata", "uid"}));
  put("apiGroup", about.group);
  put("apiVersion", about.version);
  put("resourceVersion", api::string_at(body, {"metadata", "resourceVersion"}));
  put("subresource", about.subresource);
  return out;
}

json::object status_of(const event& e) {
  json::object out{{"metadata", json::object{}}};
  auto said = parse(e.status);
  for (auto name : {"status", "message", "reason", "details"})
    if (auto* found = api::find(said, {name})) out[name] = *found;
  if (!e.message.empty()) out["message"] = e.message;
  if (e.code != 0) out["code"] = e.code;
  return out;
}

/// Returns whether it has removed anything.
bool truncate_metadata(json::value& value) {
  constexpr std::size_t string_bytes_max = 1024, items_max = 32;
  bool is_truncated = false;
  if (auto* string = value.if_string(); string && string->size() > string_bytes_max) {
    string->resize(text::first_bytes({string->data(), string->size()}, string_bytes_max).size());
    is_truncated = true;
  } else if (auto* items = value.if_array()) {
    is_truncated = items->size() > items_max;
    items->resize(std::min(items->size(), items_max));
    for (auto& item : *items)
      is_truncated |= truncate_metadata(item);
  } else if (auto* members = value.if_object()) {
    for (auto& member : *members)
      is_truncated |= truncate_metadata(member.value());
  }
  return is_truncated;
}

/// An unauthenticated client must not push other events out of the log with a few large requests. The events of other
/// users stay whole, because padding would hide what they did.
void limit_unauthenticated(const event& e, json::object& out) {
  if (!e.who.name.empty() && e.who.name != "system:anonymous") return;
  bool is_truncated = false;
  for (auto& member : out)
    if (member.key() != "requestObject" && member.key() != "responseObject")
      is_truncated |= truncate_metadata(member.value());
  if (!is_truncated) return;
  auto& annotations = out["annotations"];
  (annotations.is_object() ? annotations.get_object() : annotations.emplace_object())["audit.k8s.io/truncated"] =
      "true";
}

} // namespace

std::string log_line(const event& e) {
  json::object out{{"kind", "Event"}, {"apiVersion", "audit.k8s.io/v1"}, {"level", text(e.at)},
                   {"auditID", e.id}, {"stage", text(e.when)},           {"requestURI", e.uri},
                   {"verb", e.verb},  {"user", document(e.who)}};
  if (e.impersonated) out["impersonatedUser"] = document(*e.impersonated);
  if (!e.source_ips.empty()) out["sourceIPs"] = json::array(e.source_ips.begin(), e.source_ips.end());
  if (!e.user_agent.empty()) out["userAgent"] = e.user_agent;
  auto body = e.request ? read(*e.request) : json::value();
  if (e.object) out["objectRef"] = document(*e.object, body);
  if (e.code != 0) out["responseStatus"] = status_of(e);
  if (e.at >= level::request && !body.is_null()) {
    if (e.omit_managed_fields) forget_managed_fields(body);
    out["requestObject"] = std::move(body);
  }
  if (e.at == level::request_response)
    if (auto answer = parse(e.response); !answer.is_null()) {
      if (e.omit_managed_fields) forget_managed_fields(answer);
      out["responseObject"] = std::move(answer);
    }
  out["requestReceivedTimestamp"] = api::format_micro_time(e.received);
  out["stageTimestamp"] = api::format_micro_time(e.now);
  if (!e.annotations.empty()) {
    json::object annotations;
    for (auto& [key, value] : e.annotations)
      annotations[key] = value;
    out["annotations"] = std::move(annotations);
  }
  limit_unauthenticated(e, out);
  return text::valid_utf8(json::serialize(out)) + "\n";
}

std::vector<std::string> source_ips(std::string_view forwarded_for, std::string_view real_ip, std::string_view peer) {
  std::vector<std::string> out;
  auto read = [](std::string_view text) {
    text = text::trim(text, " ");
    return std::string(text::parse_strict_ip(text) ? text : "");
  };
  while (!forwarded_for.empty())
    if (auto one = read(text::take_until(forwarded_for, ',')); !one.empty()) out.push_back(std::move(one));
  if (auto one = read(real_ip); !one.empty() && std::find(out.begin(), out.end(), one) == out.end())
    out.push_back(std::move(one));
  // Who sent it can't be made up, so it is always there, at the end.
  if (auto one = read(peer); !one.empty() && (out.empty() || out.back() != one)) out.push_back(std::move(one));
  return out;
}

std::string shortened_agent(std::string_view agent) {
  constexpr std::size_t most = 1024;
  if (agent.size() <= most) return std::string(agent);
  return std::string(text::first_bytes(agent, most)) + "...TRUNCATED";
}

} // namespace troupe::policies::audit
