#include "actors/framework/base/error.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include <fmt/format.h>
#include <set>

/// Volumes on their last step into a pod, the first time and whenever their driver wants to renew them.
namespace troupe::actors::csi {

namespace volumes = policies::volumes;

caf::result<std::string> drivers_state::publish_volume(const shared<kubelet::volume_use>& use) {
  auto answer = self->make_promise<std::string>();
  auto place = directory_of(*use);
  published[place] = {use};
  bring(use, [=, this](const outcome<std::string>& done) mutable {
    if (auto found = published.find(place); found != published.end()) {
      found->second.busy = false;
      if (!done) published.erase(found); // The pod asks again.
    }
    done ? answer.deliver(*done) : answer.deliver(make_error(errc::runtime_failed, done.error()));
  });
  return answer;
}

void drivers_state::bring(const shared<kubelet::volume_use>& use, path_function done) {
  auto& volume = *use->what.volume;
  auto unique = volumes::unique_name(volume);
  auto fail = [done](const std::string& why) { done(tl::unexpected(why)); };
  auto by = find(volumes::driver_of(volume));
  if (!by) return fail(unregistered(volumes::driver_of(volume)));
  auto hand_over = [=, this](const text_map& secrets, const text_map& context) {
    auto& facts = ready[unique];
    auto order = std::make_shared<const mount_order>(
        mount_order{config.home, config.node, use, by, facts.rules, facts.attached, secrets, context});
    pool->submit(unique, [=, this]() -> std::function<std::function<void()>()> {
      // It was taken from the pod meanwhile, and nobody would take it away again.
      if (!published.contains(directory_of(*use))) {
        fail("the pod has terminated");
        return {};
      }
      return [=]() -> std::function<void()> { return [done, path = publish(*order)] { done(path); }; };
    });
  };
  read_secrets(
      volume, "nodePublishSecretRef",
      [=, this](text_map secrets) {
        auto& rules = ready[unique].rules;
        fetch_tokens(
            use, rules,
            [hand_over, secrets, hidden = rules.tokens_in_secrets](text_map found) mutable {
              if (hidden) secrets.merge(found);
              hand_over(secrets, found);
            },
            fail);
      },
      fail);
}

void drivers_state::renew() {
  std::set<std::string, std::less<>> names;
  for (auto& [place, each] : published)
    names.emplace(volumes::driver_of(*each.use->what.volume));
  for (auto& driver_name : names)
    read_rules(
        driver_name,
        [this, driver_name](const volumes::driver_rules& rules, bool) {
          if (!rules.republish) return;
          std::vector<std::string> places;
          for (auto& [place, each] : published)
            if (!each.busy && volumes::driver_of(*each.use->what.volume) == driver_name) {
              ready[volumes::unique_name(*each.use->what.volume)].rules = rules;
              places.push_back(place);
            }
          for (auto& place : places)
            renew_one(place);
        },
        [](const std::string&) {}); // It is tried again after the next pause.
}

void drivers_state::renew_one(const std::string& place) {
  auto& each = published.at(place);
  each.busy = true;
  bring(each.use, [this, place, use = each.use](const outcome<std::string>& done) {
    auto found = published.find(place);
    if (found == published.end()) return;
    found->second.busy = false;
    if (done) return;
    events::record(
        config.recorder, who(), "kubelet", config.node, *use->pod, true, "FailedMount",
        fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", use->what.volume->name(), done.error()));
  });
}

/// The pod gives its volumes back: nothing of them is renewed any more.
void drivers_state::forget(const std::string& pod_directory) {
  std::erase_if(published, [&](auto& each) { return each.second.use->directory == pod_directory; });
  auto uid = pod_directory.substr(pod_directory.rfind('/') + 1);
  std::erase_if(tokens, [&](auto& each) { return each.first.first == uid; });
}

} // namespace troupe::actors::csi
