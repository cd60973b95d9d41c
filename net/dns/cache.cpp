#include "net/dns/cache.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::net::dns {

namespace {

constexpr std::uint32_t ttl_min = 5, ttl_max = 30;

std::string key_of(const question& q) {
  return fmt::format("{}/{}/{}", text::lower(q.name), static_cast<unsigned>(q.kind), q.klass);
}

bool is_denial(const message& m) { return m.code != rcode::no_error || m.answers.empty(); }

/// In seconds; 0 if the response must not be cached.
std::uint32_t lifetime_of(const message& m) {
  if (m.truncated || m.questions.size() != 1) return 0;
  if (m.code == rcode::server_failure) return ttl_min;
  if (m.code != rcode::no_error && m.code != rcode::name_error) return 0;
  auto out = ttl_max;
  for (auto& r : m.answers)
    out = std::min(out, r.ttl);
  bool has_soa = false;
  for (auto& r : m.authorities) {
    if (r.kind != type::soa || r.data.size() < 4) continue;
    std::uint32_t minimum = 0;
    for (auto b : std::span(r.data).last(4))
      minimum = minimum << 8 | b;
    out = std::min({out, r.ttl, minimum});
    has_soa = true;
  }
  return is_denial(m) && !has_soa ? 0 : std::max(out, ttl_min);
}

void set_ttls(message& m, std::uint32_t seconds) {
  for (auto* section : {&m.answers, &m.authorities, &m.additionals})
    for (auto& r : *section)
      r.ttl = seconds;
}

std::size_t memory_of(const message& m) {
  auto out = sizeof m;
  for (auto* section : {&m.answers, &m.authorities, &m.additionals})
    for (auto& r : *section)
      out += sizeof r + r.name.size() + r.data.size();
  return out;
}

} // namespace

void cache::erase(std::list<entry>::iterator at) {
  auto& part = partitions_[at->denial];
  part.bytes -= at->bytes;
  index_.erase(at->key);
  part.order.erase(at);
}

message cache::put(message answer, time now) {
  const auto seconds = lifetime_of(answer);
  if (seconds == 0) return answer;
  set_ttls(answer, seconds);
  auto key = key_of(answer.questions[0]);
  if (auto old = index_.find(key); old != index_.end()) erase(old->second);
  const bool denial = is_denial(answer);
  auto& part = partitions_[denial];
  part.order.push_front({key, answer, now + std::chrono::seconds(seconds), memory_of(answer), denial});
  part.bytes += part.order.front().bytes;
  index_[std::move(key)] = part.order.begin();
  while (part.order.size() > max_ || part.bytes > bytes_max)
    erase(std::prev(part.order.end()));
  return answer;
}

std::optional<message> cache::find(const question& q, time now) {
  auto found = index_.find(key_of(q));
  if (found == index_.end()) return std::nullopt;
  auto at = found->second;
  if (now >= at->until) {
    erase(at);
    return std::nullopt;
  }
  auto& order = partitions_[at->denial].order;
  order.splice(order.begin(), order, at);
  auto out = at->answer;
  set_ttls(out, static_cast<std::uint32_t>(std::chrono::ceil<std::chrono::seconds>(at->until - now).count()));
  return out;
}

} // namespace troupe::net::dns
