#pragma once
#include "policies/api/json.hpp"
#include "policies/diagnostics/chaos/history.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/scenario_run.hpp"
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::chaos::live {

/// What the watches of one type told through all API servers, put together. A watch that is resumed where it ended is
/// one span; one that begins with a list is another.
class watch_record {
public:
  using revision = policies::chaos::revision;
  struct entry {
    policies::chaos::change what;
    std::uint64_t seen_ms = 0; ///< first
  };

  /// A watch of everything after `from`; the number of its span.
  [[nodiscard]] std::size_t begin(std::string who, revision from);
  /// A sentence about what is wrong, or nothing.
  [[nodiscard]] std::string told(std::size_t span, const policies::chaos::change& c, std::uint64_t now_ms);
  /// A bookmark: everything up to it was told.
  [[nodiscard]] std::string reached(std::size_t span, revision upto);
  [[nodiscard]] revision upto(std::size_t span) const { return spans_[span].upto; }

  /// Every span has told all changes of its time that any other has told.
  [[nodiscard]] std::string verify() const;
  /// The revision up to which some span has told each change after `from`.
  [[nodiscard]] revision told_from(revision from) const;
  [[nodiscard]] bool covers(revision from, revision to) const { return told_from(from) >= to; }
  /// The first stretch after `from` that no span has told though a later one has begun: what comes after `first` up to
  /// and with `second`.
  [[nodiscard]] std::optional<std::pair<revision, revision>> gap(revision from) const;
  [[nodiscard]] const std::map<std::pair<revision, std::string>, entry>& all() const noexcept { return all_; }

private:
  struct stretch {
    std::string who;
    revision from = 0, upto = 0;
    std::vector<std::pair<revision, std::string>> told;
  };
  [[nodiscard]] std::vector<const stretch*> in_order() const; ///< by their beginning
  std::vector<stretch> spans_;
  std::map<std::pair<revision, std::string>, entry> all_;
};

// What lists of one revision after another tell: the same as a watch. A server that starts anew has forgotten what its
// watches would have told; the store has not.

/// The key of an object in the store; the type as `watched_types` names it.
[[nodiscard]] std::string key_of(std::string_view type, const api::json::object& object);

/// Objects of one type at one revision, as texts by their keys.
using state_at = std::map<std::string, std::shared_ptr<const std::string>>;
[[nodiscard]] state_at state_of(std::string_view type, const api::json::object& list);

/// What happened at that revision: `before` is the state at the one before it.
[[nodiscard]] std::vector<policies::chaos::change> changes_at(policies::chaos::revision at, const state_at& before,
                                                              const state_at& now);

// What must hold, of what clients were answered and watches told.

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
