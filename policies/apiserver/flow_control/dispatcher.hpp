#pragma once
#include "policies/api/object_table.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>

namespace troupe::policies::flow_control {

/// A PriorityLevelConfiguration with its part of the server's seats.
struct level {
  std::string name, uid;
  bool exempt = false;
  int seats = 1, lendable = 0, borrowing_max = 0;
  int queues = 0, hand = 0, queue_length_max = 0; ///< without queues, what finds no seat is refused
};

/// A FlowSchema whose level exists.
struct schema_rule {
  api::object_ptr schema;
  level in;
  /// The subjects of all rules, as views of `schema`. `namespaces` has those of the ServiceAccounts.
  std::vector<std::string_view> groups{}, users{}, namespaces{};
};

struct flow {
  std::shared_ptr<const schema_rule> rule;
  std::uint64_t hash = 0; ///< the same for requests that wait for each other
};

class classifier {
public:
  /// The default objects count until the schema "catch-all" is among those of the cluster.
  classifier(const api::object_table& schemas, const api::object_table& levels, int seats);

  /// By the matching schema with the lowest precedence.
  [[nodiscard]] flow classify(const authorization::attributes& request) const;
  [[nodiscard]] const std::vector<level>& levels() const noexcept { return levels_; }

private:
  void read(const api::object_table& schemas, const api::object_table& levels, int seats);

  std::vector<level> levels_;
  std::vector<std::shared_ptr<const schema_rule>> rules_;
};

/// The seats and queues of all levels. Within a level, queues take turns by the seats that they have used (fair
/// queuing); each flow has a few of them, seldom the same as another (shuffle sharding).
///
/// A request takes one seat, which a write releases while it calls a webhook. A list takes one more for every 16
/// objects that it returned last time, and keeps its seats for up to a second while the response is sent.
class dispatcher {
public:
  using instant = std::chrono::steady_clock::time_point;
  /// Why a request does not run, as Kubernetes' metrics name it; empty: it runs.
  using refusal = std::string_view;
  using on_turn = std::function<void(refusal)>;
  /// What is to be told, in this order, once the caller is ready for it.
  using turns = std::deque<std::pair<on_turn, refusal>>;

  /// Requests of levels that are gone still get their turn.
  void configure(const std::vector<level>& levels, turns& due);

  /// How many seats it takes to list so many objects. Two of the largest lists leave a seat of the level free.
  [[nodiscard]] static int seats_for(std::size_t objects, const level& in) noexcept;

  /// A request of a level that is not exempt. If it runs, it must `leave` with the same seats.
  void arrive(const flow& of, int seats, instant now, on_turn then, turns& due);
  void leave(const std::string& level_name, int seats, turns& due);
  /// Refuses those that have waited since before that.
  void expire(instant before, turns& due);

  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_; }
  [[nodiscard]] api::json::array describe() const;

private:
  struct request {
    int seats;
    instant since;
    on_turn then;
  };
  struct queue {
    std::deque<request> requests;
    double start = 0; ///< of its first request, by the level's clock
  };
  struct level_state {
    level limits;
    int used = 0;
    double clock = 0;                      ///< seats that each busy queue has had
    std::map<std::uint64_t, queue> queues; ///< those that are not empty
  };

  [[nodiscard]] bool has_room(const level_state& in, int seats) const;
  [[nodiscard]] static std::uint64_t shortest_queue(const level_state& in, std::uint64_t hash);
  void dispatch(level_state& in, turns& due);
  void dispatch_all(turns& due);

  std::map<std::string, level_state> levels_;
  std::size_t waiting_ = 0;
};

} // namespace troupe::policies::flow_control
