#pragma once
#include "net/http/exchange.hpp"
#include "net/http/server_core.hpp"
#include <future>

namespace troupe::actors::apiserver {

/// What a client without a connection gets. The loop's thread writes it; read it after `offline::settle`.
struct offline_answer final : net::http::exchange_sink {
  int status = 0;
  net::http::headers fields;
  std::string body;
  bool streamed = false, complete = false, aborted = false;
  bool reads = true;      ///< false: what is streamed stays on its way, see `offline::read`
  std::size_t unread = 0; ///< bytes of the stream

  void answer(net::http::exchange& of, int code, const net::http::headers& head,
              std::shared_ptr<const std::string> bytes) override {
    status = code, fields = head;
    if (bytes) body = *bytes;
    end(of);
  }
  void begin(net::http::exchange&, int code, const net::http::headers& head) override {
    status = code, fields = head, streamed = true;
  }
  void chunk(net::http::exchange& of, std::shared_ptr<const std::string> bytes) override {
    body += *bytes;
    if (reads)
      of.sent(bytes->size());
    else
      unread += bytes->size();
  }
  void finish(net::http::exchange& of) override { end(of); }
  void abort(net::http::exchange& of) override {
    aborted = true;
    end(of);
  }
  void upgrade(net::http::exchange& of, const net::http::headers&,
               std::shared_ptr<net::http::upgraded_stream>) override {
    end(of);
  }

private:
  void end(net::http::exchange& of) {
    complete = true;
    of.detach(true);
  }
};

/// Clients of an HTTP handler in this process, without sockets.
class offline {
public:
  struct call {
    std::shared_ptr<offline_answer> got = std::make_shared<offline_answer>();
    std::shared_ptr<net::http::exchange> through;
  };
  ~offline() { io_->stop(); }

  [[nodiscard]] std::pair<call, net::http::responder> open() {
    call c;
    c.through = std::make_shared<net::http::exchange>(io_, core_, c.got.get(), net::http::exchange::traits{});
    return {c, net::http::responder(std::make_shared<net::http::exchange_handle>(c.through))};
  }
  /// Waits until everything that was said so far has arrived.
  void settle() {
    std::promise<void> reached;
    io_->post([&] { reached.set_value(); });
    reached.get_future().wait();
  }
  /// A client that does not read by itself takes what has come.
  void read(const call& c) {
    io_->post([c] { c.through->sent(std::exchange(c.got->unread, 0)); });
    settle();
  }
  /// The client goes away.
  void hang_up(const call& c) {
    io_->post([c] { c.through->detach(false); });
    settle();
  }

private:
  std::shared_ptr<net::http::server_core> core_ = std::make_shared<net::http::server_core>();
  std::shared_ptr<net::http::loop> io_ = net::http::loop::start("offline");
};

} // namespace troupe::actors::apiserver
