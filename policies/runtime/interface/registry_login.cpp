#include "policies/runtime/interface/registry_login.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fnmatch.h>

namespace troupe::policies::oci {

namespace {

constexpr std::string_view docker_hub = "index.docker.io";

struct place_parts {
  std::string_view host, port, path;
};

place_parts split_place(std::string_view text) {
  auto slash = std::min(text.find('/'), text.size());
  place_parts out{text.substr(0, slash), {}, text.substr(slash)};
  if (auto colon = out.host.rfind(':'); colon != std::string_view::npos && !out.host.ends_with(']')) {
    out.port = out.host.substr(colon + 1);
    out.host = out.host.substr(0, colon);
  }
  return out;
}

/// A key of `auths` without scheme and version of the API.
std::string place_of(std::string_view key) {
  for (std::string_view scheme : {"https://", "http://"})
    if (key.starts_with(scheme)) key.remove_prefix(scheme.size());
  auto slash = std::min(key.find('/'), key.size());
  auto host = key.substr(0, slash), path = key.substr(slash);
  if (path.starts_with("/v1/") || path.starts_with("/v2/")) path.remove_prefix(3);
  return std::string(host) + (path == "/" ? "" : std::string(path));
}

/// Docker and the kubelet use Go's JSON decoder, which ignores the case of field names.
std::string_view login_field(const api::json::value& entry, std::string_view name) {
  if (!entry.is_object()) return {};
  for (const auto& field : entry.get_object())
    if (const std::string_view key = field.key(); text::iequals(key, name)) return api::string_at(entry, {key});
  return {};
}

bool labels_match(std::string_view pattern, std::string_view host) {
  return std::ranges::equal(text::split(pattern, '.'), text::split(host, '.'), [](auto wanted, auto label) {
    return ::fnmatch(std::string(wanted).c_str(), std::string(label).c_str(), 0) == 0;
  });
}

std::string_view default_port_suffix(std::string_view url) { return url.starts_with("http://") ? ":80" : ":443"; }

} // namespace

std::vector<registry_login> parse_logins(std::string_view json, login_file form) {
  std::vector<registry_login> out;
  auto document = api::parse_or_null(json);
  auto* entries = form == login_file::dockercfg ? document.if_object() : api::object_at(document, {"auths"});
  if (!entries) return out;
  for (auto& entry : *entries) {
    registry_login login{place_of(entry.key()), std::string(login_field(entry.value(), "username")),
                         std::string(login_field(entry.value(), "password"))};
    if (auto encoded = login_field(entry.value(), "auth"); !encoded.empty()) {
      auto both = text::decode_base64(encoded).value_or("");
      auto colon = both.find(':');
      if (colon == std::string::npos) continue;
      login.user = both.substr(0, colon);
      login.password = both.substr(colon + 1);
      // Docker fills its files up with zero bytes.
      login.password.erase(std::min(login.password.find('\0'), login.password.size()));
    }
    // With an identity token, `docker login` stores a user name without a password, which is not a usable login.
    const std::string token(login_field(entry.value(), "identitytoken"));
    if (!login.password.empty() || (!login.user.empty() && token.empty())) out.push_back(login);
    if (!token.empty()) out.push_back({login.place, "", token});
  }
  return out;
}

error_or<> check_login_file(std::string_view json, login_file form) {
  if (text::trim(json).empty()) return {};
  const auto document = api::parse_or_null(json);
  if (!document.is_object()) return failure("it is not a valid JSON object");
  const auto* entries = form == login_file::dockercfg ? &document : document.get_object().if_contains("auths");
  if (!entries || entries->is_null()) return {};
  if (!entries->is_object()) return failure("\"auths\" is not an object");
  for (const auto& entry : entries->get_object()) {
    const auto encoded = login_field(entry.value(), "auth");
    if (!entry.value().is_object() ||
        (!encoded.empty() && text::decode_base64(encoded).value_or("").find(':') == std::string::npos))
      return failure(place_of(entry.key()).append(" needs an \"auth\" field with USER:PASSWORD in base64"));
  }
  return {};
}

std::string name_on_mirror(std::string_view url, std::string_view repository) {
  auto name = place_of(std::string(url).append("/").append(repository));
  const auto port = default_port_suffix(url);
  if (split_place(name).port == port.substr(1)) name.erase(name.find('/') - port.size(), port.size());
  return name;
}

const registry_login* mirror_login(const std::vector<registry_login>& all, std::string_view url,
                                   std::string_view repository) {
  const auto name = name_on_mirror(url, repository);
  // The default port is optional in the login too.
  const auto port = default_port_suffix(url);
  const auto with_port = split_place(name).port.empty() ? std::string(name).insert(name.find('/'), port) : name;
  const registry_login* best = nullptr;
  for (const auto& each : all)
    if ((covers(each.place, name) || covers(each.place, with_port)) && (!best || each.place > best->place))
      best = &each;
  return best;
}

bool covers(std::string_view place, std::string_view image) {
  auto pattern = split_place(place), name = split_place(image);
  return pattern.port == name.port && name.path.starts_with(pattern.path) && labels_match(pattern.host, name.host);
}

std::vector<registry_login> logins_for(std::vector<registry_login> all, std::string_view image) {
  auto ref = parse_reference(image);
  if (!ref) return {};
  auto keep = [&](auto&& fits) {
    std::vector<registry_login> out;
    std::copy_if(all.begin(), all.end(), std::back_inserter(out), fits);
    std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return a.place > b.place; });
    return out;
  };
  auto out = keep([&](auto& login) { return covers(login.place, ref->name()); });
  if (out.empty() && ref->domain == "docker.io") out = keep([](auto& login) { return login.place == docker_hub; });
  return out;
}

} // namespace troupe::policies::oci
