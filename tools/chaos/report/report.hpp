#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::tools::chaos {

/// What a client asked of a register, and what came of it: enough for others to judge whether the registers were
/// linearizable. It is noted when it is asked for, so that those without an answer are there, too.
struct operation {
  enum class outcome : std::uint8_t {
    unknown, ///< it may have happened, or may still happen
    refused, ///< it did not happen
    done,
  };
  std::size_t client = 0;
  std::string key;                           ///< the config map
  std::string token;                         ///< what was written to the client's own field; empty: a read
  std::int64_t after = 0;                    ///< on condition that this is the last revision; 0: on none
  std::uint64_t call_ms = 0;
  std::optional<std::uint64_t> return_ms;    ///< none: the run ended before
  outcome result = outcome::unknown;
  std::int64_t revision = 0;                 ///< of the register, with the answer
  api::json::object data;                    ///< what a read saw, by fields
};

/// The field of the register that only this client writes.
[[nodiscard]] std::string field_of(std::size_t client);
/// One line of JSON, without its end.
[[nodiscard]] std::string line_of(const operation& o);

/// What clients of the registers saw in one second of virtual time.
struct second {
  std::uint32_t reads = 0, writes = 0, failed = 0; ///< answered, acknowledged, without an answer or with a server error
  std::uint64_t slowest_ms = 0, sum_ms = 0;        ///< of those that succeeded
};
/// A fault as it was planned; times since the start of the simulation.
struct mark {
  std::uint64_t from_ms = 0, to_ms = 0;
  std::string text;
};
/// The clients asked, and nobody acknowledged a write.
struct gap {
  std::uint64_t from_ms = 0, to_ms = 0;
};

/// What one run of a scenario gave.
struct report {
  std::uint64_t seed = 0;
  std::string violation;              ///< empty: everything held
  std::string check;                  ///< which one of the scenario's; empty: what no scenario leaves out
  bool live = false;                  ///< of real processes, in real time: no seed repeats it
  /// Checks of the scenario that nothing violated, but that could not see enough, and why; in sentences.
  std::vector<std::string> unproven;
  std::vector<std::string> skipped;   ///< what the engine can't do, and why; in sentences
  std::uint64_t rest_ms = 0;          ///< of a live run: from the last fault to rest
  std::string waited;                 ///< for this at last; empty: it was at rest at once
  std::uint64_t trace = 0;            ///< equal in every run of this seed by this program
  std::uint64_t virtual_ms = 0, messages = 0;
  double real_seconds = 0;            ///< differs from run to run
  std::uint64_t begin_ms = 0, end_ms = 0; ///< of workload and faults
  std::vector<std::string> placement; ///< of each node at the start, if the seed chose it
  std::vector<std::string> limits;    ///< "name=value" of each limit that the seed lowered
  std::vector<std::string> timeline;  ///< faults, in their order
  std::vector<mark> faults;
  std::vector<second> seconds;        ///< since the start of the simulation
  std::vector<std::pair<std::uint64_t, std::string>> leaders; ///< when which node was first seen to lead a new term
  std::vector<gap> gaps;              ///< longer than `gap_min_ms`
  std::vector<operation> operations;  ///< of the clients of registers, in the order in which they were asked for
  // What happened, so that people can tell whether a run was worth its time.
  std::uint64_t acknowledged = 0, refused = 0, unknown = 0, reads = 0, rollouts = 0, pods_bound = 0, terms = 0,
                revisions = 0, connections = 0, watched = 0, placement_changes = 0;
  std::uint64_t rotations = 0, setting_changes = 0, damaged_files = 0; ///< Those that were completed
  std::map<std::string, std::uint64_t> features{}; ///< How often each feature that the seed chose took effect
};

/// Shorter times without an acknowledged write are the usual distance between two.
inline constexpr std::uint64_t gap_min_ms = 1'000;

/// "passed", "VIOLATED" or "NOT PROVEN".
[[nodiscard]] std::string_view verdict_of(const report& r) noexcept;
[[nodiscard]] std::string text_of(const report& r, const std::string& scenario);
[[nodiscard]] api::json::object document_of(const report& r);

} // namespace troupe::tools::chaos
