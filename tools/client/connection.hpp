#pragma once
#include "net/http/client.hpp"
#include "policies/framework/tracing/context.hpp"
#include "tools/client/access.hpp"
#include <functional>
#include <set>

namespace troupe::tools::kubectl {

/// The path with one more parameter, unless its value is empty. Parameters are sorted by name, as in client-go.
[[nodiscard]] std::string with_query(const std::string& path, std::string_view name, std::string_view value);

struct api_request {
  std::string method, path;
  std::string body{}, content_type = "application/json";
  std::string accept = "application/json, */*";
  std::string user_agent = "kubectl/troupe"; ///< The server derives the field manager's name from it.
};

/// Requests of one API server, which block. An answer that is no success is thrown; warnings go to standard error.
class connection {
public:
  /// Calls `locate` again when the server rejects credentials that it accepted before. `timeout` applies to each
  /// response; 0 disables it.
  connection(std::function<endpoint()> locate, std::chrono::milliseconds timeout);
  ~connection();
  connection(const connection&) = delete;

  [[nodiscard]] const endpoint& to() const { return to_; }
  [[nodiscard]] const std::shared_ptr<net::http::client>& transport() const { return client_; }
  /// Adds the server's path prefix and the user's credentials.
  [[nodiscard]] net::http::client_request prepared(const api_request& what) const;
  [[nodiscard]] std::size_t warning_count() const { return warnings_.size(); }
  /// The level of -v. Level 6 logs each response, 7 also the request headers, and 8 also the bodies.
  std::int64_t verbosity = 0;
  /// Takes the warnings instead of standard error.
  std::function<void(const std::string&)> on_warning;

  std::string call(const api_request& what);
  json::value ask(const api_request& what) { return parse_json(call(what)); }
  json::value get(const std::string& path) { return ask({"GET", path}); }
  /// Null for what is not found.
  json::value find(const std::string& path);
  json::value send(const std::string& method, const std::string& path, const json::value& body) {
    return ask({method, path, go_json(body)});
  }

  /// Reads several answers side by side, on the caller's thread. `take` gets the index of the request and a piece,
  /// which is empty at the end of that answer, and says whether to go on. False if the time was up before.
  bool stream(const std::vector<api_request>& what, deadline until,
              const std::function<bool(std::size_t, std::string_view)>& take);
  [[nodiscard]] net::http::upgrade_result upgrade(const std::string& method, const std::string& path,
                                                  const net::http::headers& fields);
  /// Ends the I/O thread: no callback of an upgraded connection runs afterwards.
  void close();

private:
  void open();
  /// Behind a proxy, the server redirects a URL with a trace prefix. Returns whether to send the request again.
  bool follow_trace_redirect(int status);
  [[nodiscard]] failure unreachable(const net::http::client_error& why) const;
  void log_request(const net::http::client_request& request) const;
  void log_response(const api_request& request, const net::http::client_response& response, deadline sent) const;
  void log_body(std::string_view title, std::string_view body) const;
  void tell_warnings(const net::http::headers& fields);

  std::function<endpoint()> locate_;
  endpoint to_;
  std::chrono::milliseconds timeout_;
  bool accepted_ = false;
  tracing::trace_id redirected_trace_{};
  std::set<std::string> warnings_;
  std::shared_ptr<net::http::loop> loop_;
  std::shared_ptr<net::http::client> client_;
};

/// The body behind an http or https URL, after redirections.
[[nodiscard]] std::string download(std::string url);

} // namespace troupe::tools::kubectl
