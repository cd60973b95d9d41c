#pragma once
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include <string_view>
#include <vector>

/// The pages of the dashboard, which are in the program.
namespace troupe::tools::dashboard {

struct file {
  std::string_view name, type; ///< `name` as "assets/index.js"
  std::string_view packed;     ///< by gzip
};
[[nodiscard]] const std::vector<file>& files();

inline constexpr std::string_view site_path = "/dashboard";

/// Answers a request for a page; false: it asks for something else. Pages are the same for everybody and hold no
/// secrets, so nobody has to sign in for them.
bool serve(const net::http::request& r, const net::http::responder& to);

/// A browser can't set fields of a WebSocket's handshake, and offers its token as a protocol, in the form that
/// Kubernetes has for it. Makes that the request's bearer token, unless it has one.
void take_socket_token(net::http::request& r);

} // namespace troupe::tools::dashboard
