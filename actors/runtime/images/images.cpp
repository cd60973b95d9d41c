#include "actors/runtime/images/images.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "net/process/file_changes.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

namespace {

template <class T, class Verb> caf::result<T> in_lane(images_state& s, const std::string& lane, Verb verb) {
  return s.in_lane<T>(lane, [verb, store = s.store] { return or_error([&] { return verb(*store); }); });
}

/// Only one lane uses it, so it needs no lock.
class image_list_cache {
public:
  using list = shared<std::vector<image_info>>;

  error_or<list> read(const image_store& from) {
    const auto current = net::process::settled_version(from.index_path());
    if (current && current == version_) return last_;
    std::vector<image_info> out;
    for (const auto& each : from.list())
      out.push_back(each.info());
    version_ = out.empty() ? std::nullopt : current; // A failed read also returns no images.
    last_ = share(std::move(out));
    return last_;
  }

private:
  std::optional<net::process::file_version> version_;
  list last_;
};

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
      [self, cache = std::make_shared<image_list_cache>()](list_atom) {
        return in_lane<image_list_cache::list>(self->state, "read", [cache](image_store& s) { return cache->read(s); });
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
