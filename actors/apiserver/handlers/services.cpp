#include "actors/apiserver/handlers/services.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/validation/validate.hpp"

namespace troupe::actors::apiserver {

namespace {

const api::group_resource ranges_type{"", "ranges"};
const api::object_key range_key{"", "services"};
const watch_cache::list_query all_objects{};

api::status addresses_unread() {
  return api::service_unavailable("the Service IP allocations cannot be read right now");
}

policies::strategy::address_rules address_rules_of(const write& x) {
  const auto* old = x.old_body();
  return [=](auto& service) { return policies::validation::validate_service_addresses(service, old); };
}

void write_shared_key(const write& x, std::int64_t revision) {
  x.op->also.push_back({ranges_type, range_key, revision, {}});
}

} // namespace

/// Reads the allocations of all Services and IPAddresses.
task<address_allocator::address_table> address_allocator::load() {
  const auto member = stores_.first();
  if (!member) throw status_error{addresses_unread()};
  store::mvcc::range_request range;
  range.keys.key = api::storage_key(ranges_type, range_key);
  range.keys_only = true;
  // Read the shared key first, so that an allocation between the reads causes a conflict.
  const auto found = co_await stores_.range(member, range);
  address_table table;
  table.known = true;
  table.revision = found->kvs.empty() ? 0 : found->kvs.front()->mod_revision;
  std::vector<task<>> lists;
  lists.push_back(load_type({"", "services"}, table));
  lists.push_back(load_type(policies::strategy::addresses_type, table));
  co_await when_all(std::move(lists));
  co_return table;
}

task<> address_allocator::load_type(api::group_resource type, address_table& table) {
  const auto all = co_await caches_.try_list(type, all_objects);
  if (!all) throw status_error{addresses_unread()};
  for (const auto& item : all->items)
    is_service(type) ? table.held.add(item->body()) : policies::strategy::hold_address(table.held, *item);
}

bool address_allocator::try_allocate(write& x) {
  if (!table_.known) return false;
  auto before = *x.body;
  const auto ok = policies::strategy::allocate_service(*x.body, x.old_body(), table_.held, env_.config().services,
                                                       env_.random(), address_rules_of(x));
  if (ok)
    write_shared_key(x, table_.revision);
  else
    *x.body = std::move(before);
  return ok.has_value();
}

task<> address_allocator::allocate(write& x) {
  // An old table may still hold a Service that another server has deleted.
  table_ = co_await load();
  if (try_allocate(x)) co_return;
  const auto all = co_await caches_.try_list(policies::strategy::ranges_type, all_objects);
  if (!all) throw status_error{addresses_unread()};
  const std::vector<api::object_ptr> ranges(all->items.begin(), all->items.end());
  const auto network = policies::strategy::with_ranges(env_.config().services, ranges);
  value_or_throw(policies::strategy::allocate_service(*x.body, x.old_body(), table_.held, network, env_.random(),
                                                      address_rules_of(x)));
  write_shared_key(x, table_.revision);
}

void address_allocator::confirm(write& x) {
  auto& also = x.op->also;
  if (also.empty() || !is_service(x.op->type->storage) || !table_.known) return;
  if (also.front().expected_revision == table_.revision) return;
  auto again = *x.body;
  if (policies::strategy::allocate_service(again, x.old_body(), table_.held, env_.config().services, env_.random(),
                                           address_rules_of(x)))
    also.front().expected_revision = table_.revision;
}

task<> address_allocator::reserve(write& x) {
  if (x.current || policies::strategy::is_of_service(*x.body)) co_return;
  const auto table = co_await load();
  // A Service may hold the address before its IPAddress exists.
  const auto address = api::string_at(*x.body, {"metadata", "name"});
  if (policies::strategy::is_held(table.held, address))
    throw status_error{api::already_exists(policies::strategy::addresses_type, address)};
  write_shared_key(x, table.revision);
}

void address_allocator::on_commit(const operation& op, const write_intent& intent, std::int64_t revision) {
  if (!table_.known || !is_service(op.type->storage)) return;
  if (intent.before) table_.held.remove(intent.before->body());
  if (intent.body) table_.held.add(*intent.body);
  if (!op.also.empty()) table_.revision = revision;
}

} // namespace troupe::actors::apiserver
