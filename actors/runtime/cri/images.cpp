#include "actors/runtime/cri/images.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/image_import.hpp"

namespace troupe::actors::cri {

namespace {

using runtime::disk_usage;
using runtime::image_info;

/// Runs `verb` in a lane and answers with what it gives.
template <class T, class Verb> caf::result<T> ask(images_state& s, const std::string& lane, Verb verb) {
  auto answer = s.self->make_promise<T>();
  s.pool->submit(lane, [=, client = s.client]() -> std::function<std::function<void()>()> {
    return [=]() -> std::function<void()> {
      auto done = verb(*client);
      return [=]() mutable {
        if (!done)
          answer.deliver(make_error(errc::runtime_failed, done.error()));
        else if constexpr (std::is_same_v<T, void>)
          answer.deliver();
        else
          answer.deliver(*done);
      };
    };
  });
  return answer;
}

/// A null handle for an image that is not there.
outcome<shared<image_info>> handle_of(outcome<std::optional<image_info>> found) {
  if (!found) return tl::unexpected(std::move(found.error()));
  return *found ? share(std::move(**found)) : shared<image_info>{};
}

} // namespace

images_actor::behavior_type images(images_state::self_pointer self, std::string endpoint, environment_ptr env,
                                   std::uint32_t pulls) {
  auto& s = self->state;
  s.client = std::make_shared<net::cri::client>(endpoint);
  s.endpoint = std::move(endpoint);
  s.pool.emplace(self, *env, pulls + 1); // One more for what is quick.
  tell_state(self, [self] { return self->state.pool->describe(); });
  return {
      [=](load_atom, const std::string& path) {
        return ask<std::vector<std::string>>(self->state, "load", [path, to = self->state.endpoint](net::cri::client&) {
          return import_image(to, path);
        });
      },
      [=](list_atom) {
        return ask<shared<image_list>>(self->state, "read", [](net::cri::client& client) {
          return list_images(client).map([](auto&& all) { return share(std::forward<decltype(all)>(all)); });
        });
      },
      [=](runtime::pull_atom, const shared<runtime::pull_request>& request) {
        return ask<shared<image_info>>(self->state, request->image, [=](net::cri::client& client) {
          return handle_of(pull_image(client, *request));
        });
      },
      [=](stats_atom, const std::string&) { return runtime::pull_progress{}; },
      [=](status_atom, const std::string& name) {
        return ask<shared<image_info>>(self->state, "read",
                                       [=](net::cri::client& client) { return handle_of(find_image(client, name)); });
      },
      [=](remove_atom, const std::string& name) {
        return ask<void>(self->state, "remove", [=](net::cri::client& client) { return remove_image(client, name); });
      },
      [=](stats_atom) { return ask<disk_usage>(self->state, "usage", usage_of_images); },
      [=](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::cri
