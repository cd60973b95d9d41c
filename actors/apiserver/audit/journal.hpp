#pragma once
#include "actors/framework/base/environment.hpp"
#include "net/http/responder.hpp"
#include "policies/apiserver/audit/event.hpp"
#include <atomic>
#include <caf/atom.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe::actors::audit {

using flush_atom = caf::atom_constant<caf::atom("flush")>;

using writer_actor = caf::typed_actor<
    /// Takes the events that wait in the journal, and writes them.
    caf::reacts_to<flush_atom>>;

/// Between the requests of a process and the writer of its log: events wait here, up to a bound. Thread safe, and never
/// blocks who adds one.
class journal {
public:
  /// Events of so many bytes may wait; more are dropped and counted.
  static constexpr std::size_t bytes_max = 64 << 20;

  journal(policies::audit::policy rules, environment_ptr env, std::size_t most = bytes_max)
      : rules_(std::move(rules)), env_(std::move(env)), most_(most) {}

  [[nodiscard]] const policies::audit::policy& rules() const noexcept { return rules_; }
  [[nodiscard]] api::time_point now() const { return env_->now(); }

  void add(policies::audit::event e);
  /// Sets the actor that is notified of new events. It may be null.
  void serve(const writer_actor& writer);
  [[nodiscard]] std::vector<policies::audit::event> take();
  /// Events that could not be written.
  void failed(std::uint64_t events) noexcept { lost_ += events; }
  /// Events that did not get into the log.
  [[nodiscard]] std::uint64_t lost() const noexcept { return lost_; }
  /// Two counters of `/metrics`, with the names of kube-apiserver.
  [[nodiscard]] std::string metrics() const;

private:
  const policies::audit::policy rules_;
  const environment_ptr env_;
  const std::size_t most_;
  std::atomic<std::uint64_t> noted_{0}, lost_{0};
  std::mutex mutex_;
  std::vector<policies::audit::event> waiting_; // guarded by mutex_, as are the next two
  std::size_t bytes_ = 0;
  writer_actor writer_;
};
using journal_ptr = std::shared_ptr<journal>;

/// One request on its way: it notes events when the request comes, when its answer begins, and when that is complete.
/// An answer that nobody gives is noted at the end of the trail.
class trail final : public net::http::answer_listener {
public:
  /// `first` has what is known of the request; its id is drawn here if it is empty.
  trail(journal_ptr to, policies::audit::event first, policies::audit::stages omitted);
  ~trail() override;

  [[nodiscard]] policies::audit::level level() const noexcept { return about_.at; }
  /// The members of the events to come. Only before the answer.
  [[nodiscard]] policies::audit::event& about() noexcept { return about_; }
  /// Records that the response is a list of more than about `list_bytes_max`, which the log leaves out.
  void omit_response();
  static constexpr std::size_t list_bytes_max = 2 << 20;
  /// A request without an HTTP answer is done.
  void complete(int code, std::shared_ptr<const std::string> status);

  void answered(int code, net::http::headers& fields, const std::shared_ptr<const std::string>& body) override;
  void begun(int code, net::http::headers& fields) override;

private:
  void note(policies::audit::stage when);

  enum class phase : std::uint8_t { open, begun, done };
  journal_ptr to_;
  policies::audit::event about_;
  policies::audit::stages omitted_;
  std::atomic<phase> phase_{phase::open};
};
using trail_ptr = std::shared_ptr<trail>;

} // namespace troupe::actors::audit
