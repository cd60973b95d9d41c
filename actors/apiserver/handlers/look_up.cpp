#include "actors/apiserver/handlers/write.hpp"
#include <set>

/// What admission is going to look at by name and no informer has shown yet may just be on its way: the watch cache
/// knows all that was acknowledged.
namespace troupe::actors::apiserver {

namespace {

using policies::admission::reference;

/// Accounts of a new namespace are made a moment after it: who needs one looks again so much later.
constexpr auto second_look = caf::timespan{std::chrono::milliseconds(50)};

struct search {
  write_ptr x;
  std::vector<reference> left;
  std::set<std::pair<api::group_resource, api::object_key>> seen{}; ///< asked for because others led there
  bool again = false;                                               ///< this is the second look
  bool unsure = false;                                              ///< somebody did not answer
  std::size_t open = 0;                                             ///< questions under way
};

void look(worker_state& w, const std::shared_ptr<search>& s);

/// What was found may lead to more.
void look_further(worker_state& w, const std::shared_ptr<search>& s) {
  auto more = policies::pipeline::references_beyond(s->x->context, *s->x->body, s->x->current.pointer().get());
  std::erase_if(more, [&](auto& one) {
    return s->x->found.find(one.type, one.key) != nullptr || !s->seen.emplace(one.type, one.key).second;
  });
  if (more.empty()) return proceed(w, s->x);
  s->left = std::move(more);
  look(w, s);
}

void answered(worker_state& w, const std::shared_ptr<search>& s) {
  if (--s->open > 0) return;
  std::erase_if(s->left, [&](auto& one) { return !one.required || s->x->found.find(one.type, one.key); });
  if (s->left.empty()) return look_further(w, s);
  if (!s->again) {
    s->again = true;
    return w.after(second_look, [s, &w] { look(w, s); });
  }
  // A server that has just started must not say that something is missing only because it has not read it yet.
  if (s->unsure)
    return w.fail(s->x->op, api::service_unavailable(
                                "the objects that the request refers to are not loaded yet; retry in a moment"));
  proceed(w, s->x);
}

void look(worker_state& w, const std::shared_ptr<search>& s) {
  s->unsure = false;
  s->open = s->left.size();
  for (auto& one : std::vector<reference>(s->left))
    w.follower.when_there(one.type, [s, &w, one] {
      auto& cache = w.caches[one.type.text()];
      if (!cache) {
        s->unsure = true;
        return answered(w, s);
      }
      w.self->request(cache, w.context->read_timeout, read_atom::value, one.key.ns, one.key.name, std::int64_t{-1})
          .then(
              [s, &w, type = one.type](const object_handle& found) {
                if (found) {
                  s->x->found.add(type, found.pointer());
                  if (admission_view::follows(type)) w.view.put(type, found.pointer());
                }
                answered(w, s);
              },
              [s, &w](caf::error&) {
                s->unsure = true;
                answered(w, s);
              });
    });
}

} // namespace

void look_up(worker_state& w, const write_ptr& x) {
  auto wanted = policies::pipeline::references_of(x->context, *x->body, x->current.pointer().get());
  std::erase_if(wanted, [&](auto& one) { return x->found.find(one.type, one.key) != nullptr; });
  if (wanted.empty() && policies::pipeline::references_beyond(x->context, *x->body, x->current.pointer().get()).empty())
    return proceed(w, x); // As most.
  auto s = std::make_shared<search>();
  s->left = std::move(wanted);
  s->x = x;
  s->left.empty() ? look_further(w, s) : look(w, s);
}

} // namespace troupe::actors::apiserver
