#pragma once
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "net/http/message.hpp"
#include "policies/apiserver/flow_control/dispatcher.hpp"
#include <optional>

namespace troupe::actors::apiserver {

namespace flow_control = policies::flow_control;

/// Priority and fairness in one worker, which has its part of the server's seats.
class flow_gate {
public:
  using instant = flow_control::dispatcher::instant;
  /// Gives the seats of a request back; the first call counts.
  using on_seated = std::function<void(const std::function<void()>& leave)>;

  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool takes(const api::group_resource& type) { return type.group == types().front().group; }
  void apply(const informer::update& update);

  [[nodiscard]] flow_control::flow classify(const policies::authorization::attributes& request);
  /// One of the two is called, now or later. `objects`: how many the answer is likely to have.
  void enter(const flow_control::flow& of, std::size_t objects, instant now, on_seated run,
             std::function<void()> refuse);
  /// Refuses those that have waited too long.
  void expire(instant now);
  [[nodiscard]] bool has_waiting() const noexcept { return seats_.waiting() > 0; }
  [[nodiscard]] api::json::array describe() const { return seats_.describe(); }

  /// How long a list was last time, by a text that tells lists apart; unknown ones count as very long.
  [[nodiscard]] std::size_t expected_length(const std::string& list) const;
  void note_length(const std::string& list, std::size_t objects);

  int seats = 1;             ///< of all levels together
  int workers = 1;           ///< The metrics show the seats of all workers together.
  bool expiry_armed = false; ///< its owner is going to call `expire`

private:
  void tell_turns();
  void publish_limits(const std::vector<flow_control::level>& levels);
  void count(const metrics::family& of, const flow_control::schema_rule& rule, std::string_view reason, int change = 1);

  std::map<api::group_resource, api::object_table> tables_;
  std::optional<flow_control::classifier> rules_; ///< made when a request needs it
  flow_control::dispatcher seats_;
  flow_control::dispatcher::turns due_;
  bool telling_ = false;
  std::map<std::string, std::size_t> lengths_;
  std::map<std::tuple<std::string_view, std::string, std::string, std::string_view>, std::shared_ptr<metrics::cell>,
           std::less<>>
      cells_;
  std::vector<std::shared_ptr<metrics::cell>> limits_;
};

/// Clients learn from these that the server sorts their requests, and stop throttling themselves.
void name_flow(net::http::headers& fields, const flow_control::flow& of);

} // namespace troupe::actors::apiserver
