#pragma once
#include "policies/api/storage/local_volume.hpp"
#include "policies/volumes/move_invariants.hpp"

// A move has four phases, which the annotation `local.troupe.dev/move` of each PersistentVolume records. The API server
// that received the command runs the first two, and the volume controller runs the others (`plan_volume_move`):
// - Copying: Relays changes into a hidden copy on the target, until a pass is short or stops shrinking.
// - Stopping: Blocks scheduling, and evicts the pods. The source hides its copy once it is unmounted. The last pass
//   follows.
// - Activating: Makes the copy on the volume's node visible, and unblocks scheduling.
// - Deleting: Deletes the other copy.
//
// One conditional update of the first volume enters `Activating`, so a commit and a rollback cannot both succeed. A
// commit also changes the node, and a rollback does not. The other volumes follow the first. The controller rolls back
// a move that was not renewed for 75 seconds, so the API server can fail at any step.
namespace troupe::policies::cluster {

/// The steps in their order. Each comment names the event that reports the step's result.
enum class move_step : std::uint8_t {
  prepare,          ///< Looks for obstacles before anything changes. `completed`
  record_move,      ///< Writes the `update` of each volume. `completed`
  await_controller, ///< Reads the first volume until a controller has set a deadline. `observed`
  open_transfers,   ///< Opens the volumes on the source, and creates their copies on the target. `completed`
  copy_live,        ///< Copies all volumes once while the pods run. `copied`
  block_scheduling, ///< Writes the `update` of each volume. `completed`
  hide_source,      ///< Evicts the pods, and requests that the source hides each volume. `source_responded`
  copy_final,       ///< Copies the last changes. `copied`
  commit,           ///< Writes the `update` of the first volume. `completed`
  roll_back,        ///< Follows a failure. Writes the `update` of the first volume, if there is one. `completed`
  read_outcome,     ///< Reads the first volume, because a commit that failed may have been stored. `observed`
  release_nodes,    ///< Ends the transfers on both nodes. `released`
  await_cleanup,    ///< Reads each volume until the controller has finished. `observed`
  done,
};

/// The API server's part of one move, as a state machine without I/O. The caller performs `step`, and reports its
/// result, or calls `failed`. A step repeats until its condition holds. Before a step that hides data or changes a
/// volume's node, the coordinator asserts the invariants of the state that the step would create.
class move_coordinator {
public:
  /// `record` has the ID, the nodes and the volumes. `target` is the Node.
  move_coordinator(volumes::volume_move record, api::object_ptr target);

  [[nodiscard]] move_step step() const { return step_; }
  /// The position in `record().volumes` of the volume that the step concerns.
  [[nodiscard]] std::size_t position() const { return position_; }
  [[nodiscard]] const volumes::volume_move& record() const { return record_; }
  /// If the last result did not satisfy the step, this says what the move waits for. Otherwise it is empty.
  [[nodiscard]] const std::string& awaited() const { return awaited_; }
  [[nodiscard]] bool is_first_pass() const { return passes_.empty(); }
  /// Whether the caller must write the `renewal` regularly.
  [[nodiscard]] bool holds_lease() const { return step_ > move_step::record_move && step_ <= move_step::commit; }
  /// Is known after `read_outcome`.
  [[nodiscard]] bool has_moved() const { return has_moved_; }
  /// The result for the user, once the step is `done`.
  [[nodiscard]] const error_or<>& outcome() const { return outcome_; }

  /// The new content of a PersistentVolume, which keeps its resourceVersion, or nothing if it needs no change.
  using volume_update = error_or<std::optional<api::json::object>>;
  [[nodiscard]] volume_update update(const api::object& stored) const;
  [[nodiscard]] volume_update renewal(const api::object& first_volume) const;

  void completed();
  /// `stored` is null if the volume was deleted.
  void observed(const api::object_ptr& stored);
  /// The target has confirmed a pass over all volumes.
  void copied(api::duration elapsed);
  void source_responded(bool is_hidden);
  void released(bool both_responded);
  /// The step may or may not have had its effect.
  void failed(std::string_view reason);
  /// The user has canceled the move during any step. It rolls back unless it is decided.
  void canceled();

private:
  void enter(move_step next);
  /// Repeats the step for the next volume, or enters `next` after the last one.
  void advance_volume(move_step next);
  void assert_step_is_safe() const;
  [[nodiscard]] std::optional<volumes::volume_move> state_in(const api::object* stored) const;
  [[nodiscard]] bool may_continue(const api::object& stored) const;

  volumes::volume_move record_;
  api::object_ptr target_;
  move_step step_ = move_step::prepare;
  std::size_t position_ = 0;
  std::vector<moving_volume> known_; ///< What the nodes and the API server have confirmed, until the commit
  std::vector<api::duration> passes_;
  std::string awaited_;
  std::string failure_; ///< Why the move did not reach its commit
  bool has_moved_ = false;
  error_or<> outcome_;
};

} // namespace troupe::policies::cluster
