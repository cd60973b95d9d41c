#include "actors/apiserver/handlers/write.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/authorization/escalation.hpp"

/// Whether the sender may give away what a role or binding gives.
namespace troupe::actors::apiserver {

namespace {

/// What was acknowledged counts, though it may still be on its way here: every informer sends what it has before it
/// says that it is up to date.
void read_rights(worker_state& w, const operation_ptr& op, std::function<void()> then) {
  auto open = std::make_shared<std::size_t>(access_view::types().size());
  auto failure = std::make_shared<caf::error>();
  auto next = [=, &w] {
    if (--*open > 0) return;
    if (*failure) return w.fail(op, *failure);
    then();
  };
  for (auto& type : access_view::types()) {
    auto& from = w.access.informers[type];
    if (!from) {
      *failure = make_error(errc::unavailable, "the informer of " + type.text());
      next();
      continue;
    }
    w.self->request(from, w.context->read_timeout, read_atom::value, std::int64_t{-1})
        .then([=](std::int64_t) { next(); },
              [=](caf::error& e) {
                *failure = std::move(e);
                next();
              });
  }
}

api::result<void> judge(const worker_state& w, const write& x) {
  auto& c = *x.op->what;
  policies::authorization::user who{c.who.name, c.who.uid, c.who.groups};
  return policies::authorization::check_escalation({who, x.op->type->storage.resource,
                                                    x.op->type->namespaced ? c.ns : std::string_view(), c.name, *x.body,
                                                    x.current ? &x.current->body() : nullptr},
                                                   w.rights());
}

} // namespace

void check_grant(worker_state& w, const write_ptr& x) {
  if (judge(w, *x)) return proceed(w, x);
  read_rights(w, x->op, [&w, x] {
    if (auto ok = judge(w, *x); !ok) return w.fail(x->op, ok.error());
    proceed(w, x);
  });
}

} // namespace troupe::actors::apiserver
