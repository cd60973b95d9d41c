#pragma once
#include "policies/api/documents/document.hpp"
#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/history.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/manifests.hpp"
#include "tools/chaos/report/report.hpp"
#include <string>

namespace troupe::tools::chaos {

/// From now on SIGINT and SIGTERM end a run early, with its verdict and report; the second signal ends the process.
void catch_interrupts();
[[nodiscard]] bool interrupted() noexcept;

/// A write that the store's history is checked against at the end of a run.
struct written {
  std::string key, token;
  std::int64_t at = 0, after = 0;
};

/// Describes the first acknowledged write that `history` lacks, or the first rejected write that it contains.
[[nodiscard]] std::string verify_writes(const policies::chaos::store_history& history,
                                        const std::vector<written>& acknowledged, const std::vector<written>& refused);

/// The part of a run that both engines share: timers, the verdict, and the clients that read and write registers.
class scenario_run {
public:
  virtual ~scenario_run() = default;

protected:
  struct register_response {
    int code = 0;                         ///< The HTTP status, or 0 if there was no response.
    bool sent = true;                     ///< False if the server cannot have received the request.
    const json::object* object = nullptr; ///< Null unless the request succeeded.
    std::int64_t revision = 0;
  };
  using register_handler = std::function<void(const register_response&)>;
  /// Applies a merge patch to the named ConfigMap, or reads it if the patch is empty.
  using register_connection = std::function<void(const std::string&, const json::object&, const register_handler&)>;
  struct client {
    bool busy = false;
    std::uint64_t next_ms = 0;
    std::map<std::uint32_t, std::int64_t> known; ///< The last revision that the client saw of each register.
  };
  struct timer {
    std::function<void()> action;
    bool in_any_case = false; ///< It also fires after the faults and the workload have ended.
  };

  /// The registers are ConfigMaps in the namespace `ns`.
  scenario_run(const policies::chaos::scenario& what, std::uint64_t seed, const std::string& ns);

  [[nodiscard]] virtual std::uint64_t now_ms() const = 0;
  /// Picks a random API server. The result is null if none is running.
  [[nodiscard]] virtual register_connection connect() = 0;

  void at(std::uint64_t ms, std::function<void()> action);
  void in_any_case_at(std::uint64_t ms, std::function<void()> action);
  /// Runs `action` after a random delay that is `mean_ms` on average.
  void after_about(std::uint64_t mean_ms, std::function<void()> action);
  void run_due_timers();
  /// Starts a request for each idle client whose time has come.
  void work();

  void violated(const std::string& what, const std::string& check = {});
  /// Reports `wrong` as a violation, unless it is empty or the scenario omits the check.
  void hold(const std::string& check, const std::string& wrong);
  /// Call this when the store has gone back to an earlier state, and no request is in progress.
  void forget_writes();

  [[nodiscard]] static std::string register_name(std::uint32_t key);
  [[nodiscard]] static std::string app_name(std::uint32_t number);
  /// Joins the first few reasons and counts the others.
  [[nodiscard]] static std::string summary(std::vector<std::string> reasons);

  policies::chaos::scenario scenario_;
  policies::chaos::chance chance_;
  report report_;
  std::multimap<std::uint64_t, timer> plan_; ///< Timers with the same time fire in the order of their creation.
  std::vector<client> clients_;
  std::vector<written> done_, refused_;
  std::uint64_t last_write_ms_ = 0, tokens_ = 0, insisting_ = 0;
  bool working_ = false;

private:
  void use_register(std::size_t number);
  void finish(operation& call, std::uint32_t key, std::int64_t least, const register_response& response);
  void count_response(const operation& call, int code);

  std::string key_prefix_;
  std::map<std::uint32_t, std::int64_t> newest_; ///< No later request may see an older revision of a register.
};

/// Reads a scenario from a YAML or JSON file; the error is a sentence with the file's name.
[[nodiscard]] error_or<policies::chaos::scenario> load_scenario(const std::string& file);
/// The two steps of `load_scenario`, because a pipe can be read only once.
[[nodiscard]] error_or<policies::documents::document> load_document(const std::string& file);
[[nodiscard]] error_or<policies::chaos::scenario> scenario_in(const policies::documents::document& document,
                                                              const std::string& file);

} // namespace troupe::tools::chaos
