#include "actors/apiserver/handlers/write_pipeline.hpp"
#include "actors/framework/base/error.hpp"
#include <set>

namespace troupe::actors::apiserver {

namespace {

using policies::admission::reference;

/// The ServiceAccount of a new namespace is created a moment after it, so a missing reference is read again.
constexpr auto retry_delay = caf::timespan{std::chrono::milliseconds(50)};

} // namespace

struct write_pipeline::search {
  write_ptr x;
  callback then;
  std::vector<reference> left;
  std::set<std::pair<api::group_resource, api::object_key>> seen{}; ///< Indirect references that were read.
  bool again = false;                                               ///< This is the retry.
  bool unsure = false;                                              ///< A cache did not respond.
  std::size_t open = 0;                                             ///< The number of pending reads.
  caf::error unreadable{};                                          ///< Set if a referenced object is unreadable.
};

/// The objects that were found may refer to further objects.
void write_pipeline::follow_references(const std::shared_ptr<search>& s) {
  auto more = policies::pipeline::references_beyond(s->x->context, *s->x->body, s->x->old());
  std::erase_if(more, [&](auto& one) {
    return s->x->found.find(one.type, one.key) != nullptr || !s->seen.emplace(one.type, one.key).second;
  });
  if (more.empty()) return s->then();
  s->left = std::move(more);
  read_references(s);
}

void write_pipeline::on_reference_read(const std::shared_ptr<search>& s) {
  if (--s->open > 0) return;
  if (s->unreadable) return s->x->op->fail(s->unreadable);
  // An optional reference counts as absent only if its cache has responded.
  std::erase_if(s->left,
                [&](auto& one) { return (!one.required && !s->unsure) || s->x->found.find(one.type, one.key); });
  if (s->left.empty()) return follow_references(s);
  if (!s->again) {
    s->again = true;
    return env_.after(retry_delay, [s, this] { read_references(s); });
  }
  // A server that has just started must not say that something is missing only because it has not read it yet.
  if (s->unsure)
    return s->x->op->fail(
        api::service_unavailable("the objects that the request refers to are not loaded yet; retry in a moment"));
  s->then();
}

void write_pipeline::read_references(const std::shared_ptr<search>& s) {
  s->unsure = false;
  s->open = s->left.size();
  for (auto& one : std::vector<reference>(s->left))
    caches_.when_ready(one.type, [s, this, one] {
      auto& cache = caches_[one.type.text()];
      if (!cache) {
        s->unsure = true;
        return on_reference_read(s);
      }
      caches_.get(cache, one.key.ns, one.key.name)
          .then(
              [s, this, type = one.type](const object_handle& found) {
                if (found) {
                  s->x->found.add(type, found.pointer());
                  if (admission_view::follows(type)) view_.put(type, found.pointer());
                }
                on_reference_read(s);
              },
              [s, this](caf::error& error) {
                if (code_of(error) == errc::storage_failed) s->unreadable = error;
                s->unsure = true;
                on_reference_read(s);
              });
    });
}

std::optional<write_pipeline::references> write_pipeline::missing_references(const write& x) {
  auto missing = policies::pipeline::references_of(x.context, *x.body, x.old());
  std::erase_if(missing, [&](auto& one) { return x.found.find(one.type, one.key) != nullptr; });
  if (missing.empty() && policies::pipeline::references_beyond(x.context, *x.body, x.old()).empty()) return {};
  return missing;
}

/// Informers can lag, so this reads from the watch caches, which include every acknowledged write.
void write_pipeline::look_up(const write_ptr& x, references missing, callback then) {
  const auto s = std::make_shared<search>(search{x, std::move(then), std::move(missing)});
  s->left.empty() ? follow_references(s) : read_references(s);
}

} // namespace troupe::actors::apiserver
