#include "actors/cluster/link/mailbox_meter.hpp"
#include "actors/framework/base/probe.hpp"
#include <utility>

namespace troupe::actors::link {

void mailbox_meter::add(std::uint64_t receiver, std::size_t bytes) {
  constexpr std::size_t overhead_bytes = 512;
  mailboxes_[receiver].new_bytes += bytes + overhead_bytes;
  new_bytes_ += bytes + overhead_bytes;
  if (new_bytes_ >= bytes_max / 8) measure(); // Measuring visits every actor, which is too slow for each message.
}

bool mailbox_meter::is_full() {
  if (waiting_bytes_ >= bytes_max) measure();
  return waiting_bytes_ >= bytes_max;
}

void mailbox_meter::measure() {
  auto before = std::exchange(mailboxes_, {}); // The entries of actors that have exited stay behind.
  waiting_bytes_ = new_bytes_ = 0;
  probe_table::instance().for_each(*system_, [&](const probe& stats) {
    const auto found = before.find(stats.id);
    if (found == before.end()) return;
    auto& box = found->second;
    if (box.new_bytes > 0) box.batches.push_back({stats.received.load(), std::exchange(box.new_bytes, 0)});
    while (!box.batches.empty() && box.batches.front().received <= stats.handled.load())
      box.batches.pop_front();
    for (const auto& each : box.batches)
      waiting_bytes_ += each.bytes;
    if (!box.batches.empty()) mailboxes_.insert(before.extract(found));
  });
}

net::link::judge with_back_pressure(net::link::judge inner, net::link::channel& connection,
                                    const caf::actor_system& system, std::uint64_t gateway_id,
                                    std::vector<std::uint64_t> behind_gateway) {
  auto meter = std::make_shared<mailbox_meter>(system);
  connection.pause_reading_while([meter] { return meter->is_full(); });
  return [meter, gateway_id, decide = std::move(inner), behind = std::move(behind_gateway)](const net::link::frame& f) {
    const auto result = decide(f);
    // The filter shows the content only of a worker's messages, so links between servers never pause.
    if (result != net::link::verdict::pass || f.what != net::link::frame::kind::content) return result;
    meter->add(f.to, f.encoded.size());
    if (f.to == gateway_id)
      for (const auto id : behind)
        meter->add(id, f.encoded.size());
    return result;
  };
}

} // namespace troupe::actors::link
