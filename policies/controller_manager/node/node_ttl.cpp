#include "policies/controller_manager/node/node_ttl.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include <cstdint>

namespace troupe::policies::controllers {

namespace {

struct ttl_step {
  std::size_t least, most; ///< nodes
  std::int64_t seconds;
};
constexpr ttl_step ttl_steps[] = {{0, 100, 0}, {90, 500, 15}, {450, 1000, 30}, {900, 2000, 60}, {1800, SIZE_MAX, 300}};

} // namespace

std::int64_t cache_time::seconds(std::size_t nodes) {
  while (nodes > ttl_steps[step_].most)
    ++step_;
  while (nodes < ttl_steps[step_].least)
    --step_;
  return ttl_steps[step_].seconds;
}

plan plan_node_ttl(const api::object_table& nodes, const api::object_key& key, cache_time& time) {
  plan out;
  auto node = nodes.find(key);
  auto wanted = std::to_string(time.seconds(nodes.size()));
  if (!node || node->deleting() || annotation_of(*node, ttl_annotation) == wanted) return out;
  auto body = editable(*node);
  edit_metadata(body).set_in_annotations(ttl_annotation, wanted);
  out.then(update({"", "nodes"}, std::move(body)));
  return out;
}

} // namespace troupe::policies::controllers
