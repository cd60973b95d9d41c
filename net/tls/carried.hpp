#pragma once
#include "net/tls/context.hpp"
#include <string>
#include <string_view>

struct ssl_st;

namespace troupe::net::tls {

/// The client's side of a TLS connection whose bytes somebody else carries. Does nothing by itself: what `output` has
/// after each call is to be sent to the peer.
class carried {
public:
  /// With settings that verify, the peer must have a certificate for `server_name`.
  explicit carried(const context& settings, const std::string& server_name = {});
  ~carried();
  carried(const carried&) = delete;

  /// Takes what the peer sent and appends what it says. False: the connection is unusable, see `error`.
  [[nodiscard]] bool received(std::string_view bytes, std::string& plain);
  /// Sends; until the handshake is done it waits.
  [[nodiscard]] bool send(std::string_view plain);
  /// Bytes for the peer. Empty when there are none.
  [[nodiscard]] std::string output();
  [[nodiscard]] const std::string& error() const noexcept { return error_; }

private:
  [[nodiscard]] bool advance();
  [[nodiscard]] bool goes_on(int result);

  ssl_st* ssl_;
  std::string waiting_; ///< to be sent after the handshake
  std::string error_;
};

} // namespace troupe::net::tls
