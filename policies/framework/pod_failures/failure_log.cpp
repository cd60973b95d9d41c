#include "policies/framework/pod_failures/failure_log.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pod_failures {

namespace {

/// The factor covers spare capacity and the owner's map node.
std::size_t bytes_of(const std::string& owner, const failure& entry) {
  return 2 * sizeof entry + owner.size() + entry.key.size() + entry.subject.size() + entry.detail.size();
}

} // namespace

void failure_buffer::add(const std::string& owner, failure entry, moment now) {
  entry.first = entry.previous = entry.last = now;
  if (const auto* earlier = find(owner, entry.kind, entry.key); earlier && now - earlier->last <= retention) {
    const auto seconds = [&](moment time) { return (time - earlier->first) / std::chrono::seconds(1); };
    entry.first = earlier->first;
    const bool is_repetition = seconds(now) > seconds(earlier->last);
    entry.count = earlier->count + (is_repetition ? 1 : 0);
    entry.previous = is_repetition ? earlier->last : earlier->previous;
  }
  const auto kind = entry.kind;
  erase(owner, kind, entry.key);
  bytes_ += bytes_of(owner, entry);
  const auto own = owners_.try_emplace(owner).first;
  own->second.push_back(std::move(entry));
  if (static_cast<std::size_t>(std::ranges::count(own->second, kind, &failure::kind)) > per_kind_max)
    remove(own, *std::ranges::find(own->second, kind, &failure::kind));
  if (bytes_ > bytes_max_) expire(now);
  while (bytes_ > bytes_max_) {
    const auto largest = std::ranges::max_element(
        owners_, {}, [now](const auto& each) { return std::pair(each.second.size(), now - each.second.front().last); });
    remove(largest, largest->second.front());
  }
}

void failure_buffer::remove(owner_map::iterator owner, const failure& entry) {
  auto& entries = owner->second;
  bytes_ -= bytes_of(owner->first, entry);
  entries.erase(entries.begin() + (&entry - entries.data()));
  if (entries.capacity() > 2 * entries.size()) entries.shrink_to_fit();
  if (entries.empty()) owners_.erase(owner);
}

void failure_buffer::erase(const std::string& owner, failure_kind kind, std::string_view key) {
  if (const auto* entry = find(owner, kind, key)) remove(owners_.find(owner), *entry);
}

void failure_buffer::erase(const std::string& owner) {
  for (const auto& entry : of(owner))
    bytes_ -= bytes_of(owner, entry);
  owners_.erase(owner);
}

void failure_buffer::expire(moment now) {
  for (auto next = owners_.begin(); next != owners_.end();) {
    const auto owner = next++;
    for (auto left = owner->second.size(); left > 0 && now - owner->second.front().last > retention; --left)
      remove(owner, owner->second.front());
  }
}

const failure* failure_buffer::find(const std::string& owner, failure_kind kind, std::string_view key) const {
  for (const auto& entry : of(owner))
    if (entry.kind == kind && entry.key == key) return &entry;
  return nullptr;
}

std::span<const failure> failure_buffer::of(const std::string& owner) const {
  const auto found = owners_.find(owner);
  if (found == owners_.end()) return {};
  return found->second;
}

namespace {

/// A search that has not succeeded after this time has failed. Some resolvers never query the bare name.
constexpr std::chrono::seconds search_timeout{6};
constexpr std::size_t field_bytes_max = 253;

bool remove_domain(std::string_view& name, std::string_view domain) {
  if (name.size() <= domain.size() + 1 || !name.ends_with(domain) || name[name.size() - domain.size() - 1] != '.')
    return false;
  name.remove_suffix(domain.size() + 1);
  return true;
}

/// Returns the part that all queries of one search have in common: "db" for "db.shop.svc.cluster.local" in the
/// namespace "shop". The name can itself end with a search domain or with the start of one, as "db.shop" does.
std::string_view search_key(std::string_view name, const std::vector<std::string>& searches) {
  for (auto before = name.size() + 1; name.size() < before;) {
    before = name.size();
    for (const std::string_view domain : searches) {
      remove_domain(name, domain);
      for (const auto& parent : searches)
        if (auto start = domain; remove_domain(start, parent)) remove_domain(name, start);
    }
  }
  return name;
}

std::int64_t age_ms(moment time, moment now) { return (now - time) / std::chrono::milliseconds(1); }

reported_failure report_failure(const failure& entry, moment now) {
  return {.kind = static_cast<int>(entry.kind == failure_kind::search ? failure_kind::lookup : entry.kind),
          .subject = entry.subject,
          .detail = entry.detail,
          .count = entry.count,
          .first_age_ms = age_ms(entry.first, now),
          .previous_age_ms = age_ms(entry.previous, now),
          .last_age_ms = age_ms(entry.last, now)};
}

} // namespace

void failure_log::assign(const std::string& uid, const std::vector<std::string>& ips,
                         const std::vector<std::string>& searches, moment now) {
  std::erase_if(leases_, [&](const auto& each) { return each.second.uid == uid; });
  const bool has_ipv4 = std::ranges::count(ips, text::ip_family::ipv4, text::family_of) > 0;
  address_lease lease{uid, {}, has_ipv4 ? text::ip_family::ipv4 : text::ip_family::ipv6, now};
  for (const auto& domain : searches)
    lease.searches.push_back(text::lower(text::trim(domain, ".")));
  for (const auto& ip : ips)
    if (const auto address = text::parse_ip(ip)) leases_.insert_or_assign(*address, lease);
}

void failure_log::release(std::string_view uid, moment now) {
  for (auto& [address, lease] : leases_)
    if (lease.uid == uid && !lease.until) lease.until = now;
}

void failure_log::forget(const std::string& uid) {
  std::erase_if(leases_, [&](const auto& each) { return each.second.uid == uid; });
  by_uid_.erase(uid);
}

const failure_log::address_lease* failure_log::holder_of(const text::ip_address& address) const {
  const auto found = leases_.find(address);
  return found == leases_.end() || found->second.until ? nullptr : &found->second;
}

void failure_log::add_lookup(const text::ip_address& client, std::string_view query, text::ip_family family,
                             std::string_view error, moment now) {
  const auto* pod = holder_of(client);
  if (!pod || (error.empty() ? by_uid_.of(pod->uid).empty() : family != pod->family)) return;
  const auto name = text::lower(query.substr(0, field_bytes_max));
  const std::string key(search_key(name, pod->searches));
  if (error.empty()) {
    by_uid_.erase(pod->uid, failure_kind::search, key);
    return by_uid_.erase(pod->uid, failure_kind::lookup, key);
  }
  const auto add = [&](failure_kind kind, std::string_view subject) {
    by_uid_.add(pod->uid, {kind, key, std::string(subject), std::string(error)}, now);
  };
  const auto* search = by_uid_.find(pod->uid, failure_kind::search, key);
  std::string_view stem = name;
  const auto domain = std::ranges::find_if(pod->searches, [&](const auto& each) { return remove_domain(stem, each); });
  if (domain == pod->searches.end() || (search && search->subject == name)) {
    // A resolver ends its search with the name that the application gave it.
    by_uid_.erase(pod->uid, failure_kind::search, key);
    add(failure_kind::lookup, name);
  } else if (domain == pod->searches.begin()) {
    add(failure_kind::search, stem);
  } else if (search) {
    add(failure_kind::search, search->subject);
  } else if (stem.find('.') != std::string_view::npos) {
    // For a single label, BusyBox's nslookup queries the other domains even if the first has the name.
    add(failure_kind::search, name);
  }
}

void failure_log::add_denial(const std::string& uid, api::json::object attributes, moment now) {
  std::string key;
  for (auto& field : attributes) {
    // The pod chooses this text, and it is shown in terminals.
    auto value = text::percent_encode(field.value().as_string(), [](char c) { return c >= ' ' && c <= '~'; });
    value.resize(std::min(value.size(), field_bytes_max));
    if (field.key() != "name") key.append(value).push_back(' ');
    field.value() = value;
  }
  by_uid_.add(uid, {failure_kind::request, std::move(key), api::json::serialize(attributes)}, now);
}

void failure_log::add_drop(const dropped_connection& drop, moment now) {
  const auto entry = [&](failure_kind kind, const text::ip_address& peer) {
    return failure{kind, fmt::format("{} {}", peer.to_string(), drop.port), peer.to_string(), drop.port};
  };
  const auto* pod = holder_of(drop.by_egress ? drop.source : drop.destination);
  if (!pod) return;
  if (drop.by_egress) return by_uid_.add(pod->uid, entry(failure_kind::egress, drop.destination), now);
  auto incoming = entry(failure_kind::incoming, drop.source);
  incoming.key = incoming.subject; // A client that tries many ports must not displace the other clients.
  by_uid_.add(pod->uid, std::move(incoming), now);
  by_address_.add(drop.source.to_string(), entry(failure_kind::ingress, drop.destination), now);
}

failure_report failure_log::report(const api::keyed_documents<pod_addresses>& pods, moment now) {
  by_uid_.expire(now);
  by_address_.expire(now);
  failure_report out{.serves_dns = serves_dns, .drop_error = drop_error};
  for (const auto& [uid, addresses] : pods) {
    pod_report pod;
    for (const auto& entry : by_uid_.of(uid))
      if (entry.kind != failure_kind::search ||
          (now - entry.first >= search_timeout && !by_uid_.find(uid, failure_kind::lookup, entry.key)))
        pod.failures.push_back(report_failure(entry, now));
    for (const auto& ip : addresses.ips) {
      const auto address = text::parse_ip(ip).value_or(text::ip_address());
      for (const auto& entry : by_address_.of(address.to_string()))
        pod.failures.push_back(report_failure(entry, now));
      const auto lease = leases_.find(address);
      if (lease == leases_.end() || lease->second.uid != uid) continue;
      pod.assigned_age_ms = age_ms(lease->second.since, now);
      if (const auto until = lease->second.until) pod.released_age_ms = age_ms(*until, now);
    }
    if (!pod.failures.empty() || pod.assigned_age_ms) out.pods.emplace_back(uid, std::move(pod));
  }
  return out;
}

} // namespace troupe::policies::pod_failures
