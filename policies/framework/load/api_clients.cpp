#include "policies/framework/load/api_clients.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <functional>
#include <utility>

namespace troupe::policies::inspection {

namespace {

std::size_t combined_hash(std::initializer_list<std::string_view> parts) {
  std::size_t out = 0;
  for (const auto part : parts)
    out = (out * 31) + std::hash<std::string_view>()(part);
  return out;
}

std::string bounded_name(std::string_view name) {
  return std::string(text::first_bytes(name, api_client_counter::text_bytes_max));
}

std::string resource_label(const served_request& request) {
  auto out = bounded_name(request.resource);
  if (!request.group.empty()) out += "." + bounded_name(request.group);
  if (!request.subresource.empty()) out += "/" + bounded_name(request.subresource);
  return bounded_name(out);
}

/// Adds `weight` to the slot with this hash. If there is none, `create` fills a new slot or the lightest one.
template <class Slot, class Create>
auto& ranked_value(std::vector<Slot>& slots, std::size_t slots_max, std::size_t hash, std::uint64_t weight,
                   const Create& create) {
  auto found = std::ranges::find(slots, hash, &Slot::hash);
  if (found == slots.end()) {
    found = slots.size() < slots_max ? slots.emplace(found) : std::ranges::min_element(slots, {}, &Slot::rank);
    found->hash = hash;
    found->value = create();
  }
  found->rank += weight;
  return found->value;
}

} // namespace

void client_load::add(const client_load& other) {
  load.add(other.load);
  failed += other.failed;
  for (const auto& each : other.operations) {
    const auto known = std::ranges::find_if(
        operations, [&](const auto& own) { return own.verb == each.verb && own.resource == each.resource; });
    known == operations.end() ? operations.push_back(each) : known->load.add(each.load);
  }
}

void api_client_counter::advance(instant now) {
  if (!window_start_) window_start_ = period_start_ = now;
  const auto passed = (now - period_start_) / period_length;
  if (passed < 1) return;
  periods_[0] = std::exchange(periods_[1], {});
  if (passed > 1) periods_[0] = {};
  period_start_ += passed * period_length;
  window_start_ = period_start_ - period_length;
}

void api_client_counter::add(const served_request& request, instant now) {
  advance(now);
  const request_load load{1, static_cast<std::uint64_t>(std::max<std::int64_t>(request.duration.count(), 0))};
  auto& current = periods_[1];
  current.total.add(load);
  auto& client = ranked_value(current.clients, clients_max, combined_hash({request.user}), load.weight(),
                              [&] { return counted_client{.totals = {.user = bounded_name(request.user)}}; });
  client.totals.load.add(load);
  if (request.code >= 400) ++client.totals.failed;
  const auto hash = combined_hash({request.verb, request.resource, request.group, request.subresource});
  const auto new_operation = [&] { return operation_load{bounded_name(request.verb), resource_label(request)}; };
  ranked_value(client.operations, operations_max, hash, load.weight(), new_operation).load.add(load);
}

api_load api_client_counter::report(instant now) {
  if (!window_start_) return {};
  advance(now);
  const auto window = std::max<std::chrono::nanoseconds>(now - window_start_.value_or(now), std::chrono::seconds(1));
  api_load out{.window_ns = static_cast<std::uint64_t>(window.count())};
  for (const auto& each : periods_) {
    out.total.add(each.total);
    for (const auto& counted : each.clients) {
      auto client = counted.value.totals;
      for (const auto& operation : counted.value.operations)
        client.operations.push_back(operation.value);
      const auto known = std::ranges::find(out.clients, client.user, &client_load::user);
      known == out.clients.end() ? out.clients.push_back(std::move(client)) : known->add(client);
    }
  }
  std::ranges::stable_sort(out.clients, std::greater(), [](const client_load& each) { return each.load.weight(); });
  return out;
}

} // namespace troupe::policies::inspection
