#include "actors/runtime/images/images.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

namespace {

template <class T, class Verb> caf::result<T> in_lane(images_state& s, const std::string& lane, Verb verb) {
  return s.in_lane<T>(lane, [verb, store = s.store] { return or_error([&] { return verb(*store); }); });
}

/// Pulls of one image run one after another, so they share their counters.
std::shared_ptr<pull_state> track_pull(images_state& s, const std::string& image) {
  std::erase_if(s.pulls, [](const auto& each) { return each.second.expired(); });
  auto progress = s.pulls[image].lock();
  if (!progress) s.pulls[image] = progress = std::make_shared<pull_state>();
  return progress;
}

} // namespace

images_actor::behavior_type images(images_state::self_pointer self, std::shared_ptr<image_store> store,
                                   environment_ptr env, std::uint32_t pulls) {
  self->state.store = std::move(store);
  self->state.pool.emplace(self, std::move(env), pulls + images_state::spare_workers);
  tell_state(self, [self] { return self->state.pool->describe(); });
  return {
      [=](load_atom, const std::string& path) {
        return in_lane<std::vector<std::string>>(self->state, "load", [=](image_store& s) { return s.load(path); });
      },
      [=](list_atom) {
        using list = std::vector<image_info>;
        return in_lane<shared<list>>(self->state, "read", [](image_store& s) -> error_or<shared<list>> {
          list out;
          for (auto& i : s.list())
            out.push_back(i.info());
          return share(std::move(out));
        });
      },
      [=](pull_atom, const shared<pull_request>& request) {
        const auto progress = track_pull(self->state, request->image);
        const auto ref = policies::oci::parse_reference(request->image);
        return in_lane<shared<image_info>>(self->state, ref ? ref->text() : request->image, [=](image_store& s) {
          return s.pull(*request, progress).map([](const stored_image& image) { return share(image.info()); });
        });
      },
      [=](progress_atom, const std::string& image) {
        const auto found = self->state.pulls.find(image);
        const auto progress = found == self->state.pulls.end() ? nullptr : found->second.lock();
        return progress ? pull_progress{progress->done, progress->total} : pull_progress{};
      },
      [=](status_atom, const std::string& text) {
        return in_lane<shared<image_info>>(self->state, "read", [=](image_store& s) -> error_or<shared<image_info>> {
          auto found = s.find(text);
          return found ? share(found->info()) : shared<image_info>{};
        });
      },
      [=](remove_atom, const std::string& text) {
        return in_lane<void>(self->state, "remove", [=](image_store& s) { return s.remove(text); });
      },
      [=](stats_atom) {
        return in_lane<disk_usage>(self->state, "usage",
                                   [](image_store& s) -> error_or<disk_usage> { return s.usage(); });
      },
      [=](done_atom, std::uint32_t worker, const std::string& lane, const continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::runtime
