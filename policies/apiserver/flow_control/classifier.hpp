#pragma once
#include "policies/api/object_table.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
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

} // namespace troupe::policies::flow_control
