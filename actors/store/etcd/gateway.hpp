#pragma once
#include "actors/store/etcd/messages.hpp"
#include "net/etcd/handler.hpp"
#include <atomic>
#include <memory>
#include <vector>

namespace troupe::actors::etcd {

/// Takes calls from the server's threads to the workers, in turns. A call that is alone is answered on the server's
/// thread.
class gateway final : public net::etcd::handler {
public:
  /// At least one.
  explicit gateway(const std::vector<worker_actor>& workers);
  void take(net::etcd::any_call c) override;
  void open(std::shared_ptr<net::etcd::watch_stream> s) override;
  void open(std::shared_ptr<net::etcd::keepalive_stream> s) override;
  void open(std::shared_ptr<net::etcd::snapshot_stream> s) override;

private:
  struct lane {
    worker_actor worker;
    std::shared_ptr<call_queue> waiting;
  };
  const lane& next();
  std::vector<lane> lanes_;
  std::atomic<std::size_t> turn_{0};
};

/// Where clients come in while those who answer them may change, or be away: then everything fails as `unavailable`,
/// and clients try again or elsewhere. All members are thread safe.
class entrance final : public net::etcd::handler {
public:
  /// Null: nobody answers.
  void lead_to(std::shared_ptr<net::etcd::handler> to);
  void take(net::etcd::any_call c) override;
  void open(std::shared_ptr<net::etcd::watch_stream> s) override;
  void open(std::shared_ptr<net::etcd::keepalive_stream> s) override;
  void open(std::shared_ptr<net::etcd::snapshot_stream> s) override;

private:
  template <class Stream> void pass_on(std::shared_ptr<Stream> s);

  std::atomic<std::shared_ptr<net::etcd::handler>> to_;
};

} // namespace troupe::actors::etcd
