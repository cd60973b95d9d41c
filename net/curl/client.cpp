#include "net/curl/client.hpp"
#include "net/curl/transfer.hpp"
#include "net/curl/url.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <list>
#include <map>
#include <mutex>
#include <pthread.h>
#include <thread>

namespace troupe::net::curl {

using std::chrono::steady_clock;

namespace {

constexpr auto pool_idle_timeout = std::chrono::seconds(90);

/// The connections that were verified with one TLS context.
struct connection_pool {
  explicit connection_pool(tls::context context) : trust(std::move(context)) {
    if (!cache || curl_share_setopt(cache.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) != CURLSHE_OK)
      throw std::bad_alloc();
  }
  tls::context trust; ///< Holding it keeps its address, the key of the pool, from being reused.
  std::unique_ptr<CURLSH, decltype(curl_share_cleanup)> cache{curl_share_init(), curl_share_cleanup};
  steady_clock::time_point last_used;
};

struct pending_request {
  request what;
  client::options how;
  client::handler done;
  steady_clock::time_point deadline;
  int redirects = 0;
  std::shared_ptr<connection_pool> pool{};
  std::unique_ptr<transfer> running{};
};

/// The request to send after this response, if it is a redirect that may be followed.
std::optional<request> request_after(request sent, const response_head& head) {
  const bool keeps_method = sent.method == "GET" || head.status == 307 || head.status == 308;
  if (!is_redirect(head.status) || !keeps_method) return std::nullopt;
  auto target = redirect_target(sent.url, head.fields.find("location"));
  if (!target || (sent.url.tls && !target->tls)) return std::nullopt;
  if (origin_of(*target) != origin_of(sent.url)) sent.fields.remove("authorization");
  sent.url = std::move(*target);
  return sent;
}

} // namespace

class client::worker {
public:
  worker() : thread_([this] { run(); }) {}
  ~worker() {
    {
      const std::lock_guard guard(mutex_);
      stopping_ = true;
    }
    curl_multi_wakeup(multi_.get());
    thread_.join();
  }

  void add(pending_request next) {
    {
      const std::lock_guard guard(mutex_);
      incoming_.push_back(std::move(next));
    }
    curl_multi_wakeup(multi_.get());
  }

private:
  /// Returns false when the client is stopping.
  bool take_incoming() {
    const std::lock_guard guard(mutex_);
    active_.splice(active_.end(), incoming_);
    return !stopping_;
  }

  void run() {
    ::pthread_setname_np(::pthread_self(), "curl");
    while (take_incoming()) {
      try {
        step();
      } catch (const std::exception& e) {
        fail_all({error::kind::other, e.what()});
      }
    }
    fail_all({error::kind::canceled, "context canceled"});
  }

  void fail_all(const error& reason) {
    for (; !active_.empty(); active_.pop_front())
      active_.front().done(tl::unexpected(reason));
  }

  void step() {
    int running = 0;
    curl_multi_perform(multi_.get(), &running);
    transfer::collect_outcomes(multi_.get());
    const auto now = steady_clock::now();
    auto wake_at = now + pool_idle_timeout;
    for (auto at = active_.begin(); at != active_.end();) {
      if (auto outcome = advance(*at, now)) {
        const auto done = std::move(at->done);
        at = active_.erase(at);
        done(std::move(*outcome));
      } else {
        // A transfer that could not be started has an outcome already.
        wake_at = std::min(wake_at, at->running->outcome ? now : at->deadline);
        ++at;
      }
    }
    std::erase_if(pools_, [&](const auto& each) {
      return each.second.use_count() == 1 && now - each.second->last_used >= pool_idle_timeout;
    });
    // libcurl returns earlier when a socket is ready or one of its timers is due, as for a new transfer.
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(wake_at - now);
    curl_multi_poll(multi_.get(), nullptr, 0, static_cast<int>(wait.count()), nullptr);
  }

  /// Returns the result once there is one; otherwise the request has a transfer afterwards.
  std::optional<result<response>> advance(pending_request& p, steady_clock::time_point now) {
    if (p.running && p.running->outcome) {
      auto& ended = *p.running;
      if (const auto& outcome = ended.outcome.value(); !outcome) return tl::unexpected(outcome.error());
      auto& head = ended.head.value();
      auto next = request_after(ended.sent(), head);
      if (!next) return response{std::move(head), std::move(ended.body)};
      if (++p.redirects > redirects_max)
        return tl::unexpected(error{error::kind::other, fmt::format("stopped after {} redirects", redirects_max)});
      p.what = std::move(*next);
      p.running.reset();
    }
    if (now >= p.deadline) return tl::unexpected(error{error::kind::timeout, "context deadline exceeded"});
    if (!p.running) start(p, now);
    return std::nullopt;
  }

  void start(pending_request& p, steady_clock::time_point now) {
    const auto known = pools_.find(p.how.trust.native());
    p.pool = known != pools_.end() ? known->second : std::make_shared<connection_pool>(p.how.trust);
    p.pool->last_used = now;
    pools_.try_emplace(p.how.trust.native(), p.pool);
    p.running =
        std::make_unique<transfer>(multi_.get(), p.pool->cache.get(), std::move(p.what), p.how.trust, p.how.body_max);
  }

  multi_handle multi_ = make_multi(256);
  std::map<const ssl_ctx_st*, std::shared_ptr<connection_pool>> pools_;
  std::list<pending_request> active_;
  std::mutex mutex_; ///< guards the next two
  std::list<pending_request> incoming_;
  bool stopping_ = false;
  std::thread thread_;
};

client::client() = default;
client::~client() = default;

void client::send(request what, options how, handler done) {
  if (const auto loaded = load_library(); !loaded)
    return done(tl::unexpected(error{error::kind::other, loaded.error().message()}));
  std::call_once(started_, [this] { worker_ = std::make_unique<worker>(); });
  const auto deadline = steady_clock::now() + how.timeout;
  worker_->add({std::move(what), std::move(how), std::move(done), deadline});
}

} // namespace troupe::net::curl
