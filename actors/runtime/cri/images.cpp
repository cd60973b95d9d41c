#include "actors/runtime/cri/images.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/image_import.hpp"

namespace troupe::actors::cri {

namespace {

using runtime::disk_usage;
using runtime::image_info;

/// A null handle for an image that is not there.
outcome<shared<image_info>> handle_of(outcome<std::optional<image_info>> found) {
  if (!found) return tl::unexpected(std::move(found.error()));
  auto& image = *found;
  return image ? share(std::move(*image)) : shared<image_info>{};
}

} // namespace

runtime::images_actor::behavior_type images(runtime::images_state::self_pointer self, const std::string& endpoint,
                                            const environment_ptr& env, std::uint32_t pulls) {
  auto* state = &self->state;
  const auto client = std::make_shared<net::cri::client>(endpoint);
  state->pool.emplace(self, env, pulls + runtime::images_state::spare_workers);
  tell_state(self, [state] { return state->pool->describe(); });
  return {
      [=](load_atom, const std::string& path) {
        return state->in_lane<std::vector<std::string>>("load", [=] { return import_image(endpoint, path); });
      },
      [=](list_atom) {
        return state->in_lane<shared<image_list>>("read", [=] {
          return list_images(*client).map([](auto&& all) { return share(std::forward<decltype(all)>(all)); });
        });
      },
      [=](runtime::pull_atom, const shared<runtime::pull_request>& request) {
        return state->in_lane<shared<image_info>>(request->image,
                                                  [=] { return handle_of(pull_image(*client, *request)); });
      },
      [](stats_atom, const std::string&) { return runtime::pull_progress{}; },
      [=](status_atom, const std::string& name) {
        return state->in_lane<shared<image_info>>("read", [=] { return handle_of(find_image(*client, name)); });
      },
      [=](remove_atom, const std::string& name) {
        return state->in_lane<void>("remove", [=] { return remove_image(*client, name); });
      },
      [=](stats_atom) { return state->in_lane<disk_usage>("usage", [=] { return usage_of_images(*client); }); },
      [=](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        state->pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::cri
