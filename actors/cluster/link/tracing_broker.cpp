#include "actors/cluster/link/tracing_broker.hpp"
#include "actors/cluster/link/trailer.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/vitals.hpp"
#include "net/link/basp_filter.hpp"
#include <caf/io/basp_broker.hpp>
#include <caf/io/system_messages.hpp>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {

/// A process that has announced that it reads trailers.
class tracing_peer {
public:
  /// The limit keeps one peer from filling the process's table of names.
  const char* intern(std::string_view kind) {
    constexpr std::size_t kinds_max = 64, kind_bytes_max = 64;
    if (const auto found = kinds_.find(kind); found != kinds_.end()) return found->second;
    if (kinds_.size() >= kinds_max || kind.size() > kind_bytes_max) return "remote";
    return kinds_.emplace(kind, tracing::intern_remote_kind(kind)).first->second;
  }

  /// A worker may only continue a trace that this host records, and only at a limited rate.
  bool admits_from_worker(tracing::span_buffer& spans, tracing::context cause) {
    constexpr std::size_t per_minute_max = 4'096;
    const std::chrono::nanoseconds now(std::exchange(cause.arrived_ns, 0)); // A local cause never starts a trace.
    if (!cause || spans.open(cause) == 0) return false;
    if (now >= minute_end_) {
      minute_end_ = now + std::chrono::minutes(1);
      admitted_ = 0;
    }
    if (++admitted_ <= per_minute_max) return true;
    spans.count_dropped(cause.trace);
    return false;
  }

  void report_invalid(std::size_t bytes) {
    if (!std::exchange(has_reported_, true)) spdlog::warn("link: trailer_invalid bytes={}", bytes);
  }

private:
  std::map<std::string, const char*, std::less<>> kinds_;
  std::chrono::nanoseconds minute_end_{0};
  std::size_t admitted_ = 0;
  bool has_reported_ = false;
};

class tracing_broker final : public caf::io::basp_broker {
public:
  explicit tracing_broker(caf::actor_config& settings)
      : basp_broker(settings), spans_(tracing::span_buffer::of(home_system())) {}

  using basp_broker::consume;
  using basp_broker::enqueue;

  /// The proxy of a remote actor calls this on the sender's thread.
  void enqueue(caf::strong_actor_ptr from, caf::message_id mid, caf::message content,
               caf::execution_unit* unit) override {
    if (content.size() != content_field + 1 || !content.match_element<caf::strong_actor_ptr>(receiver_field) ||
        !content.match_element<caf::message>(content_field))
      return basp_broker::enqueue(std::move(from), mid, std::move(content), unit);
    auto mail = make_mail(std::move(from), mid, std::move(content));
    auto* stamp = stamp_of(*mail);
    stamp->sender = tracing::current_sender();
    // The size of a simulated frame must not depend on the name of a thread.
    if (stamp->sender.id == 0) stamp->sender.kind = "thread";
    stamp->cause = tracing::current();
    basp_broker::enqueue(std::move(mail), unit);
  }

  caf::invoke_message_result consume(caf::mailbox_element& mail) override {
    const caf::type_erased_tuple& content = mail.content();
    // CAF's heartbeat timer is suspended while there is no connection.
    if (ctx.empty() && is_heartbeat_timer(mail)) {
      suspended_timer_ = mail.move_content_to_message();
      return caf::invoke_message_result::consumed;
    }
    if (content.size() == 1 && content.match_element<caf::io::new_data_msg>(0))
      return receive_frame(mail, content.get_as<caf::io::new_data_msg>(0));
    if (const auto* stamp = stamp_of(mail); stamp && content.size() == content_field + 1)
      outgoing_ = trailer_for(*stamp, content);
    const auto result = basp_broker::consume(mail);
    outgoing_.reset();
    if (!ctx.empty() && !suspended_timer_.empty())
      basp_broker::enqueue(ctrl(), caf::make_message_id(), std::exchange(suspended_timer_, {}), nullptr);
    return result;
  }

  // CAF writes one frame between these two calls.
  std::vector<char>& get_buffer(caf::io::connection_handle connection) override {
    auto& output = basp_broker::get_buffer(connection);
    frame_start_ = output.size();
    return output;
  }
  void flush(caf::io::connection_handle connection) override {
    if (const auto encoded = std::exchange(outgoing_, std::nullopt))
      net::link::add_trailer(wr_buf(connection), frame_start_, *encoded);
    basp_broker::flush(connection);
  }

  void purge_state(const caf::node_id& process) override {
    peers_.erase(process);
    basp_broker::purge_state(process);
  }

  /// CAF's brokers leave their mailbox open when they exit. A late heartbeat timer would then keep this one alive.
  bool cleanup(caf::error&& reason, caf::execution_unit* unit) override {
    close_all();
    return caf::scheduled_actor::cleanup(std::move(reason), unit); // NOLINT(bugprone-parent-virtual-call)
  }

private:
  /// A proxy sends (forward_atom, sender, stages, receiver, message ID, content).
  static constexpr std::size_t receiver_field = 3, content_field = 5;

  bool is_heartbeat_timer(caf::mailbox_element& mail) const {
    const caf::type_erased_tuple& content = mail.content();
    return mail.sender.get() == ctrl() && !content.empty() && content.match_element<caf::atom_value>(0) &&
           content.get_as<caf::atom_value>(0) == caf::atom("tick");
  }

  std::string trailer_for(const message_stamp& stamp, const caf::type_erased_tuple& forwarded) {
    const auto& receiver = forwarded.get_as<caf::strong_actor_ptr>(receiver_field);
    if (!receiver) return {};
    auto changes = causes_to_send(*spans_, *receiver, forwarded.get_as<caf::message>(content_field));
    if (!peers_.contains(receiver->node())) return {};
    return encode_trailer({stamp.sender.id, stamp.sender.kind, stamp.cause, std::move(changes)});
  }

  caf::invoke_message_result receive_frame(caf::mailbox_element& mail, const caf::io::new_data_msg& data) {
    const auto connection = ctx.find(data.handle);
    if (connection == ctx.end() || connection->second.cstate != caf::io::basp::await_payload ||
        connection->second.hdr.operation != caf::io::basp::message_type::direct_message)
      return basp_broker::consume(mail);
    const auto& header = connection->second.hdr;
    const auto process = instance.tbl().lookup_direct(data.handle);
    message_stamp origin;
    origin.sender = {header.source_actor, "remote"};
    if (process && header.has(net::link::reads_trailers_flag)) {
      auto& peer = peers_[process];
      if (header.has(net::link::has_trailer_flag))
        read_trailer({data.buf.data(), data.buf.size()}, header.has(net::link::untrusted_flag), peer, origin);
    }
    note_received_bytes(header.dest_actor, origin.sender.id, process_key(process),
                        caf::io::basp::header_size + data.buf.size());
    const delivery_scope delivery(origin.cause, origin.sender, process);
    return basp_broker::consume(mail);
  }

  void read_trailer(std::string_view payload, bool is_worker, tracing_peer& peer, message_stamp& origin) {
    const auto encoded = net::link::take_trailer(payload);
    const auto found = decode_trailer(encoded, spans_->now_ns());
    if (!found) return peer.report_invalid(encoded.size());
    origin.sender = {found->sender, peer.intern(found->sender_kind)};
    if (!is_worker || peer.admits_from_worker(*spans_, found->cause)) origin.cause = found->cause;
    if (is_worker) return; // All changes come from the control plane.
    for (const auto& each : found->changes)
      spans_->add_cause(each.key, each.cause);
  }

  std::shared_ptr<tracing::span_buffer> spans_;
  std::map<caf::node_id, tracing_peer> peers_;
  std::optional<std::string> outgoing_; ///< Set while CAF sends an actor's message. Empty for an older peer.
  std::size_t frame_start_ = 0;
  caf::message suspended_timer_;
};

} // namespace

void spawn_tracing_broker(caf::io::middleman& owner) { owner.named_broker<tracing_broker>(caf::atom("BASP")); }

} // namespace troupe::actors::link
