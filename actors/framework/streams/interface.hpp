#pragma once
#include "actors/framework/base/atoms.hpp"
#include <algorithm>
#include <caf/actor.hpp>
#include <caf/meta/type_name.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

/// How bytes of exec, attach, logs and port-forward travel between the actor that holds the client's connection and the
/// actor that holds the process, the file or the socket. Both ends implement `end_actor` and monitor each other.
///
/// Each direction starts with `initial_credit` bytes over all channels. A sender without credit stops reading its
/// source, so a slow client stops the process at its pipe instead of filling memory. An end that dies ends the session.
namespace troupe::actors::streams {

/// Numbered as in Kubernetes' channel protocols (v4/v5.channel.k8s.io).
enum class channel : std::uint8_t { in = 0, out = 1, err = 2, status = 3, resize = 4 };

/// One end of a session. The handle of the other end is untyped, because it comes in a released message.
using end_actor = caf::typed_actor<
    /// Bytes of a channel. They use up as much of the sender's credit.
    caf::reacts_to<data_atom, channel, std::string>,
    /// Half-closes a channel. The end of `status` ends the session.
    caf::reacts_to<close_atom, channel>,
    /// The other end has passed on that many bytes, so this end may send as many more.
    caf::reacts_to<credit_atom, std::uint32_t>>;

constexpr std::uint32_t initial_credit = 256 * 1024;
/// Data messages are not larger than this.
constexpr std::size_t chunk_limit = 32 * 1024;

enum class kind : std::uint8_t { exec, attach, logs, port_forward };

/// What a session is about. `status` carries one meta/v1 Status document as JSON at the end of exec and attach, and a
/// plain error text at a failure of port_forward; `resize` carries {"Width":w,"Height":h}.
struct request {
  kind what = kind::exec;
  std::string ns, pod, uid, container;
  // exec and attach
  std::vector<std::string> command;
  bool in = false, out = true, err = true, tty = false;
  // logs
  bool follow = false, previous = false, timestamps = false;
  std::int64_t tail_lines = -1;      ///< -1: all
  std::int64_t limit_bytes = -1;     ///< -1: no limit
  std::int64_t since_seconds = -1;   ///< -1: from the start
  std::string since_time;            ///< RFC 3339; empty: from the start
  // port_forward: `in` and `out` are the two directions of one connection. It goes to the pod's loopback or, where
  // `container` has one, to an address as seen from the pod; without a pod, as seen from the node.
  std::uint16_t port = 0;
};

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, request& x) {
  return f(caf::meta::type_name("stream"), x.what, x.ns, x.pod, x.uid, x.container, x.command, x.in, x.out, x.err,
           x.tty, x.follow, x.previous, x.timestamps, x.tail_lines, x.limit_bytes, x.since_seconds, x.since_time,
           x.port);
}

/// What flows to the other end of a session. A source that was told to pause still delivers what was under way: it
/// waits here until the credit covers it.
class outgoing {
public:
  void push(std::string bytes) {
    if (!bytes.empty()) queue_.push_back(std::move(bytes));
  }
  /// The other end has passed on so many bytes.
  void grant(std::uint32_t bytes) { credit_ += bytes; }

  /// The next message to send, at most `chunk_limit` bytes; none when all was sent or the credit is used up.
  [[nodiscard]] std::optional<std::string> next() {
    if (queue_.empty() || credit_ == 0) return std::nullopt;
    auto& front = queue_.front();
    auto size = std::min({front.size() - at_, chunk_limit, static_cast<std::size_t>(credit_)});
    auto out = front.substr(at_, size);
    credit_ -= size;
    at_ += size;
    if (at_ == front.size()) {
      queue_.pop_front();
      at_ = 0;
    }
    return out;
  }

  /// Nothing waits.
  [[nodiscard]] bool empty() const { return queue_.empty(); }
  /// The source should pause.
  [[nodiscard]] bool full() const { return !queue_.empty() || credit_ == 0; }

private:
  std::deque<std::string> queue_;
  std::size_t at_ = 0; ///< of the front: where the unsent bytes begin
  std::uint64_t credit_ = initial_credit;
};

} // namespace troupe::actors::streams
