#pragma once
#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/framework/base/environment.hpp"
#include "policies/diagnostics/chaos/app/order.hpp"
#include "policies/text/error.hpp"
#include "storage/log/ailing_log.hpp"
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::chaos {

/// Where a process that was started for it can be made to ail. Others have none of this, and pay nothing.
struct seams {
  std::atomic<std::int64_t> clock_error_ms{0};
  std::shared_ptr<storage::log::ailments> disk = std::make_shared<storage::log::ailments>();
  std::shared_ptr<apiserver::injected_faults> api = std::make_shared<apiserver::injected_faults>();
};

/// The same environment, but for a wall clock that can be wrong.
[[nodiscard]] environment_ptr with_wrong_clock(const environment_ptr& real, const std::shared_ptr<const seams>& where);

/// What is done to the process and its machine; tests have others. These block.
struct means {
  std::function<void()> crash;
  /// The process stands still, all of it, and somebody else wakes it.
  std::function<error_or<>(std::chrono::milliseconds)> hold;
  /// By number; both ways or only what is sent; all packets or a share.
  std::function<error_or<>(std::uint64_t, const std::vector<std::string>&, bool both, std::chrono::milliseconds,
                           std::uint32_t percent)>
      cut;
  /// Fine if there is nothing to mend; else the error says why rules can't be changed.
  std::function<error_or<>(std::uint64_t)> mend;
  /// One that chance picks.
  std::function<error_or<>(random_source&)> kill_container;
  /// Ends a fault, and must be called once. Returns its hits, or nothing if its helper process did not last.
  using end_function = std::function<std::optional<std::int64_t>()>;
  std::function<error_or<end_function>(const policies::chaos::app::order&)> disturb_pod;
  /// Undoes the faults on pods that their helper processes left behind.
  std::function<error_or<>()> undo_abandoned = [] { return error_or<>(); };
};

/// `command` is `troupe chaos`, whose subcommands `hold` and `disturb` carry out faults from outside this process.
/// Ends what an earlier process of the instance has left.
[[nodiscard]] means real_means(std::string instance, const std::vector<std::string>& command);

// A helper process, `command disturb`, injects and undoes each fault on a pod. The node first records the fault in
// /run, which lasts as long as the pod's processes and network, and locks the record while the fault is active. An
// unlocked record therefore belongs to a fault that may not have been undone. These functions block.

[[nodiscard]] error_or<means::end_function> start_fault_process(const std::string& instance,
                                                                const std::vector<std::string>& command,
                                                                const policies::chaos::app::order& fault);

/// Undoes the faults of all unlocked records. After an error, the record stays for the next call.
[[nodiscard]] error_or<> undo_abandoned_faults(const std::string& instance, const std::vector<std::string>& command);

} // namespace troupe::actors::chaos
