#include "policies/framework/controller/plan.hpp"
#include "policies/api/view.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::policies::controllers {

void plan::then(batch b) {
  if (b.size() <= steps_together_max) {
    if (!b.empty()) batches.push_back(std::move(b));
    return;
  }
  for (auto at = b.begin(); at != b.end();) {
    auto count = std::min<std::ptrdiff_t>(steps_together_max, b.end() - at);
    batches.emplace_back(std::make_move_iterator(at), std::make_move_iterator(at + count));
    at += count;
  }
}

void plan::look_again_after(api::duration delay) {
  if (!requeue_after || delay < *requeue_after) requeue_after = delay;
}

step create(api::group_resource type, json::object body) {
  step s;
  s.what = action::create;
  s.type = std::move(type);
  s.key = api::object_view(body).key();
  s.body = std::move(body);
  return s;
}

step update(api::group_resource type, json::object body, std::string subresource) {
  auto s = create(std::move(type), std::move(body));
  s.what = action::update;
  s.subresource = std::move(subresource);
  return s;
}

step update_status(api::group_resource type, const api::object& object, json::object status) {
  auto body = editable(object);
  body["status"] = std::move(status);
  return update(std::move(type), std::move(body), "status");
}

step remove(api::group_resource type, const api::object& object) {
  step s;
  s.what = action::remove;
  s.type = std::move(type);
  s.key = object.key();
  s.uid = object.uid();
  return s;
}

json::object editable(const api::object& object) { return json::object(object.body(), json::storage_ptr()); }

std::size_t copies_per_plan(const json::object& document, std::size_t count_max) {
  constexpr std::size_t bytes_max = std::size_t{1} << 20;
  return std::clamp<std::size_t>(bytes_max / json::serialize(document).size(), 1, count_max);
}

std::size_t deletions_per_plan(std::size_t objects) noexcept { return std::max(steps_together_max, objects / 32); }

std::vector<batch> slow_start(std::vector<step> steps) {
  std::vector<batch> out;
  std::size_t at = 0;
  for (std::size_t size = 1; at < steps.size(); size *= 2) {
    auto end = std::min(at + size, steps.size());
    out.emplace_back(std::make_move_iterator(steps.begin() + static_cast<std::ptrdiff_t>(at)),
                     std::make_move_iterator(steps.begin() + static_cast<std::ptrdiff_t>(end)));
    at = end;
  }
  return out;
}

} // namespace troupe::policies::controllers
