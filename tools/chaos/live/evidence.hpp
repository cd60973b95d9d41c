#pragma once
#include "policies/text/error.hpp"
#include "tools/chaos/live/watch_record.hpp"
#include "tools/chaos/scenario_run.hpp"
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

/// What must hold, of what clients were answered and watches told.
namespace troupe::tools::chaos::live {

struct watched_type {
  std::string_view name, path; ///< as in the store's keys; of the API, all namespaces
};
inline constexpr watched_type watched_types[] = {{"configmaps", "/api/v1/configmaps"},
                                                 {"pods", "/api/v1/pods"},
                                                 {"deployments.apps", "/apis/apps/v1/deployments"},
                                                 {"replicasets.apps", "/apis/apps/v1/replicasets"}};
inline constexpr std::size_t config_maps_type = 0, pods_type = 1, deployments_type = 2, replica_sets_type = 3;

/// What is wrong, and the check that says so.
struct finding {
  std::string check, wrong;
};

/// Of the config maps: the record of their watches up to a revision, and the writes of the clients. An error, a
/// sentence: the record is not enough to tell.
[[nodiscard]] error_or<std::vector<finding>> judge_writes(const watch_record& record, watch_record::revision upto,
                                                          const std::vector<written>& acknowledged,
                                                          const std::vector<written>& refused);

/// Of config maps with finalizers: when each was to lose them, by key; 0: never. What goes before is wrong.
[[nodiscard]] std::vector<finding> judge_finalizers(const watch_record& record,
                                                    const std::map<std::string, std::uint64_t>& released_ms);

struct objects_verdict {
  std::vector<finding> wrong;
  std::size_t bound = 0; ///< pods
};
/// Of pods, deployments and replica sets; the records are those of all watched types.
[[nodiscard]] objects_verdict judge_objects(const std::vector<watch_record>& records);

} // namespace troupe::tools::chaos::live
