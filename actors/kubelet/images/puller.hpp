#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/kubelet/images/registry_access.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/images/image_access.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// An image that was pulled, and how long that took without the time in the queue.
struct pulled_image {
  runtime::image_info image;
  std::int64_t pull_us = 0;
};

/// Pulls images, no more than a few at once. Pods that want the same image with the same rights share one pull. One per
/// runtime.
using puller_actor =
    caf::typed_actor<caf::replies_to<runtime::pull_atom, shared<pull_order>>::with<shared<pulled_image>>,
                     /// Whether the pod may use the image of that id, which is here, without a pull.
                     caf::replies_to<lookup_atom, shared<pull_order>, std::string>::with<bool>,
                     /// Returns the providers that need a ServiceAccount token for an image.
                     caf::replies_to<list_atom, std::string>::with<shared<token_providers>>,
                     /// How far the pull of an image is, told after a while; zeros if it is over or nobody knows.
                     caf::replies_to<stats_atom, std::string>::with<runtime::pull_progress>,
                     /// Fails the requests of this `pull_order::waiter`, and cancels a pull that has no other.
                     caf::reacts_to<stop_atom, std::string>>;

struct puller_config {
  std::size_t pulls_max = 4;                          ///< at the same time; 1: one after another
  caf::timespan pull_timeout = std::chrono::hours(2); ///< After this time, a pull fails if others wait for a slot.
  caf::timespan progress_interval = std::chrono::seconds(30);
  registry_access_config registries; ///< without a data directory nothing is kept, and the node has no users
};

struct puller_state {
  static inline const char* name = "image_puller";
  using self_pointer = stateful<puller_state, puller_actor::base>*;
  explicit puller_state(self_pointer s) : self(s) {}

  struct pull_job {
    shared<pull_order> order;
    std::multimap<std::string, response_promise<shared<pulled_image>>> waiting; ///< By `pull_order::waiter`
    bool is_overdue = false;
    tracing::context cause{};
    std::uint64_t id = 0; ///< Set when the pull starts
    std::stop_source stop{};
    std::unique_ptr<actor_timer> deadline{};
  };
  struct watcher {
    std::string image;
    response_promise<runtime::pull_progress> answer;
  };
  struct provider_entry {
    policies::oci::credential_provider config;
    provider_runner_actor runner;
  };

  void begin(const environment& e);
  [[nodiscard]] std::vector<provider_entry> providers_for(const std::string& image) const;
  caf::result<shared<pulled_image>> pull(const shared<pull_order>& order);
  void cancel(const std::string& waiter);
  void abort(const std::string& key, const std::string& reason);
  void check_deadline(const std::string& key, std::uint64_t id);
  void mark_overdue(const shared<pull_order>& order);
  void next();
  [[nodiscard]] runtime::client cri(caf::timespan timeout) const { return {self->core(), services, timeout}; }
  task<> run(std::string key);
  task<shared<pulled_image>> fetch(shared<pull_order> order, std::uint64_t id);
  task<> forget_removed_images();
  void finish(const std::string& key, const shared<pulled_image>& result, caf::error problem);
  caf::result<runtime::pull_progress> watch(const std::string& image);
  void tell(std::uint64_t watcher_id);
  void save();

  self_pointer self;
  environment_ptr env;
  runtime::handles services; ///< Only `images` is set.
  puller_config config;
  registry_access_actor files; ///< null without a data directory
  policies::node::image_access access;
  std::vector<provider_entry> providers;
  std::map<std::string, pull_job> running;            ///< by image and users
  std::deque<std::pair<std::string, pull_job>> queue; ///< keys that are not running, each once
  std::map<std::uint64_t, watcher> watchers;
  std::uint64_t last_watcher = 0, last_pull = 0;
};

puller_actor::behavior_type puller(puller_state::self_pointer self, environment_ptr env, runtime::image_actor images,
                                   puller_config config);

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, pulled_image& x) {
  return f(caf::meta::type_name("pulled"), x.image, x.pull_us);
}

} // namespace troupe::actors::kubelet
