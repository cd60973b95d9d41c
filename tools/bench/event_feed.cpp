#include "tools/bench/event_feed.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>
#include <array>
#include <condition_variable>
#include <deque>
#include <fmt/format.h>
#include <mutex>
#include <string_view>

namespace troupe::tools::bench {

namespace json = api::json;

struct event_feed::shared {
  struct line {
    clock::time_point at;
    std::string text;
  };
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<line> lines; // guarded by mutex, as is the rest
  bool ended = false;
  std::string refusal;
};

event_feed::event_feed(api_client& api, std::string path)
    : api_(api), path_(std::move(path)), shared_(std::make_shared<shared>()) {
  open();
}

event_feed::~event_feed() { cancel_watch_(); }

void event_feed::open() {
  const auto query = path_ + (path_.find('?') == std::string::npos ? "?watch=1" : "&watch=1");
  auto on_line = [to = shared_](std::string_view text) {
    const auto now = clock::now();
    const std::lock_guard lock(to->mutex);
    to->lines.push_back({now, std::string(text)});
    to->changed.notify_one();
  };
  cancel_watch_ = api_.stream(query, split_lines(on_line), [to = shared_](const std::optional<api_error>& error) {
    const std::lock_guard lock(to->mutex);
    to->ended = true;
    to->refusal = error ? error->message : "";
    if (error && error->code != 0)
      to->refusal.insert(0, "the watch was rejected with status " + std::to_string(error->code) + ": ");
    to->changed.notify_one();
  });
}

std::optional<event_feed::event> event_feed::next(clock::time_point limit) {
  for (;;) {
    shared::line got;
    {
      std::unique_lock lock(shared_->mutex);
      shared_->changed.wait_until(lock, limit, [&] { return !shared_->lines.empty() || shared_->ended; });
      if (shared_->lines.empty()) {
        if (!shared_->ended || clock::now() >= limit) return std::nullopt;
        shared_->ended = false;
        lock.unlock();
        open();
        // A server that refuses is not asked in a tight loop.
        lock.lock();
        shared_->changed.wait_until(lock, std::min(limit, clock::now() + std::chrono::milliseconds(100)),
                                    [&] { return !shared_->lines.empty(); });
        continue;
      }
      got = std::move(shared_->lines.front());
      shared_->lines.pop_front();
    }
    auto document = api::parse_or_null(got.text);
    if (!document.is_object()) continue;
    auto type = std::string(api::string_at(document, {"type"}));
    auto* object = document.get_object().if_contains("object");
    if (object == nullptr || !object->is_object() || type == "BOOKMARK" || type == "ERROR") continue;
    return event{got.at, std::move(type), std::move(object->get_object())};
  }
}

std::string event_feed::refusal() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->refusal;
}

pod_phases phases_of(const api::json::object& document) {
  const corev1::pod pod = document;
  pod_phases out;
  out.scheduled = !pod.spec().node_name().empty();
  out.running = pod.status().phase() == "Running";
  out.ready = api::is_pod_ready(pod);
  out.over = api::is_terminal(pod);
  if (const auto scheduled = api::find_condition(pod.status().conditions(), "PodScheduled");
      scheduled.status() == "False")
    out.problem = fmt::format("{}: {}", scheduled.reason(), scheduled.message());
  constexpr std::array<std::string_view, 6> hopeless{
      "ErrImagePull",     "ImagePullBackOff",           "ErrImageNeverPull",
      "InvalidImageName", "CreateContainerConfigError", "CrashLoopBackOff"};
  for (const auto container : pod.status().container_statuses()) {
    const auto waiting = container.state().waiting();
    if (std::ranges::find(hopeless, waiting.reason()) == hopeless.end()) continue;
    out.over = true;
    out.problem = fmt::format("{}: {}", waiting.reason(), waiting.message());
  }
  return out;
}

} // namespace troupe::tools::bench
