#include "actors/apiserver/type_hooks.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/validation/validate.hpp"

/// Addresses and node ports of services. All service writes of the cluster pass one worker one after another, which
/// keeps a table of what is held. Each allocation also writes the key below under the condition that it has not
/// changed: whoever allocated from an older table loses and reads it anew, so that nothing is given out twice, whatever
/// other workers do. An IPAddress that is no service's is such an allocation, too.
///
/// Addresses come from the cluster's own range. ServiceCIDRs are read only for a write that it cannot serve.
namespace troupe::actors::apiserver {

namespace {

const api::group_resource ranges_type{"", "ranges"};
const api::object_key range_key{"", "services"};

/// All objects of a type that were acknowledged; null if they cannot be read.
void list_current(worker_state& w, const api::group_resource& type,
                  std::function<void(const watch_cache::list_result*)> then) {
  w.follower.when_there(type, [=, &w] {
    auto& cache = w.caches[type.text()];
    if (!cache) return then(nullptr);
    w.self->request(cache, w.context->read_timeout, list_atom::value, share(watch_cache::list_query{}))
        .then([=](const shared<watch_cache::list_result>& all) { then(&*all); }, [=](caf::error&) { then(nullptr); });
  });
}

api::status addresses_unread() {
  return api::service_unavailable("the Service IP allocations cannot be read right now");
}

/// Reads what services and IPAddresses hold, and goes on.
void read_addresses(worker_state& w, const write_ptr& x, std::function<void(address_table)> then) {
  if (!w.store) return w.fail(x->op, addresses_unread());
  store::mvcc::range_request range;
  range.keys = {api::storage_key(ranges_type, range_key), {}};
  range.keys_only = true;
  struct reading {
    address_table table;
    int open = 2;
  };
  // The key first, then the holders: what is allocated in between shows in a key that has changed.
  w.self->request(w.store, w.context->read_timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, &w](const shared<store::mvcc::range_response>& found) {
            auto r = std::make_shared<reading>();
            r->table.known = true;
            r->table.revision = found->kvs.empty() ? 0 : found->kvs.front()->mod_revision;
            for (bool of_services : {true, false})
              list_current(w, of_services ? api::group_resource{"", "services"} : policies::strategy::addresses_type,
                           [=, &w](const watch_cache::list_result* all) {
                             r->table.known &= all != nullptr;
                             for (std::size_t i = 0; all && i < all->items.size(); ++i)
                               of_services ? r->table.held.add(all->items[i]->body())
                                           : policies::strategy::hold_address(r->table.held, *all->items[i]);
                             if (--r->open > 0) return;
                             r->table.known ? then(std::move(r->table)) : w.fail(x->op, addresses_unread());
                           });
          },
          [=, &w](caf::error& e) { w.fail(x->op, e); });
}

policies::strategy::address_rules address_rules_of(const write_ptr& x) {
  auto* old = x->current ? &x->current->body() : nullptr;
  return [=](auto& service) { return policies::validation::validate_service_addresses(service, old); };
}

void commit_addresses(worker_state& w, const write_ptr& x, std::int64_t revision) {
  x->op->also.push_back({ranges_type, range_key, revision, {}});
  proceed(w, x);
}

/// `refusal` is what the cluster's own range says.
void draw_from_other_ranges(worker_state& w, const write_ptr& x, const api::status& refusal) {
  list_current(w, policies::strategy::ranges_type, [=, &w](const watch_cache::list_result* all) {
    if (!all) return w.fail(x->op, addresses_unread());
    std::vector<api::object_ptr> ranges;
    for (auto& each : all->items)
      ranges.push_back(each.pointer());
    auto ok =
        policies::strategy::allocate_in_ranges(*x->body, x->current ? &x->current->body() : nullptr, w.addresses.held,
                                               w.context->services, ranges, w.draw, address_rules_of(x));
    if (!ok || !*ok) return w.fail(x->op, ok ? ok->error() : refusal);
    commit_addresses(w, x, w.addresses.revision);
  });
}

void draw_afresh(worker_state& w, const write_ptr& x);

/// `fresh`: the table was read for this write.
void draw_addresses(worker_state& w, const write_ptr& x, bool fresh) {
  auto before = *x->body;
  auto ok = policies::strategy::allocate_service(*x->body, x->current ? &x->current->body() : nullptr, w.addresses.held,
                                                 w.context->services, w.draw, address_rules_of(x));
  if (ok) return commit_addresses(w, x, w.addresses.revision);
  *x->body = std::move(before);
  // A service that somebody else removed may still be in an older table.
  fresh ? draw_from_other_ranges(w, x, ok.error()) : draw_afresh(w, x);
}

void draw_afresh(worker_state& w, const write_ptr& x) {
  read_addresses(w, x, [=, &w](address_table table) {
    w.addresses = std::move(table);
    draw_addresses(w, x, true);
  });
}

} // namespace

void allocate(worker_state& w, const write_ptr& x) {
  w.addresses.known ? draw_addresses(w, x, false) : draw_afresh(w, x);
}

void confirm_addresses(worker_state& w, const write_ptr& x) {
  auto& also = x->op->also;
  if (also.empty() || x->op->type->storage.text() != "services" || !w.addresses.known) return;
  if (also.front().expected_revision == w.addresses.revision) return;
  auto again = *x->body;
  if (policies::strategy::allocate_service(again, x->current ? &x->current->body() : nullptr, w.addresses.held,
                                           w.context->services, w.draw, address_rules_of(x)))
    also.front().expected_revision = w.addresses.revision;
}

void take_address(worker_state& w, const write_ptr& x) {
  if (x->current || policies::strategy::is_of_service(*x->body)) return proceed(w, x);
  read_addresses(w, x, [=, &w](const address_table& table) {
    // The object of a service that has it may be yet to come.
    auto address = api::string_at(*x->body, {"metadata", "name"});
    if (policies::strategy::is_held(table.held, address))
      return w.fail(x->op, api::already_exists(policies::strategy::addresses_type, address));
    commit_addresses(w, x, table.revision);
  });
}

void note_addresses(worker_state& w, const write_intent& intent, const operation& op, std::int64_t revision) {
  if (!w.addresses.known) return;
  if (intent.before) w.addresses.held.remove(intent.before->body());
  if (intent.body) w.addresses.held.add(*intent.body);
  if (!op.also.empty()) w.addresses.revision = revision;
}

void forget_addresses(worker_state& w) { w.addresses.known = false; }

} // namespace troupe::actors::apiserver
