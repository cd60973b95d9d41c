#include "policies/cluster/join/token.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

constexpr std::int64_t format_version = 1, day = 24 * 3600, uses_max = 1'000'000;
/// Older releases would ignore the components of a token, so they must not be able to read it.
constexpr std::int64_t components_version = 2;
constexpr std::size_t id_max = 32, description_max = 256;

json::array role_names(bool control_plane, bool worker) {
  json::array out;
  if (control_plane) out.emplace_back("control-plane");
  if (worker) out.emplace_back("worker");
  return out;
}

bool read_roles(const json::object& o, bool& control_plane, bool& worker) {
  auto* all = api::array_at(o, {"roles"});
  if (!all) return false;
  control_plane = worker = false;
  for (auto& each : *all) {
    if (each == "control-plane") control_plane = true;
    else if (each == "worker") worker = true;
    else return false;
  }
  return control_plane || worker;
}

error_or<json::object> read(std::string_view text, std::string_view what) {
  boost::system::error_code error;
  auto value = json::parse(text, error, {}, {.max_depth = 4});
  if (error || !value.is_object()) return failure(fmt::format("{}: not a JSON object", what));
  return std::move(value.get_object());
}

std::string time_text(std::int64_t seconds) {
  return api::format_time(api::time_point(std::chrono::seconds(seconds)));
}

} // namespace

void token_record::allow(component_set wanted) {
  const bool by_roles = is_role_placement(wanted);
  control_plane = by_roles && wanted.has(component::apiserver);
  worker = by_roles && wanted.has(component::kubelet);
  components = by_roles ? std::nullopt : std::optional(wanted);
}

std::string token_record_key(std::string_view id) { return fmt::format("{}{}", token_records_prefix, id); }

bool is_token_id(std::string_view id) noexcept {
  return !id.empty() && id.size() <= id_max &&
         id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") == std::string_view::npos;
}

std::string encode(const token_record& t) {
  json::object out{{"version", t.components ? components_version : format_version},
                   {"id", t.id},
                   {"salt", t.salt},
                   {"hash", t.hash},
                   {"roles", role_names(t.control_plane, t.worker)},
                   {"created", t.created},
                   {"expires", t.expires},
                   {"usesLeft", t.uses_left},
                   {"description", t.description}};
  if (t.components) out["components"] = component_names(*t.components);
  return json::serialize(out);
}

error_or<token_record> decode_token_record(std::string_view text) {
  auto o = read(text, "token record");
  if (!o) return tl::make_unexpected(o.error());
  auto version = api::int_at(*o, {"version"}, -1);
  if (version != format_version && version != components_version)
    return failure(fmt::format("token record: format {} is not supported by this version", version));
  token_record t;
  t.id = api::string_at(*o, {"id"});
  t.salt = api::string_at(*o, {"salt"});
  t.hash = api::string_at(*o, {"hash"});
  t.created = api::int_at(*o, {"created"}, -1);
  t.expires = api::int_at(*o, {"expires"}, -1);
  t.uses_left = api::int_at(*o, {"usesLeft"}, -2);
  t.description = api::string_at(*o, {"description"});
  if (version == components_version) t.allow(components_at(*o, "components"));
  if (!is_token_id(t.id) || t.salt.empty() || t.hash.empty() || t.created < 0 || t.expires < 0 || t.uses_left < -1 ||
      (version == format_version && !read_roles(*o, t.control_plane, t.worker)) || t.allowed().empty())
    return failure("token record: a field is missing or invalid");
  return t;
}

json::object describe(const token_record& t) {
  json::object out{{"id", t.id}, {"roles", role_names(t.control_plane, t.worker)}, {"created", time_text(t.created)}};
  out["components"] = component_names(t.allowed());
  out["expires"] = t.expires == 0 ? json::value() : json::value(time_text(t.expires));
  out["usesLeft"] = t.uses_left < 0 ? json::value() : json::value(t.uses_left);
  out["description"] = t.description;
  return out;
}

bool expired(const token_record& t, std::int64_t now) noexcept { return t.expires != 0 && now >= t.expires; }

bool forgotten(const token_record& t, std::int64_t now) noexcept { return t.expires != 0 && now - day >= t.expires; }

std::string encode(const token_wish& w) {
  json::object out{{"roles", exact_roles(w.allowed())},
                   {"ttlSeconds", w.ttl_seconds},
                   {"uses", w.uses},
                   {"description", w.description}};
  if (w.components) out["components"] = component_names(*w.components);
  return json::serialize(out);
}

error_or<token_wish> decode_token_wish(std::string_view text) {
  auto bad = [](std::string_view what) { return failure(std::string(what)); };
  if (text.empty()) return bad("the token request is missing: send at least {}");
  auto o = documents::read_object(text);
  if (!o) return failure("the token request", o.error());
  for (auto name : {"ttlSeconds", "uses"})
    if (auto* v = o->if_contains(name); v && !v->is_int64()) return bad(fmt::format("{} must be a whole number", name));
  token_wish w;
  if (o->contains("components")) {
    const auto named = parse_components_at(*o, "components");
    if (!named) return bad(named.error().message());
    if (named->empty()) return bad("components must not be empty");
    w.components = *named;
  } else if (o->contains("roles") && !read_roles(*o, w.control_plane, w.worker)) {
    return bad("roles must be \"control-plane\", \"worker\" or both");
  }
  w.ttl_seconds = api::int_at(*o, {"ttlSeconds"}, w.ttl_seconds);
  if (w.ttl_seconds < 0 || w.ttl_seconds > token_ttl_seconds_max)
    return bad("ttlSeconds must be between 0 (no expiry) and ten years");
  w.uses = api::int_at(*o, {"uses"}, w.uses);
  if (w.uses < 0 || w.uses > uses_max) return bad("uses must be between 0 (no limit) and 1000000");
  w.description = api::string_at(*o, {"description"});
  if (w.description.size() > description_max) return bad("the description must have at most 256 bytes");
  for (unsigned char c : w.description) // It is shown on terminals.
    if (c < 0x20 || c == 0x7f) return bad("the description must be one line of text");
  return w;
}

error_or<roles> parse_roles(std::string_view text) {
  roles out;
  for (const auto word : text::split(text, ',')) {
    if (word == "control-plane") out.control_plane = true;
    else if (word == "worker") out.worker = true;
    else
      return failure(
          fmt::format("\"{}\" is not a list of node roles: use worker, control-plane, or control-plane,worker", text));
  }
  return out;
}

std::string to_text(roles r) {
  if (r.control_plane) return r.worker ? "control-plane,worker" : "control-plane";
  return r.worker ? "worker" : "";
}

} // namespace troupe::policies::joining
