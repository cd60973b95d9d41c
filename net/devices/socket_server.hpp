#pragma once
#include "net/rpc/wire.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::net::devices {

/// Serves unary and server-streaming gRPC methods on a Unix socket that only its owner can use.
class socket_server {
public:
  using response = tl::expected<std::string, rpc::status>; ///< A serialized message, or an error
  /// Any thread can call this, even after the server has stopped.
  using responder = std::function<void(const response&)>;
  /// The responses of one streaming call. Any thread can use it, even after the server has stopped.
  class stream {
  public:
    virtual ~stream() = default;
    /// Ends the call with `resource_exhausted` instead if the client is too far behind.
    virtual void send(const std::vector<std::string>& messages) = 0;
    virtual void finish(const rpc::status& status) = 0;
    /// True once the call holds no buffers.
    [[nodiscard]] virtual bool is_closed() const = 0;
  };
  struct method {
    std::string path; ///< Such as "/v1beta1.Registration/Register"
    std::function<void(const std::string& request, const responder&)> handle; ///< Runs on the server's thread.
    std::function<void(const std::shared_ptr<stream>&)> handle_stream{}; ///< Replaces `handle` for a streaming method.
  };

  /// Replaces an existing socket.
  [[nodiscard]] static error_or<std::unique_ptr<socket_server>> open(const std::string& path,
                                                                     std::vector<method> methods);
  virtual ~socket_server() = default;
};

} // namespace troupe::net::devices
