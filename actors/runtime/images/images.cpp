#include "actors/runtime/images/images.hpp"
#include "actors/framework/base/caller.hpp"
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

pull_progress progress_of(const images_state& s, const std::string& image) {
  for (const auto& each : s.pulls)
    if (const auto pull = each.state.lock(); pull && each.image == image && pull->total > 0)
      return {pull->done, pull->total};
  return {};
}

} // namespace

void images_state::start(environment_ptr env, std::uint32_t parallel_pulls) {
  pool.emplace(self, std::move(env), parallel_pulls + spare_workers);
  tell_state(self, [this] { return pool->describe(); });
  self->set_down_handler([this](caf::down_msg& down) {
    callers.erase(down.source.id());
    cancel_pulls([&](const tracked_pull& each) { return each.caller == down.source.id(); });
  });
}

std::shared_ptr<pull_state> images_state::track_pull(const pull_request& request) {
  std::erase_if(pulls, [](const auto& each) { return each.state.expired(); });
  const auto caller = caller_id(*self);
  if (caller != 0 && callers.insert(caller).second) self->monitor(self->current_sender());
  auto state = std::make_shared<pull_state>();
  pulls.push_back({caller, request.id, request.image, state});
  return state;
}

void images_state::cancel_pull(std::uint64_t id) {
  cancel_pulls([&](const tracked_pull& each) { return each.caller == caller_id(*self) && each.id == id; });
}

void images_state::cancel_pulls(const std::function<bool(const tracked_pull&)>& matches) const {
  for (const auto& each : pulls)
    if (const auto pull = each.state.lock(); pull && matches(each)) pull->stop.request_stop();
}

images_actor::behavior_type images(images_state::self_pointer self, std::shared_ptr<image_store> store,
                                   environment_ptr env, std::uint32_t pulls) {
  self->state.store = std::move(store);
  self->state.start(std::move(env), pulls);
  return {
      [=](load_atom, const std::string& path) {
        return in_lane<std::vector<std::string>>(self->state, "load", [=](image_store& s) { return s.load(path); });
      },
      [self, cache = std::make_shared<image_list_cache>()](list_atom) {
        return in_lane<image_list_cache::list>(self->state, "read", [cache](image_store& s) { return cache->read(s); });
      },
      [=](pull_atom, const shared<pull_request>& request) {
        const auto progress = self->state.track_pull(*request);
        const auto ref = policies::oci::parse_reference(request->image);
        return in_lane<shared<image_info>>(self->state, ref ? ref->text() : request->image, [=](image_store& s) {
          return s.pull(*request, progress).map([](const stored_image& image) { return share(image.info()); });
        });
      },
      [=](cancel_atom, std::uint64_t id) { self->state.cancel_pull(id); },
      [=](progress_atom, const std::string& image) { return progress_of(self->state, image); },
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
        return in_lane<disk_usage>(self->state, "usage", [](image_store& s) -> error_or<disk_usage> {
          s.remove_abandoned_files(); // The kubelet asks periodically, so no separate timer is needed.
          return s.usage();
        });
      },
      [=](done_atom, std::uint32_t worker, const std::string& lane, const continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::runtime
