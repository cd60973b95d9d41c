#include "actors/apiserver/versions.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

namespace {

namespace custom = policies::custom_resources;

void look_at_definitions(worker_state& w, std::int64_t revision, caf::timespan pause, std::function<void()> then) {
  constexpr caf::timespan pause_max = std::chrono::seconds(1);
  if (w.context->env->types()->revision() >= revision || pause > pause_max) return then();
  w.after(pause, [=, &w] { look_at_definitions(w, revision, pause * 2, then); });
}

} // namespace

bool needs_webhook(const policies::schema::descriptor& to, std::span<const object_handle> objects) {
  return to.custom &&
         std::ranges::any_of(objects, [&](auto& one) { return one && custom::needs_webhook(to, one->body()); });
}

void convert(worker_state& w, const operation_ptr& op, const policies::schema::descriptor_ptr& to,
             std::vector<object_handle> objects, on_objects then) {
  auto serve = [to, then = std::move(then)](std::vector<object_handle> all) {
    for (auto& one : all)
      one = served(*to, one);
    then(std::move(all));
  };
  if (!needs_webhook(*to, objects)) return serve(std::move(objects));
  auto review = std::make_shared<const custom::conversion_review>(
      to, std::vector<api::object_ptr>(objects.begin(), objects.end()), policies::strategy::random_uuid(w.draw));
  w.call_out(outbound::review(review->destination(), review->request(), conversion_timeout),
             [=, &w](const outbound::answer& got) {
               auto converted = review->objects(got.success());
               converted ? serve({converted->begin(), converted->end()}) : w.fail(op, converted.error());
             });
}

void await_definitions(worker_state& w, std::int64_t revision, std::function<void()> then) {
  look_at_definitions(w, revision, std::chrono::microseconds(250), std::move(then));
}

} // namespace troupe::actors::apiserver
