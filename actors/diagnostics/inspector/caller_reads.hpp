#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "policies/diagnostics/why/notebook.hpp"

namespace troupe::actors::inspector {

/// Fills the gaps of a notebook for one request. Each read needs the permission that the CLI needs for it.
class caller_reads {
public:
  caller_reads(inspector_state& state, apiserver::user user)
      : state_(state), user_(std::move(user)), all_bytes_(state.diagnosis_bytes) {}
  caller_reads(const caller_reads&) = delete;
  caller_reads& operator=(const caller_reads&) = delete;
  ~caller_reads() { *all_bytes_ -= own_bytes_; }

  /// Returns false if there were none, or if `failure` is set.
  task<bool> fill_gaps();

  policies::inspection::notebook notes;
  /// Set if the reads had to stop. Any result is then preliminary, and must not be shown.
  std::optional<api::status> failure;

private:
  task<> read_objects(const policies::inspection::reading& wanted);
  task<> read_actors();
  task<> read_from_nodes(const policies::inspection::node_query& query);
  task<policies::inspection::node_response> read_kubelet(const policies::inspection::node_query& query);
  /// `spec` is that of a SelfSubjectAccessReview.
  task<bool> is_allowed(json::object spec);
  /// Sets `failure` if the diagnoses of this node would hold too much.
  void charge(std::size_t bytes);

  inspector_state& state_;
  apiserver::user user_;
  std::shared_ptr<std::size_t> all_bytes_;
  std::size_t own_bytes_ = 0;
};

} // namespace troupe::actors::inspector
