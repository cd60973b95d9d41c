#include "net/http/connection_budget.hpp"
#include "net/http/connection.hpp"
#include "net/http/connection_eviction.hpp"
#include "net/http/message.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::net::http {

std::size_t connection_budget::parsed_head_bytes(const request& head) noexcept {
  constexpr std::size_t copies = 4, element_bytes = 128;
  const std::string_view query = head.query;
  std::size_t elements = head.fields.size(), bytes = head.path.size() + query.size();
  for (std::size_t i = 0; i < query.size(); ++i)
    if (query[i] == '&' || query[i] == ',' || (query[i] == '%' && text::iequals(query.substr(i, 3), "%2c"))) ++elements;
  for (const auto& [name, value] : head.fields)
    bytes += name.size() + value.size();
  return (copies * bytes) + (element_bytes * elements);
}

std::shared_ptr<connection_account> connection_budget::open(connection& link, std::string address) {
  std::unique_lock lock(mutex_);
  const auto added = entries_.emplace(entries_.end());
  added->link = link.weak_from_this();
  added->io = link.io().shared_from_this();
  added->address = std::move(address);
  const bool is_full = entries_.size() >= count_max_;
  lock.unlock();
  auto account = std::make_shared<connection_account>(shared_from_this(), added);
  account->add(connection_bytes);
  if (is_full) schedule_eviction(link.io());
  return account;
}

/// The caller may be a driver, which cannot expect its connection to end during the call.
void connection_budget::schedule_eviction(loop& io) {
  if (!is_eviction_scheduled_.exchange(true)) io.post([self = shared_from_this()] { self->evict(); });
}

void connection_budget::evict() {
  is_eviction_scheduled_ = false;
  const std::scoped_lock lock(mutex_);
  std::vector<entry*> candidates;
  std::vector<open_connection> open;
  std::size_t bytes = 0;
  for (auto& each : entries_) {
    if (each.is_evicted) continue;
    candidates.push_back(&each);
    open.push_back({each.address, each.credential, each.bytes.load()});
    bytes += open.back().bytes;
  }
  if (bytes <= bytes_max_ && open.size() < count_max_) return;
  // Freeing an eighth at once spreads the cost of the choice over many connections.
  const auto chosen = connections_to_close(open, bytes_max_ - (bytes_max_ / 8), count_max_ - 1 - (count_max_ / 8));
  for (const auto index : chosen) {
    candidates[index]->is_evicted = true;
    candidates[index]->io->post([link = candidates[index]->link] {
      if (const auto alive = link.lock(); alive && !alive->ended()) alive->end(ending::aborted);
    });
  }
  evictions_ += chosen.size();
  const auto& largest = open[chosen.front()];
  spdlog::warn("http: connections_evicted count={} client={} authenticated={} limit_bytes={}", chosen.size(),
               largest.address, !largest.credential.empty(), bytes_max_);
}

connection_account::~connection_account() {
  remove(entry_->bytes);
  const std::scoped_lock lock(budget_->mutex_);
  budget_->entries_.erase(entry_);
}

void connection_account::identify(std::string credential) {
  client_ = {entry_->address, credential};
  const std::scoped_lock lock(budget_->mutex_);
  entry_->credential = std::move(credential);
}

std::optional<held_requests::ticket> connection_account::admit(const request& head) {
  const auto weight = 1 + (connection_budget::parsed_head_bytes(head) / connection_budget::request_bytes);
  return budget_->requests_.admit(client_, static_cast<std::int32_t>(weight));
}

std::size_t connection_account::add(std::size_t bytes) {
  bytes = std::min(bytes, budget_->bytes_max_ / 4);
  entry_->bytes += bytes;
  const auto total = budget_->bytes_ += bytes;
  if (total > budget_->bytes_max_ && !entry_->is_evicted) budget_->schedule_eviction(*entry_->io);
  return bytes;
}

void connection_account::remove(std::size_t bytes) noexcept {
  entry_->bytes -= bytes;
  budget_->bytes_ -= bytes;
}

} // namespace troupe::net::http
