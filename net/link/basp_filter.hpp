#pragma once
#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

/// The link between the actors of two nodes: TLS outside, the framing of CAF's network protocol (BASP, version 4 as of
/// CAF 0.17) inside. CAF believes whatever a peer says, so every frame is judged before CAF sees it.
namespace troupe::net::link {

/// One inbound frame, as far as a judge needs it.
struct frame {
  enum class kind { handshake, message, content, exit_reason };
  kind what = kind::message;
  std::uint64_t from = 0, to = 0; ///< of a message: actor ids at the peer and here
  std::string_view node;          ///< The node ID that the peer claims. Empty for the kind `message`.
  std::string_view types{};       ///< The wire names of a message's fields, such as "@<>+@atom+@str"
  bool to_writer = false;         ///< The receiver has sent a message to this peer.
  bool is_unrequested = false;    ///< The message is a response, but this peer has no such open request.
  bool before_handshake = false;  ///< The peer has sent a message, but no handshake yet.
  std::string_view encoded{};     ///< A whole `caf::message` for `content`, or a `caf::error` for `exit_reason`
};
enum class verdict {
  pass,
  drop,
  close,
  /// Accepts a handshake. From then on, the filter keeps each message, response and down message until it is complete,
  /// and passes it only if the judge also accepts its `content` or `exit_reason`.
  pass_untrusted,
};
using judge = std::function<verdict(const frame&)>;

/// Gets what a peer says past CAF, to the actor of that id.
using hearer = std::function<void(std::uint64_t to, std::string_view said)>;
/// Such a frame: CAF's header with an operation that CAF does not have, and what is said. It goes between CAF's frames.
[[nodiscard]] std::string aside_frame(std::uint64_t to, std::string_view said);

// Flags in the header of a message, which CAF and older releases ignore.
inline constexpr std::uint8_t reads_trailers_flag = 0x80; ///< The sender accepts trailers.
inline constexpr std::uint8_t has_trailer_flag = 0x40;    ///< The payload ends with a trailer and its 4-byte length.
inline constexpr std::uint8_t untrusted_flag = 0x20;      ///< From the filter: the trailer is from an untrusted peer.

/// Sets `reads_trailers_flag` on the message that fills `output` from `start`, and appends a trailer that is not empty.
void add_trailer(std::vector<char>& output, std::size_t start, std::string_view trailer);
/// Removes the trailer from the end of a payload. Returns an empty string if its length is invalid.
[[nodiscard]] std::string_view take_trailer(std::string_view& payload);

/// The limits on what an untrusted peer can make CAF allocate.
struct untrusted_limits {
  /// Applies to every frame but a response.
  std::size_t frame_bytes = 8U << 20;
  /// The usage of all pods, from a host that runs the metrics component, grows with the cluster.
  std::size_t response_bytes = 64U << 20;
  /// CAF keeps a proxy for each actor that the peer has mentioned, until the peer reports that the actor has exited.
  std::size_t proxies = 262'144;
};

/// Cuts both directions of a connection into frames and asks the judge about inbound ones. Refuses by itself what no
/// peer of ours sends: unknown operations, empty payloads, payloads above the bound, routed and staged messages, and
/// messages that carry an exit signal or a link. Drops messages to registered names, and what a peer says about the
/// life of actors in the name of another node or for another node: it is believed about its own alone.
/// The first response to a request that was sent to this peer may go to any receiver. The filter remembers at least
/// the last `writers_max` / 2 open requests, and as many actors that have written to the peer. Frames that bypass CAF
/// go to `hear`. Without it, they are an unknown operation.
class basp_filter {
public:
  static constexpr std::uint32_t payload_bytes_max = 64U << 20;
  static constexpr std::size_t writers_max = 65'536; ///< some 3 MB of memory if it comes to that

  explicit basp_filter(judge j, hearer hear = {}, untrusted_limits limits = {})
      : judge_(std::move(j)), hear_(std::move(hear)), limits_(limits) {}
  /// Appends to `pass` what CAF may see. False: the connection has to be closed.
  [[nodiscard]] bool inbound(std::span<const unsigned char> in, std::vector<unsigned char>& pass);
  /// Notes who writes to the peer. Returns false if this side broke the framing, or the peer has too many proxies.
  [[nodiscard]] bool outbound(std::span<const unsigned char> in);
  /// How many bytes of what the own side sent last belong to a frame that has no end yet.
  [[nodiscard]] std::uint64_t unfinished() const noexcept { return out_.since; }
  /// The size of the inbound frame that the filter keeps until it is complete.
  [[nodiscard]] std::size_t buffered_bytes() const noexcept { return pending_.size() + aside_.said.size(); }
  /// How many of our actors are known as writers; at most `writers_max`.
  [[nodiscard]] std::size_t writers() const noexcept { return wrote_.size() + wrote_before_.size(); }
  [[nodiscard]] bool is_untrusted() const noexcept { return is_untrusted_; }
  /// Returns the number of inbound frames, including dropped ones, that have begun since the previous call.
  [[nodiscard]] std::size_t take_frame_count() noexcept { return std::exchange(frame_count_, 0); }
  /// Describes the latest of the `untrusted_limits` that was exceeded since the previous call, or returns null.
  [[nodiscard]] const char* take_violation() noexcept { return std::exchange(violation_, nullptr); }

private:
  using bytes = std::vector<unsigned char>;
  struct stream {
    bytes head;              ///< of the frame that begins
    std::uint64_t rest = 0;  ///< bytes of a judged frame still to come
    std::uint64_t since = 0; ///< bytes since the last frame's end
    bool keep = true;        ///< they are passed on
  };
  bool feed(stream& s, std::span<const unsigned char> in, bytes* pass);
  bool begin(stream& s, bytes* pass);
  bool release(bytes& pass);
  void note(const bytes& head);
  [[nodiscard]] bool count_proxy(const bytes& head);
  [[nodiscard]] verdict check_size(const bytes& head);
  void remember(std::uint64_t writer);
  [[nodiscard]] verdict judged(const bytes& head);
  [[nodiscard]] verdict judged_handshake(const bytes& head);
  [[nodiscard]] verdict judged_news(const bytes& head) const;
  [[nodiscard]] verdict judged_message(const bytes& head);

  judge judge_;
  hearer hear_;
  untrusted_limits limits_;
  std::size_t frame_count_ = 0;
  const char* violation_ = nullptr;
  std::unordered_set<std::uint64_t> proxies_; ///< The actors of an untrusted peer for which CAF has a proxy
  struct {
    bool comes = false; ///< the frame that is being read is one
    std::uint64_t to = 0;
    std::string said;
  } aside_;
  stream in_, out_;
  bool is_untrusted_ = false;
  bytes pending_; ///< The incomplete frame of an untrusted peer
  bytes own_node_, peer_node_; ///< as the handshakes of this connection say; empty before
  /// Our actors that have written to the peer. When half of those that may be known are in the first set, it becomes
  /// the second, whose place it takes: a message costs one look-up, where an exact order would move an entry each time.
  std::unordered_set<std::uint64_t> wrote_, wrote_before_;
  /// The sender and ID of each request to which the peer has not responded, also in two generations
  std::set<std::pair<std::uint64_t, std::uint64_t>> requests_, requests_before_;
};

} // namespace troupe::net::link
