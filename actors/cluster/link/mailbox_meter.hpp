#pragma once
#include "net/link/connection.hpp"
#include <caf/fwd.hpp>
#include <deque>
#include <map>
#include <vector>

namespace troupe::actors::link {

/// Estimates the bytes that one link has in the mailboxes of this process. It collects messages in batches. A batch
/// is done when its receiver has handled as many messages as it had received at the end of the batch. Not thread safe.
class mailbox_meter {
public:
  static constexpr std::size_t bytes_max = 4U << 20;

  explicit mailbox_meter(const caf::actor_system& system) : system_(&system) {}
  void add(std::uint64_t receiver, std::size_t bytes);
  [[nodiscard]] bool is_full();

private:
  struct batch {
    std::uint64_t received = 0;
    std::size_t bytes = 0;
  };
  struct mailbox {
    std::deque<batch> batches;
    std::size_t new_bytes = 0;
  };
  void measure();

  const caf::actor_system* system_;
  std::map<std::uint64_t, mailbox> mailboxes_;
  std::size_t waiting_bytes_ = 0, new_bytes_ = 0;
};

/// Makes a worker's connection stop reading while its meter is full, and returns the judge to attach. A message to
/// the gateway is also charged to `behind_gateway`, the actors to which the gateway forwards it.
[[nodiscard]] net::link::judge with_back_pressure(net::link::judge inner, net::link::channel& connection,
                                                  const caf::actor_system& system, std::uint64_t gateway_id,
                                                  std::vector<std::uint64_t> behind_gateway);

} // namespace troupe::actors::link
