#pragma once
#include "net/process/process.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/live/faults.hpp"
#include "tools/chaos/live/first_process.hpp"
#include "tools/chaos/live/state.hpp"
#include <functional>
#include <map>
#include <memory>

namespace troupe::tools::chaos::live {

/// The hosts of a run and the nodes that run on them. Nothing of them is left when this ends, or its process does.
class hosts {
public:
  /// Makes the network; the error is a sentence.
  [[nodiscard]] static error_or<std::unique_ptr<hosts>> make(const policies::chaos::shape& shape, bool small_disks);
  ~hosts();
  hosts(hosts&&) = delete;

  [[nodiscard]] std::uint64_t size() const noexcept { return shape_.control_plane + shape_.workers; }
  [[nodiscard]] const std::string& id() const noexcept { return state_.id; }
  [[nodiscard]] const std::string& folder() const noexcept { return state_.folder; }
  [[nodiscard]] std::string name(std::uint64_t node) const;
  [[nodiscard]] std::string data(std::uint64_t node) const;
  [[nodiscard]] fault_support support() const noexcept { return support_; }
  /// By which the kernel knows what the host's node has made; empty until it has begun.
  [[nodiscard]] std::string instance(std::uint64_t node) const;
  /// Runs `make` while the calling thread is in the network of the bridge: threads and sockets that are made stay
  /// there.
  void at_bridge(const std::function<void()>& make) const;

  /// Gives a host a disk that loses unsynced data in a power fault. Call it before the host boots.
  [[nodiscard]] error_or<> add_loop_disk(std::uint64_t node);

  /// Starts `troupe` with these arguments as the host's process. A host that is dark boots first.
  [[nodiscard]] error_or<> start(std::uint64_t node, const words& arguments);
  /// As the host's user would; the error is what it said.
  [[nodiscard]] error_or<std::string> call(std::uint64_t node, const words& arguments);
  [[nodiscard]] bool running(std::uint64_t node);
  /// How the last process of the host ended: exit code, or 128 and the signal.
  [[nodiscard]] int ended(std::uint64_t node) const;
  [[nodiscard]] std::string last_words(std::uint64_t node) const;
  /// Describes the first harm to a bystander, on any host since the run began; empty if there was none.
  [[nodiscard]] const std::string& harm_to_bystanders();

  // Faults. Several may hold one host: it is back when the last one lets go.
  [[nodiscard]] error_or<> begin(const policies::chaos::fault& f, const std::string& text);
  void end(const policies::chaos::fault& f, const std::string& text);
  /// A fault wants the host to have no process.
  [[nodiscard]] bool down(std::uint64_t node) const;
  [[nodiscard]] bool disk_is_full(std::uint64_t node) const;

private:
  struct host {
    first_process first;
    bool plugged = false;     ///< it has a network, perhaps that of its last life
    bool has_loop_disk = false;
    net::process::child child;
    int ended = 0;
    int down = 0, paused = 0, full = 0; ///< faults that hold it
  };
  hosts(const policies::chaos::shape& shape, bool small_disks);
  [[nodiscard]] error_or<> prepare();
  [[nodiscard]] error_or<> start_keeper();
  [[nodiscard]] error_or<> boot(std::uint64_t node);
  [[nodiscard]] error_or<> cut_power(std::uint64_t node);
  void stop(std::uint64_t node);
  [[nodiscard]] std::string bystander_directory(std::uint64_t node) const;
  void check_bystanders_of(std::uint64_t node);
  [[nodiscard]] error_or<> kill_container(const policies::chaos::fault& f) const;
  void signal(std::uint64_t node, int number);
  void disk_size(std::uint64_t node, bool full) const;
  [[nodiscard]] error_or<> apply_rules() const;
  void note(const std::string& text, bool begins);

  policies::chaos::shape shape_;
  bool small_disks_;
  run_state state_;
  fault_support support_;
  std::string program_, harm_;
  std::map<std::uint64_t, host> all_;
  std::vector<policies::chaos::fault> active_;
  net::process::child keeper_;
  net::process::fd lifeline_; ///< the keeper waits for its end
};

} // namespace troupe::tools::chaos::live
