#include "actors/framework/informer/outbox.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/framework/tunable.hpp"

namespace troupe::actors::informer {

namespace {
constexpr std::size_t markers_max = 16;
std::size_t marker_bytes() { return tunable("informer.marker_bytes", std::size_t{1} << 20); }
} // namespace

std::size_t retained_bytes(const update& sent) {
  constexpr std::size_t table_path_bytes = 2 << 10; // Each version of the table has its own path to a change.
  auto out = table_path_bytes + sent.changes.size() * sizeof(change);
  for (const auto& each : sent.changes)
    if (each.before) out += each.before->memory_bytes();
  return out;
}

bool outbox::is_full() {
  std::erase_if(unread_, [](const marker& each) { return each.message.expired(); });
  std::size_t bytes = 0;
  for (const auto& each : unread_)
    bytes += each.bytes;
  // A subscriber may keep its latest update.
  return unread_.size() > 1 && bytes >= markers_max * marker_bytes();
}

void outbox::send(const shared<update>& next, std::size_t bytes, const api::object_table& objects) {
  if (!paused_at_ || (!withholds() && !is_full())) return deliver(next, bytes, objects);
  withheld_ = next;
  withheld_objects_ = objects;
}

void outbox::flush() {
  if (!withheld_) return;
  auto merged = *std::exchange(withheld_, {});
  const auto objects = std::exchange(withheld_objects_, {});
  merged.changes = difference(paused_at_.value(), objects);
  const auto bytes = retained_bytes(merged);
  deliver(share(std::move(merged)), bytes, objects);
}

void outbox::deliver(const shared<update>& next, std::size_t bytes, const api::object_table& objects) {
  auto message = next;
  unmarked_bytes_ += bytes;
  if (unmarked_bytes_ >= marker_bytes()) {
    // All subscribers share the update, so this one gets a pointer with its own reference count.
    const auto owner = std::make_shared<shared<update>>(next);
    message = std::shared_ptr<const update>(owner, next.pointer().get());
    unread_.push_back({owner, std::exchange(unmarked_bytes_, 0)});
  }
  paused_at_ = is_full() ? std::optional(objects) : std::nullopt;
  actors::notify(subscriber_, changed_atom::value, std::move(message));
}

} // namespace troupe::actors::informer
