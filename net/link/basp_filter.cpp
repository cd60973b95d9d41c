#include "net/link/basp_filter.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <utility>

namespace troupe::net::link {

namespace {

// A header: operation, two bytes of padding, flags, payload length (4), operation data (8), source (8) and
// destination (8).
constexpr std::size_t header_bytes = 32, judged_payload_bytes = 512, node_id_bytes = 32;
constexpr std::size_t length_at = 4, source_at = 16, destination_at = 24, flags_at = 3;
constexpr std::size_t length_bytes = 4, untrusted_trailer_bytes_max = 256;
// The operation data of a message is its `caf::message_id`.
constexpr std::size_t message_id_at = 8;
constexpr std::uint64_t response_flag = std::uint64_t{1} << 63, request_id_mask = (std::uint64_t{1} << 60) - 1;
constexpr std::uint64_t caf_stream_flag = std::uint64_t{1} << 61;
enum operation : unsigned char {
  server_handshake = 0, client_handshake = 1, direct_message = 2, routed_message = 3, monitor_message = 4,
  down_message = 5, heartbeat = 6,
  aside = 64 ///< ours; far from what CAF may add
};
/// What CAF takes for "link the sender's actor to the receiver": an atom and a handle, nothing else. A link is a way to
/// end both.
constexpr std::string_view link_types = "@<>+@atom+@strong_actor_ptr";
constexpr unsigned char named_receiver = 1; ///< flag: the destination is a registered name

std::uint64_t big_endian(const unsigned char* p, int n) {
  std::uint64_t r = 0;
  while (n-- > 0) r = r << 8 | *p++;
  return r;
}

void put_length(char* to, std::size_t length) {
  for (std::size_t i = 0; i < length_bytes; ++i)
    to[i] = static_cast<char>(length >> (24 - 8 * i));
}

/// The header, and of payloads that are judged their first bytes.
std::size_t wanted(const std::vector<unsigned char>& head) {
  if (head.size() < header_bytes) return header_bytes;
  if (head[0] == heartbeat || head[0] == aside) return header_bytes;
  return header_bytes + std::min<std::size_t>(big_endian(&head[length_at], 4), judged_payload_bytes);
}

std::string_view view(const std::vector<unsigned char>& head, std::size_t at, std::size_t n) {
  return {reinterpret_cast<const char*>(&head[at]), n};
}

} // namespace

std::string aside_frame(std::uint64_t to, std::string_view said) {
  std::string out(header_bytes, '\0');
  out.reserve(header_bytes + said.size());
  out[0] = static_cast<char>(aside);
  put_length(&out[length_at], said.size());
  for (std::size_t i = 0; i < 8; ++i) out[destination_at + i] = static_cast<char>(to >> (56 - 8 * i));
  return out.append(said);
}

void add_trailer(std::vector<char>& output, std::size_t start, std::string_view trailer) {
  if (output.size() <= start + header_bytes || output[start] != static_cast<char>(direct_message)) return;
  const auto length = output.size() - start - header_bytes + trailer.size() + length_bytes;
  const bool is_added = !trailer.empty() && length <= basp_filter::payload_bytes_max;
  output[start + flags_at] |= static_cast<char>(reads_trailers_flag | (is_added ? has_trailer_flag : 0));
  if (!is_added) return;
  output.insert(output.end(), trailer.begin(), trailer.end());
  output.resize(output.size() + length_bytes);
  put_length(&output[output.size() - length_bytes], trailer.size());
  put_length(&output[start + length_at], length);
}

std::string_view take_trailer(std::string_view& payload) {
  if (payload.size() < length_bytes) return {};
  const auto end = payload.size() - length_bytes;
  const auto length = big_endian(reinterpret_cast<const unsigned char*>(&payload[end]), 4);
  if (length > end) return {};
  const auto trailer = payload.substr(end - length, length);
  payload = payload.substr(0, end - length);
  return trailer;
}

bool basp_filter::inbound(std::span<const unsigned char> in, std::vector<unsigned char>& pass) {
  return feed(in_, in, &pass);
}

bool basp_filter::outbound(std::span<const unsigned char> in) { return feed(out_, in, nullptr); }

bool basp_filter::feed(stream& s, std::span<const unsigned char> in, bytes* pass) {
  while (!in.empty()) {
    if (s.rest == 0) {
      auto n = std::min(wanted(s.head) - s.head.size(), in.size());
      s.head.insert(s.head.end(), in.begin(), in.begin() + static_cast<std::ptrdiff_t>(n));
      in = in.subspan(n);
      s.since += n;
      if (s.head.size() < header_bytes) return true;
      auto length = big_endian(&s.head[length_at], 4);
      bool empty = length == 0, sign_of_life = s.head[0] == heartbeat, known = s.head[0] <= heartbeat;
      if (pass && hear_ && s.head[0] == aside) known = true;
      if (!known || length > payload_bytes_max || empty != sign_of_life) return false;
      if (s.head.size() < wanted(s.head)) continue;
      if (!begin(s, pass)) return false;
      s.rest = length + header_bytes - s.head.size();
      s.head.clear();
    }
    auto n = static_cast<std::size_t>(std::min<std::uint64_t>(s.rest, in.size()));
    if (pass && s.keep) {
      auto& target = pending_.empty() ? *pass : pending_;
      target.insert(target.end(), in.begin(), in.begin() + static_cast<std::ptrdiff_t>(n));
    } else if (pass && aside_.comes) {
      aside_.said.append(reinterpret_cast<const char*>(in.data()), n);
    }
    in = in.subspan(n);
    s.rest -= n;
    s.since += n;
    if (s.rest > 0) continue;
    s.since = 0;
    if (pass && !pending_.empty() && !release(*pass)) return false;
    if (pass && std::exchange(aside_.comes, false)) hear_(aside_.to, std::exchange(aside_.said, {}));
  }
  return true;
}

bool basp_filter::begin(stream& s, bytes* pass) {
  if (!pass) {
    note(s.head);
    return count_proxy(s.head);
  }
  ++frame_count_;
  if (s.head[0] == aside) {
    s.keep = false;
    aside_.comes = true;
    aside_.to = big_endian(&s.head[destination_at], 8);
    return true;
  }
  auto v = judged(s.head);
  if (v == verdict::pass && is_untrusted_) v = check_size(s.head);
  s.keep = v == verdict::pass;
  auto& target = is_untrusted_ && (s.head[0] == direct_message || s.head[0] == down_message) ? pending_ : *pass;
  if (s.keep) target.insert(target.end(), s.head.begin(), s.head.end());
  return v != verdict::close;
}

bool basp_filter::release(bytes& pass) {
  auto whole = std::exchange(pending_, {});
  const bool is_message = whole[0] == direct_message;
  frame complete;
  complete.what = is_message ? frame::kind::content : frame::kind::exit_reason;
  complete.to = big_endian(&whole[destination_at], 8);
  complete.node = view(peer_node_, 0, node_id_bytes);
  // The count of stages and the two node IDs are already checked.
  complete.encoded = view(whole, 0, whole.size()).substr(header_bytes + (is_message ? 1 : 2 * node_id_bytes));
  if (is_message && (whole[flags_at] & has_trailer_flag) != 0) {
    const auto trailer = take_trailer(complete.encoded);
    if (trailer.empty() || trailer.size() > untrusted_trailer_bytes_max) return false;
    whole[flags_at] |= untrusted_flag;
  }
  const auto v = judge_(complete);
  if (v == verdict::pass && !is_message) proxies_.erase(big_endian(&whole[source_at], 8));
  if (v == verdict::pass && pass.empty())
    pass = std::move(whole);
  else if (v == verdict::pass)
    pass.insert(pass.end(), whole.begin(), whole.end());
  return v != verdict::close;
}

/// Of what the own side sends.
void basp_filter::note(const bytes& head) {
  if (head[0] == direct_message) {
    const auto from = big_endian(&head[source_at], 8), id = big_endian(&head[message_id_at], 8);
    remember(from);
    if ((id & response_flag) == 0 && (id & request_id_mask) != 0) requests_.emplace(from, id & request_id_mask);
    if (requests_.size() >= writers_max / 2) requests_before_ = std::exchange(requests_, {});
  }
  if (head[0] <= client_handshake && head.size() >= header_bytes + node_id_bytes)
    own_node_.assign(head.begin() + header_bytes, head.begin() + header_bytes + node_id_bytes);
}

/// CAF sends one monitor message for each proxy that it creates. Pausing the link would not help, because the down
/// messages that release proxies arrive on the same link.
bool basp_filter::count_proxy(const bytes& head) {
  if (!is_untrusted_ || head[0] != monitor_message) return true;
  proxies_.insert(big_endian(&head[destination_at], 8));
  if (proxies_.size() <= limits_.proxies) return true;
  violation_ = "the link was closed, because too many of the worker's actors were in contact with the server";
  return false;
}

/// A message that is too large is skipped without being buffered. Other frames must not get lost.
verdict basp_filter::check_size(const bytes& head) {
  const bool is_message = head[0] == direct_message;
  const bool is_response = is_message && (big_endian(&head[message_id_at], 8) & response_flag) != 0;
  if (big_endian(&head[length_at], 4) <= (is_response ? limits_.response_bytes : limits_.frame_bytes))
    return verdict::pass;
  violation_ = "a message from the worker was dropped, because it was too large";
  return is_message ? verdict::drop : verdict::close;
}

void basp_filter::remember(std::uint64_t writer) {
  if (!wrote_.insert(writer).second || wrote_.size() <= tunable("link.writers", writers_max, 128) / 2) return;
  wrote_.erase(writer);
  wrote_before_ = std::exchange(wrote_, {writer});
}

verdict basp_filter::judged(const bytes& head) {
  switch (head[0]) {
    case server_handshake:
    case client_handshake: return judged_handshake(head);
    case direct_message: return judged_message(head);
    case monitor_message:
    case down_message: return judged_news(head);
    case heartbeat: return verdict::pass;
    default: return verdict::close;
  }
}

/// One connection is one node: who shakes hands again under another id is closed.
verdict basp_filter::judged_handshake(const bytes& head) {
  if (head.size() < header_bytes + node_id_bytes) return verdict::close;
  // A server's handshake has lists of strings, and each empty string takes 32 bytes once it is decoded.
  if (big_endian(&head[length_at], 4) > judged_payload_bytes) return verdict::close;
  bytes node(head.begin() + header_bytes, head.begin() + header_bytes + node_id_bytes);
  if (!peer_node_.empty() && node != peer_node_) return verdict::close;
  auto v = judge_({frame::kind::handshake, 0, 0, view(head, header_bytes, node_id_bytes)});
  if (v == verdict::pass_untrusted) {
    is_untrusted_ = true;
    v = verdict::pass;
  }
  if (v == verdict::pass) peer_node_ = std::move(node);
  return v;
}

/// "Tell me when this actor ends" and "that actor has ended": the payload begins with the node that speaks and the node
/// that is meant. CAF believes both and passes on what is meant for others.
verdict basp_filter::judged_news(const bytes& head) const {
  if (head.size() < header_bytes + 2 * node_id_bytes) return verdict::close;
  auto at = head.begin() + header_bytes;
  bool genuine = !peer_node_.empty() && std::equal(peer_node_.begin(), peer_node_.end(), at) && !own_node_.empty() &&
                 std::equal(own_node_.begin(), own_node_.end(), at + node_id_bytes);
  return genuine ? verdict::pass : verdict::drop;
}

/// A message's payload begins with the count of its forwarding stages (one byte if there are none), two bytes that are
/// zero when type names follow, and these names with their length.
verdict basp_filter::judged_message(const bytes& head) {
  auto at = header_bytes;
  if (head.size() < at + 4) return verdict::close;
  if (head[at] != 0 || head[at + 1] != 0 || head[at + 2] != 0) return verdict::close; // Stages.
  at += 3;
  std::size_t names = head[at] & 0x7f;
  if (head[at++] & 0x80) {
    if (at >= head.size() || head[at] & 0x80) return verdict::close;
    names |= std::size_t{head[at++]} << 7;
  }
  if (at + names > head.size()) return verdict::close;
  auto types = view(head, at, names);
  if (types == link_types || types.find("@exit") != std::string_view::npos) return verdict::close;
  if (head[flags_at] & named_receiver) return verdict::drop; // CAF asks for "SpawnServ" after each handshake.
  auto to = big_endian(&head[destination_at], 8);
  const auto id = big_endian(&head[message_id_at], 8);
  // CAF's stream queues do not check a message's type. A final '+' would hide a link from the comparison above.
  if ((id & caf_stream_flag) != 0 || types.ends_with("stream_msg") || types.ends_with('+')) return verdict::close;
  const bool is_response = (id & response_flag) != 0;
  const std::pair<std::uint64_t, std::uint64_t> request(to, id & request_id_mask);
  if (is_response && (requests_.erase(request) > 0 || requests_before_.erase(request) > 0)) return verdict::pass;
  const bool to_writer = wrote_.contains(to) || wrote_before_.contains(to);
  const auto from = big_endian(&head[source_at], 8);
  return judge_({frame::kind::message, from, to, {}, types, to_writer, is_response, peer_node_.empty()});
}

} // namespace troupe::net::link
