#pragma once
#include "net/curl/session.hpp"
#include "net/http/target.hpp"
#include "net/tls/context.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/runtime/interface/registry_response.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::registry {

/// A password without a user is an identity token, which OAuth 2 calls a refresh token.
struct login {
  std::string user, password; ///< Both are empty for an anonymous client.
};

/// A server that may have the images of a registry.
struct host {
  policies::oci::registry_host settings;
  http::url at;        ///< its target is the root of the API: "/v2"
  tls::context secure; ///< also for a plain HTTP host, which may redirect to HTTPS
  bool mirror = false;
  std::optional<login> own_login{}; ///< Replaces the registry's credentials for this server
};

/// Reads `hosts.toml`, or else docker's files of certificates, from the first of `folders` that tells of the registry;
/// without any, the registry itself. The error names the file.
[[nodiscard]] error_or<std::vector<host>> hosts_of(const std::string& registry,
                                                   const std::vector<std::string>& folders);

/// Why something did not come, in containerd's words.
struct failure {
  enum class kind {
    unreachable, ///< no server answered
    not_found,
    denied, ///< it wants to know who asks, or did not like the answer
    busy,   ///< it may go better soon
    other
  };
  kind what = kind::other;
  std::string text;
  int status = 0;                                     ///< of an unexpected response
  curl::error::kind cause = curl::error::kind::other; ///< of `unreachable`
};
template <class T> using answer = tl::expected<T, failure>;

struct document {
  std::string text, digest, media_type;
};

/// The images of one name, by the distribution API of OCI: from mirrors in their order, then from the registry. Several
/// threads may ask at once. Everything blocks.
class repository {
  struct server;

public:
  repository(policies::oci::reference image, std::vector<host> hosts, login who, curl::session_limits limits = {});
  ~repository();

  /// What the tag stands for now; empty if the registry does not say it without the document.
  [[nodiscard]] answer<std::string> resolve(const std::string& tag);
  /// By tag or digest; the latter is checked.
  [[nodiscard]] answer<document> manifest(const std::string& name);
  /// A small blob, checked.
  [[nodiscard]] answer<std::string> blob(const std::string& digest);

  /// An answer whose body is still to be read.
  struct reply {
    server* from;
    std::unique_ptr<curl::session> link;
    curl::response_head head;
    std::string url; ///< for errors: without secrets in its query
  };
  /// A blob from this byte on, or from its start if the head's status is 200. The caller retries.
  [[nodiscard]] answer<reply> open_blob(const std::string& digest, std::uint64_t from);
  /// Keeps a connection for the next request, if it may have one.
  void give_back(reply done);
  /// Whether a server has been told who asks.
  [[nodiscard]] bool introduced() const noexcept { return introduced_; }
  [[nodiscard]] const curl::session_limits& limits() const noexcept { return limits_; }

private:
  enum class need { pull, resolve };
  struct query {
    need what;
    std::string method, path;
    http::headers fields;
    bool retry = true;
  };
  answer<document> fetch_document(const query& q);
  answer<reply> ask_any(const query& q);
  answer<reply> ask_with_retries(server& at, const query& q, bool last_host);
  answer<reply> ask(server& at, const query& q);
  answer<reply> send_guessing_scheme(server& at, curl::request& what);
  answer<reply> send(server& at, const curl::request& what);
  answer<void> follow(reply redirect, http::url& to, int& redirects);
  answer<void> authorize(server& at, const http::url& to, reply challenge, const std::string& used, bool last_try);
  answer<std::string> request_token(server& at, const curl::request& first);
  answer<std::string> fetch_token(server& at, const policies::oci::challenge& bearer, const login& who);
  answer<std::string> read_whole(reply from);
  std::string discard(reply unwanted);
  failure unexpected_status(std::string_view method, reply from);

  policies::oci::reference image_;
  login who_;
  curl::session_limits limits_;
  std::atomic<bool> introduced_ = false;
  std::vector<std::unique_ptr<server>> servers_;
  std::mutex mutex_; ///< guards the credentials and idle sessions of all servers
};

} // namespace troupe::net::registry
