#include "net/registry/repository.hpp"
#include "net/curl/url.hpp"
#include "net/http/message.hpp"
#include "net/registry/digest.hpp"
#include "net/tls/context.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/interface/registry_response.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/json_size.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

namespace troupe::net::registry {

namespace {

namespace oci = policies::oci;
namespace fs = std::filesystem;

std::optional<std::string> content_of(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return std::nullopt;
  return std::string(std::istreambuf_iterator<char>(in), {});
}

std::vector<std::string> files_in(const fs::path& directory) {
  std::vector<std::string> out;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error))
    out.push_back(it->path().filename().string());
  std::sort(out.begin(), out.end());
  return out;
}

error_or<std::vector<oci::registry_host>> settings_of(const std::string& registry,
                                                      const std::vector<std::string>& folders) {
  for (auto& folder : folders)
    for (auto& name : oci::host_directories(registry)) {
      auto directory = fs::path(folder) / name;
      std::error_code error;
      if (!fs::is_directory(directory, error)) continue;
      auto file = (directory / "hosts.toml").string();
      auto text = content_of(file);
      if (!text) return std::vector{oci::host_with_files(registry, directory.string(), files_in(directory))};
      auto found = oci::parse_hosts(*text, directory.string(), registry);
      if (!found) return tl::unexpected(fmt::format("{}: {}", file, found.error()));
      return found;
    }
  return std::vector{oci::own_host(registry)};
}

/// The certificates of a host come on top of those that the system trusts.
error_or<std::string> authorities(const std::vector<std::string>& files) {
  std::string out;
  if (files.empty()) return out;
  out = content_of(tls::system_authorities_file()).value_or("");
  for (auto& file : files) {
    auto text = content_of(file);
    if (!text) return tl::unexpected(fmt::format("unable to read CA cert \"{}\"", file));
    out += "\n" + *text;
  }
  return out;
}

error_or<tls::context> security_of(const oci::registry_host& from) {
  tls::client_options options;
  options.verify = !from.skip_verify && !from.guess_scheme;
  auto trusted = authorities(from.ca_files);
  if (!trusted) return tl::unexpected(trusted.error());
  options.ca_pem = std::move(*trusted);
  if (!from.client_files.empty()) {
    auto& [certificate, key] = from.client_files.front();
    auto text = content_of(certificate), secret = key.empty() ? text : content_of(key);
    if (!text || !secret)
      return tl::unexpected(fmt::format("unable to read CERT file \"{}\"", text ? key : certificate));
    options.certificate_pem = std::move(*text);
    options.key_pem = std::move(*secret);
  }
  return tls::context::client(options);
}

} // namespace

error_or<std::vector<host>> hosts_of(const std::string& registry, const std::vector<std::string>& folders) {
  auto all = settings_of(registry, folders);
  if (!all) return tl::unexpected(all.error());
  std::vector<host> out;
  for (auto& settings : *all) {
    auto at = http::parse_url(settings.url);
    if (!at) return tl::unexpected(fmt::format("unable to parse server {}", settings.url));
    auto secure = security_of(settings);
    if (!secure) return tl::unexpected(secure.error());
    const bool mirror = oci::is_mirror(settings, registry);
    out.push_back({std::move(settings), std::move(*at), std::move(*secure), mirror});
  }
  return out;
}

namespace {

namespace json = boost::json;
using kind = failure::kind;

constexpr std::size_t document_limit = 8 << 20, error_body_limit = 64 << 10;
constexpr std::chrono::seconds document_timeout{300}, error_body_timeout{2};
constexpr std::string_view blob_types = "application/octet-stream, */*";
constexpr std::string_view manifest_types =
    "application/vnd.docker.distribution.manifest.v2+json, application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json, */*";

tl::unexpected<failure> refuse(kind what, std::string text) { return tl::unexpected(failure{what, std::move(text)}); }

std::string basic_authorization(const login& who) {
  return "Basic " + text::encode_base64(who.user + ":" + who.password);
}

/// Whether credentials that are meant for `owner` may be sent to `to`: the same origin, or its upgrade to HTTPS.
bool shares_credentials(const http::url& owner, const http::url& to) {
  if (!http::iequals(owner.host, to.host) || (owner.tls && !to.tls)) return false;
  return owner.port == to.port || (to.tls && !owner.tls && owner.port == 80 && to.port == 443);
}

std::string token_scope(const oci::challenge& bearer, const std::string& repository) {
  const auto scope = bearer.detail("scope");
  return scope.empty() ? fmt::format("repository:{}:pull", repository) : scope;
}

curl::request refresh_request(const http::url& realm, const oci::challenge& bearer, const std::string& repository,
                              const std::string& identity_token) {
  curl::request out{.method = "POST", .url = realm};
  out.fields.add("Content-Type", "application/x-www-form-urlencoded");
  out.body = std::make_shared<const std::string>(
      fmt::format("client_id=troupe&grant_type=refresh_token&refresh_token={}&scope={}&service={}",
                  http::percent_encode(identity_token), http::percent_encode(token_scope(bearer, repository)),
                  http::percent_encode(bearer.detail("service"))));
  return out;
}

http::url token_url(http::url to, const oci::challenge& bearer, const std::string& repository) {
  const auto add = [&](std::string_view name, const std::string& value) {
    if (value.empty()) return;
    to.target +=
        fmt::format("{}{}={}", to.target.find('?') == std::string::npos ? "?" : "&", name, http::percent_encode(value));
  };
  add("service", bearer.detail("service"));
  const auto scope = token_scope(bearer, repository);
  // Several scopes in one challenge are several parameters.
  for (std::size_t begin = 0; begin < scope.size();) {
    const auto end = std::min(scope.find(' ', begin), scope.size());
    add("scope", scope.substr(begin, end - begin));
    begin = end + 1;
  }
  return to;
}

/// When all hosts fail, the first failure of the highest rank is reported, as by containerd. The registry's own denial
/// ranks highest, because it tells the caller to try its next credentials.
int rank_of(const failure& f, bool last_host) {
  if (f.what == kind::denied && last_host) return 4;
  return f.status != 0 ? 3 : f.what == kind::not_found ? 2 : 1;
}

} // namespace

struct repository::server {
  host is;
  std::map<std::string, std::string> authorizations; ///< header values by origin; a redirect target has its own
  std::vector<std::unique_ptr<curl::session>> idle;
  std::atomic<bool> dead = false, secure = false;
  std::atomic<bool> settled = false; ///< whether it speaks TLS is known

  explicit server(host h) : is(std::move(h)), secure(is.at.tls) {}
  [[nodiscard]] http::url url(const std::string& target) const { return {secure, is.at.host, is.at.port, target}; }
  [[nodiscard]] bool owns(const http::url& to) const { return shares_credentials(url("/"), to); }
};

repository::repository(oci::reference image, std::vector<host> hosts, login who, curl::session_limits limits)
    : image_(std::move(image)), who_(std::move(who)), limits_(std::move(limits)) {
  for (auto& h : hosts)
    servers_.push_back(std::make_unique<server>(std::move(h)));
}

repository::~repository() = default;

void repository::give_back(reply done) {
  std::lock_guard guard(mutex_);
  done.from->idle.push_back(std::move(done.link));
}

answer<repository::reply> repository::send(server& at, const curl::request& what) {
  reply out{&at, nullptr, {}, oci::redacted_url(curl::text_of(what.url))};
  if (std::lock_guard guard(mutex_); !at.idle.empty()) {
    out.link = std::move(at.idle.back());
    at.idle.pop_back();
  }
  if (!out.link) out.link = std::make_unique<curl::session>(at.is.secure, limits_);
  auto limited = what;
  limited.connect_timeout = at.is.settings.dial_timeout;
  auto head = out.link->send(std::move(limited));
  if (!head) {
    const auto method = what.method.substr(0, 1) + text::lower(what.method.substr(1));
    auto text = fmt::format("failed to do request: {} \"{}\": {}", method, out.url, head.error().message);
    return tl::unexpected(failure{kind::unreachable, std::move(text), 0, head.error().what});
  }
  out.head = std::move(*head);
  return out;
}

/// Whether a registry on this machine uses TLS shows when it is asked without.
answer<repository::reply> repository::send_guessing_scheme(server& at, curl::request& what) {
  auto plain = send(at, what);
  if (plain && plain->head.status != 400) at.settled = true;
  if (at.settled || (!plain && plain.error().cause == curl::error::kind::connect)) return plain;
  auto secured = what;
  secured.url.tls = true;
  auto again = send(at, secured);
  if (!again) return plain;
  at.secure = true;
  at.settled = true;
  what = std::move(secured);
  return again;
}

answer<std::string> repository::read_whole(reply from) {
  auto body = from.link->read_all(document_limit, document_timeout);
  if (!body)
    return tl::unexpected(failure{
        kind::unreachable, fmt::format("failed to read {}: {}", from.url, body.error().message), 0, body.error().what});
  give_back(std::move(from));
  return std::move(*body);
}

/// Reads a response to its end, so that its connection can be reused, and returns the registry's message, if any.
std::string repository::discard(reply unwanted) {
  const auto body = unwanted.link->read_all(error_body_limit, error_body_timeout);
  give_back(std::move(unwanted));
  return body ? oci::server_message(*body) : std::string();
}

failure repository::unexpected_status(std::string_view method, reply from) {
  const auto status = from.head.status;
  auto text = fmt::format("unexpected status from {} request to {}: {} {}", method, from.url, status,
                          http::reason_phrase(status));
  text += discard(std::move(from));
  return {status == 408 || status == 429 || status >= 500 ? kind::busy : kind::other, std::move(text), status};
}

answer<void> repository::follow(reply redirect, http::url& to, int& redirects) {
  auto next = curl::redirect_target(to, redirect.head.fields.find("location"));
  if (!next) return refuse(kind::other, fmt::format("{} redirects to an invalid URL", redirect.url));
  if (++redirects > curl::redirects_max)
    return refuse(kind::other, fmt::format("stopped after {} redirects", curl::redirects_max));
  discard(std::move(redirect));
  to = std::move(*next);
  return {};
}

/// After a redirect to another origin, the request has no headers and no body, because these contain the credentials.
answer<std::string> repository::request_token(server& at, const curl::request& first) {
  const auto send_to = [&](const http::url& to) {
    auto request = shares_credentials(first.url, to) ? first : curl::request();
    request.url = to;
    return send(at, request);
  };
  auto to = first.url;
  auto got = send_to(to);
  for (int redirects = 0; got && curl::is_redirect(got->head.status);)
    got = follow(std::move(*got), to, redirects).and_then([&] { return send_to(to); });
  if (!got) return tl::unexpected(got.error());
  if (got->head.status == 200) return read_whole(std::move(*got));
  const auto rejection = unexpected_status(first.method, std::move(*got));
  return refuse(rejection.what == kind::busy ? kind::busy : kind::denied, rejection.text);
}

answer<std::string> repository::fetch_token(server& at, const oci::challenge& bearer, const login& who) {
  const auto realm = http::parse_url(bearer.detail("realm"));
  if (!realm)
    return refuse(kind::denied, fmt::format("failed to authorize: invalid realm \"{}\"", bearer.detail("realm")));
  const bool known = !who.user.empty() || !who.password.empty();
  if (known && !at.is.own_login) introduced_ = true;
  const auto frame = fmt::format("failed to authorize: failed to fetch {} token: ", known ? "oauth" : "anonymous");
  curl::request basic{.url = token_url(*realm, bearer, image_.repository)};
  if (known) basic.fields.add("Authorization", basic_authorization(who));
  const bool refreshes = known && who.user.empty();
  auto text = request_token(at, refreshes ? refresh_request(*realm, bearer, image_.repository, who.password) : basic);
  // A server without OAuth 2 may accept the token as a password.
  if (refreshes && !text && text.error().what == kind::denied)
    if (auto second = request_token(at, basic)) text = std::move(second);
  if (!text) return refuse(text.error().what, frame + text.error().text);
  if (troupe::text::count_json_values(*text) > troupe::text::registry_json_values_max) text->clear();
  auto document = api::parse_or_null(*text);
  if (auto* object = document.if_object())
    for (auto* name : {"token", "access_token"})
      if (auto* token = object->if_contains(name); token && token->is_string() && !token->as_string().empty())
        return std::string(token->as_string());
  return refuse(kind::denied, frame + "the response has no token");
}

/// Answers a 401 from `to`. A server that the registry has redirected to gets only an anonymous token.
answer<void> repository::authorize(server& at, const http::url& to, reply challenge, const std::string& used,
                                   bool last_try) {
  const auto fields = std::move(challenge.head.fields);
  const auto message = discard(std::move(challenge));
  const auto origin = curl::origin_of(to);
  // Another thread may have renewed the token meanwhile.
  if (std::lock_guard guard(mutex_); !last_try && at.authorizations[origin] != used) return {};
  const auto who = at.owns(to) ? at.is.own_login.value_or(who_) : login{};
  std::string fresh, reason;
  bool basic = false;
  for (auto [name, value] : fields) {
    if (!http::iequals(name, "www-authenticate")) continue;
    for (auto& c : oci::parse_challenges(value)) {
      if (auto error = c.detail("error"); !error.empty()) reason = fmt::format("server message: {}: ", error);
      basic = basic || c.scheme == "basic";
      if (c.scheme != "bearer" || !fresh.empty() || last_try) continue;
      auto token = fetch_token(at, c, who);
      if (!token) return tl::unexpected(token.error());
      fresh = "Bearer " + *token;
    }
  }
  if (fresh.empty() && basic && !who.user.empty()) {
    if (!at.is.own_login) introduced_ = true;
    fresh = basic_authorization(who);
  }
  if (last_try || fresh.empty() || fresh == used)
    return refuse(kind::denied,
                  fmt::format("pull access denied, repository does not exist or may require "
                              "authorization: {}authorization failed{}{}",
                              reason, fresh.empty() && !last_try ? ": no basic auth credentials" : "", message));
  std::lock_guard guard(mutex_);
  at.authorizations[origin] = std::move(fresh);
  return {};
}

answer<repository::reply> repository::ask(server& at, const query& q) {
  auto target = fmt::format("{}/{}{}", at.is.at.target == "/" ? "" : at.is.at.target, image_.repository, q.path);
  if (at.is.mirror) target += "?ns=" + http::percent_encode(image_.domain);
  curl::request what{.method = q.method, .url = at.url(target)};
  std::map<std::string, int> challenges; // by origin
  for (int redirects = 0;;) {
    what.fields = q.fields;
    if (at.owns(what.url))
      for (auto& [name, value] : at.is.settings.headers)
        what.fields.add(name, value);
    std::string used;
    {
      std::lock_guard guard(mutex_);
      used = at.authorizations[curl::origin_of(what.url)];
    }
    if (!used.empty()) what.fields.set("Authorization", used);
    const bool guess = at.is.settings.guess_scheme && !at.settled && redirects == 0;
    auto got = guess ? send_guessing_scheme(at, what) : send(at, what);
    if (!got || (got->head.status != 401 && !curl::is_redirect(got->head.status))) return got;
    // The first token may have expired, so a second one is tried.
    const auto next = got->head.status == 401
                          ? authorize(at, what.url, std::move(*got), used, ++challenges[curl::origin_of(what.url)] > 2)
                          : follow(std::move(*got), what.url, redirects);
    if (!next) return tl::unexpected(next.error());
  }
}

/// Succeeds only with a 2xx response.
answer<repository::reply> repository::ask_with_retries(server& at, const query& q, bool last_host) {
  for (oci::failed_attempt attempt{.last_host = last_host};; ++attempt.number) {
    auto got = ask(at, q);
    at.dead = !got && got.error().what == kind::unreachable;
    if (got ? got->head.status < 300 : got.error().cause != curl::error::kind::closed) return got;
    const std::string retry_after(got ? got->head.fields.find("retry-after") : "");
    auto why = got ? unexpected_status(q.method, std::move(*got)) : std::move(got.error());
    if (why.status == 404) return refuse(kind::not_found, fmt::format("{}: not found", image_.text()));
    attempt.previous_status = std::exchange(attempt.status, why.status);
    attempt.retry_after = retry_after;
    const auto delay = q.retry ? oci::retry_delay(attempt) : std::nullopt;
    if (!delay || !limits_.sleep(*delay)) return tl::unexpected(std::move(why));
  }
}

answer<repository::reply> repository::ask_any(const query& q) {
  std::vector<server*> capable, alive;
  for (auto& at : servers_) {
    if (!(q.what == need::resolve ? at->is.settings.can_resolve : at->is.settings.can_pull)) continue;
    capable.push_back(at.get());
    if (!at->dead) alive.push_back(at.get());
  }
  // A host that was unreachable is skipped while there is another, so that each layer does not wait for it again.
  if (alive.empty()) alive = capable;
  failure reported{kind::other, fmt::format("no host configured for registry {} has the capability for this request",
                                            image_.domain)};
  int reported_rank = 0;
  for (auto* at : alive) {
    auto got = ask_with_retries(*at, q, at == alive.back());
    if (got) return got;
    // A caller that retries by itself must learn whether the last resort is worth another try.
    const auto rank = q.retry ? rank_of(got.error(), at == alive.back()) : reported_rank + 1;
    if (rank <= reported_rank) continue;
    reported = std::move(got.error());
    reported_rank = rank;
  }
  return tl::unexpected(reported);
}

answer<std::string> repository::resolve(const std::string& tag) {
  auto got = ask_any({need::resolve, "HEAD", "/manifests/" + tag, {{"Accept", manifest_types}}});
  // Some registries do not implement HEAD, and only the response to a GET says why access is forbidden.
  if (!got && (got.error().status == 403 || got.error().status == 405)) return std::string();
  if (!got) return tl::unexpected(got.error());
  std::string digest(got->head.fields.find("docker-content-digest"));
  discard(std::move(*got));
  return oci::is_digest(digest) ? digest : std::string();
}

/// Starts again if the connection closes within the body.
answer<document> repository::fetch_document(const query& q) {
  constexpr int attempts_max = 4;
  for (int attempt = 1;; ++attempt) {
    auto got = ask_any(q);
    if (!got) return tl::unexpected(got.error());
    std::string media_type(got->head.fields.find("content-type"));
    auto text = read_whole(std::move(*got));
    if (text) {
      auto digest = digest_of(*text);
      return document{std::move(*text), std::move(digest), std::move(media_type)};
    }
    if (text.error().cause != curl::error::kind::closed || attempt == attempts_max) return tl::unexpected(text.error());
  }
}

answer<document> repository::manifest(const std::string& name) {
  const bool exact = oci::is_digest(name);
  auto out =
      fetch_document({exact ? need::pull : need::resolve, "GET", "/manifests/" + name, {{"Accept", manifest_types}}});
  if (out && exact && out->digest != name)
    return refuse(kind::other, fmt::format("the digest of the manifest is {}, not {}", out->digest, name));
  return out;
}

answer<std::string> repository::blob(const std::string& digest) {
  auto got = fetch_document({need::pull, "GET", "/blobs/" + digest, {{"Accept", blob_types}}});
  if (!got) return tl::unexpected(got.error());
  if (got->digest != digest)
    return refuse(kind::other, fmt::format("the digest of {} does not match its content", digest));
  return std::move(got->text);
}

answer<repository::reply> repository::open_blob(const std::string& digest, std::uint64_t from) {
  http::headers fields{{"Accept", blob_types}};
  if (from > 0) fields.add("Range", fmt::format("bytes={}-", from));
  return ask_any({need::pull, "GET", "/blobs/" + digest, std::move(fields), false});
}

} // namespace troupe::net::registry
