#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>
#include <set>
#include <type_traits>

namespace troupe::actors::runtime {

using images_actor = image_actor::extend<caf::reacts_to<done_atom, std::uint32_t, std::string, continuation>>;

/// The image service of the embedded runtime or a CRI runtime. Pulls of one image run one after another, and pulls of
/// different images run in parallel. Lookups do not wait for pulls.
struct images_state {
  static inline const char* name = "images";
  /// These serve quick requests, and pulls that overtake those of a stalled registry.
  static constexpr std::size_t spare_workers = 32;
  using self_pointer = stateful<images_state, images_actor::base>*;
  explicit images_state(self_pointer s) : self(s) {}
  /// A thread in the middle of a pull would keep the process from ending.
  ~images_state() {
    cancel_pulls([](const auto&) { return true; });
  }

  struct tracked_pull {
    caf::actor_id caller = 0;
    std::uint64_t id = 0;
    std::string image;
    std::weak_ptr<pull_state> state; ///< The job owns it.
  };

  void start(environment_ptr env, std::uint32_t parallel_pulls);
  /// Registers the pull of the current message, so that its sender can cancel it.
  [[nodiscard]] std::shared_ptr<pull_state> track_pull(const pull_request& request);
  void cancel_pull(std::uint64_t id);
  void cancel_pulls(const std::function<bool(const tracked_pull&)>& matches) const;

  /// Runs `verb` on a worker, and responds with the value or error that it returns.
  template <class T, class Verb> caf::result<T> in_lane(const std::string& lane, Verb verb) {
    auto answer = self->make_promise<T>();
    pool->submit(lane, [=]() -> std::function<std::function<void()>()> {
      return [=]() -> std::function<void()> {
        tracing::set_work(tracing::category::outside);
        tracing::set_detail(lane);
        return [answer, done = verb()] {
          if (!done)
            answer.deliver(make_error(errc::runtime_failed, done.error().message()));
          else if constexpr (std::is_void_v<T>)
            answer.deliver();
          else
            answer.deliver(*done);
        };
      };
    });
    return answer;
  }

  self_pointer self;
  std::shared_ptr<image_store> store; ///< Null with a CRI runtime.
  std::optional<worker_pool> pool;
  std::vector<tracked_pull> pulls;
  std::set<caf::actor_id> callers; ///< They are monitored.
};

images_actor::behavior_type images(images_state::self_pointer self, std::shared_ptr<image_store> store,
                                   environment_ptr env, std::uint32_t pulls);

} // namespace troupe::actors::runtime
