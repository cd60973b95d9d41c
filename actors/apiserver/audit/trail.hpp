#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "net/http/responder.hpp"
#include <atomic>

namespace troupe::actors::audit {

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
