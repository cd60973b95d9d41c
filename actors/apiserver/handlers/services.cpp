#include "actors/apiserver/handlers/services.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/validation/validate.hpp"

namespace troupe::actors::apiserver {

namespace {

const api::group_resource ranges_type{"", "ranges"};
const api::object_key range_key{"", "services"};

api::status addresses_unread() {
  return api::service_unavailable("the Service IP allocations cannot be read right now");
}

policies::strategy::address_rules address_rules_of(const write_ptr& x) {
  const auto* old = x->old_body();
  return [=](auto& service) { return policies::validation::validate_service_addresses(service, old); };
}

void write_shared_key(const write& x, std::int64_t revision) {
  x.op->also.push_back({ranges_type, range_key, revision, {}});
}

} // namespace

/// Reads the allocations of all Services and IPAddresses.
void address_allocator::load(const write_ptr& x, const std::function<void(address_table)>& then) {
  const auto member = stores_.first();
  if (!member) return x->op->fail(addresses_unread());
  store::mvcc::range_request range;
  range.keys = {api::storage_key(ranges_type, range_key), {}};
  range.keys_only = true;
  struct reading {
    address_table table;
    int open = 2;
  };
  // Read the shared key first, so that an allocation between the reads causes a conflict.
  env_.self()
      ->request(member, env_.config().read_timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, this](const shared<store::mvcc::range_response>& found) {
            auto r = std::make_shared<reading>();
            r->table.known = true;
            r->table.revision = found->kvs.empty() ? 0 : found->kvs.front()->mod_revision;
            for (bool of_services : {true, false})
              caches_.try_list(of_services ? api::group_resource{"", "services"} : policies::strategy::addresses_type,
                               {}, [=](const watch_cache::list_result* all) {
                                 r->table.known &= all != nullptr;
                                 for (std::size_t i = 0; all && i < all->items.size(); ++i)
                                   of_services ? r->table.held.add(all->items[i]->body())
                                               : policies::strategy::hold_address(r->table.held, *all->items[i]);
                                 if (--r->open > 0) return;
                                 r->table.known ? then(std::move(r->table)) : x->op->fail(addresses_unread());
                               });
          },
          [=](caf::error& e) { x->op->fail(e); });
}

api::result<void> address_allocator::allocate_from_table(const write_ptr& x) {
  auto before = *x->body;
  auto ok = policies::strategy::allocate_service(*x->body, x->old_body(), table_.held, env_.config().services,
                                                 env_.random(), address_rules_of(x));
  if (ok)
    write_shared_key(*x, table_.revision);
  else
    *x->body = std::move(before);
  return ok;
}

void address_allocator::allocate(const write_ptr& x, const callback& then) {
  if (table_.known && allocate_from_table(x)) return then();
  // An old table may still hold a Service that another server has deleted.
  load(x, [=, this](address_table table) {
    table_ = std::move(table);
    allocate_from_table(x) ? then() : allocate_from_service_cidrs(x, then);
  });
}

void address_allocator::allocate_from_service_cidrs(const write_ptr& x, const callback& then) {
  caches_.try_list(policies::strategy::ranges_type, {}, [=, this](const watch_cache::list_result* all) {
    if (!all) return x->op->fail(addresses_unread());
    const std::vector<api::object_ptr> ranges(all->items.begin(), all->items.end());
    const auto network = policies::strategy::with_ranges(env_.config().services, ranges);
    const auto ok = policies::strategy::allocate_service(*x->body, x->old_body(), table_.held, network, env_.random(),
                                                         address_rules_of(x));
    if (!ok) return x->op->fail(ok.error());
    write_shared_key(*x, table_.revision);
    then();
  });
}

void address_allocator::confirm(const write_ptr& x) {
  auto& also = x->op->also;
  if (also.empty() || !is_service(x->op->type->storage) || !table_.known) return;
  if (also.front().expected_revision == table_.revision) return;
  auto again = *x->body;
  if (policies::strategy::allocate_service(again, x->old_body(), table_.held, env_.config().services, env_.random(),
                                           address_rules_of(x)))
    also.front().expected_revision = table_.revision;
}

void address_allocator::reserve(const write_ptr& x, const callback& then) {
  if (x->current || policies::strategy::is_of_service(*x->body)) return then();
  load(x, [=](const address_table& table) {
    // A Service may hold the address before its IPAddress exists.
    auto address = api::string_at(*x->body, {"metadata", "name"});
    if (policies::strategy::is_held(table.held, address))
      return x->op->fail(api::already_exists(policies::strategy::addresses_type, address));
    write_shared_key(*x, table.revision);
    then();
  });
}

void address_allocator::on_commit(const operation& op, const write_intent& intent, std::int64_t revision) {
  if (!table_.known || !is_service(op.type->storage)) return;
  if (intent.before) table_.held.remove(intent.before->body());
  if (intent.body) table_.held.add(*intent.body);
  if (!op.also.empty()) table_.revision = revision;
}

} // namespace troupe::actors::apiserver
