#include "actors/kubelet/pod/pod_session.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/kubelet/pod/stream_target.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

tl::expected<runtime::session_request, caf::error> session_for(const streams::request& request, corev1::pod pod,
                                                               const node::pod_record& record,
                                                               const std::string& logs_dir) {
  const auto reject = [](const error& reason) {
    const auto code = reason.code() == error_code::invalid_argument ? errc::invalid_argument
                      : reason.code() == error_code::not_found      ? errc::not_found
                                                                    : errc::runtime_failed;
    return tl::unexpected(make_error(code, reason.message()));
  };
  runtime::session_request session{request, record.sandbox_id, {}, {}};
  if (request.what == streams::kind::port_forward) {
    if (record.sandbox_ready) return session;
    return reject({error_code::invalid_argument,
                   fmt::format("unable to forward port because pod is not running. Current status={}",
                               pod.status().phase().empty() ? "Pending" : pod.status().phase())});
  }
  const auto chosen = node::choose_container(pod, request.container);
  if (!chosen) return reject(chosen.error());
  const bool logs = request.what == streams::kind::logs;
  const auto run =
      logs ? node::run_for_logs(pod, record, *chosen, request.previous) : node::run_for_exec(pod, record, *chosen);
  if (!run) return reject(run.error());
  session.what.container = *chosen;
  session.container = run->id;
  if (logs) session.log_files = {node::log_file(logs_dir, pod, *chosen, run->attempt)};
  return session;
}

} // namespace troupe::actors::kubelet
