#pragma once
#include "policies/framework/health/problem.hpp"
#include "policies/framework/queueing/clock.hpp"
#include <map>
#include <optional>
#include <vector>

namespace troupe::policies::health {

/// The problems and incidents of one process. Its size is bounded for each reason, so that a flood of one reason cannot
/// hide another.
class problem_table {
public:
  static constexpr std::size_t subjects_max = 50;
  static constexpr std::size_t text_bytes_max = 1024;
  static constexpr std::chrono::hours incident_retention{1};
  /// The subject of the incident that counts the reports beyond `subjects_max`.
  static constexpr std::string_view overflow_subject = "(others)";

  struct owner {
    std::uint64_t id = 0; ///< Zero is reserved for incidents.
    std::string name;
  };

  /// These return the entry if it is new in the list.
  std::optional<problem_text> raise(const owner& actor, problem_text found, std::chrono::seconds grace,
                                    queueing::instant now);
  std::optional<problem_text> record(const owner& actor, problem_text found, queueing::instant now);
  /// Removes the actor's problems, and returns those that leave the list. An unset filter matches everything.
  std::vector<problem_text> clear(std::uint64_t actor, std::optional<std::string_view> reason = {},
                                  std::optional<std::string_view> subject = {});

  /// Includes the problems that are in their grace period.
  [[nodiscard]] bool has_raised(std::uint64_t actor) const;
  /// A problem that several actors have raised appears once. Ongoing problems come first.
  [[nodiscard]] std::vector<listed_problem> list(queueing::instant now) const;

private:
  struct entry {
    listed_problem value;
    std::uint64_t owner_id = 0;
    queueing::instant first, last;
    bool listed = false;
  };
  static bool is_expired(const entry& each, queueing::instant now);
  [[nodiscard]] bool is_ongoing(const problem_text& found) const;

  std::map<std::string, std::vector<entry>, std::less<>> by_reason_;
};

} // namespace troupe::policies::health
