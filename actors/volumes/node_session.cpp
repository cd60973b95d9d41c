#include "actors/volumes/node_session.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "policies/text/digest.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

std::optional<std::string> access_repository(object_store& store, std::string_view kind,
                                             const api::json::array& volumes, const api::json::object& request,
                                             std::string_view body) {
  using action = policies::cluster::repository_access::action;
  const auto method = api::string_at(request, {"method"}), path = api::string_at(request, {"path"});
  const auto denied = [&] {
    return command_error(fmt::format("denied the node's request {:?} {:?}", method.substr(0, 8), path.substr(0, 100)));
  };
  const auto access = policies::cluster::parse_repository_access(method, path, api::string_at(request, {"range"}));
  if (!access || access->repository >= volumes.size() || !policies::cluster::job_may_access(kind, *access))
    throw denied();
  const std::string folder(api::string_at(volumes[access->repository], {"repository"}));
  const auto& hidden = api::object_or_empty(volumes[access->repository], {"hidden"});
  const auto name = folder + access->file;
  if (access->verb == action::read) return store.read(name, access->offset, access->length);
  if (access->verb == action::list) {
    api::json::array files;
    for (const auto& [file, size] : store.list(name))
      if (!hidden.contains(file.substr(folder.size())))
        files.push_back(api::json::object{{"name", file.substr(file.rfind('/') + 1)}, {"size", size}});
    return api::json::serialize(files);
  }
  if (access->verb == action::remove) {
    store.remove(name);
  } else if (access->verb == action::write) {
    // No write can change an existing file.
    if (access->sha256.empty() ? store.read(name, 0, 0).has_value() : text::sha256_hex(body) != access->sha256)
      throw denied();
    store.write(name, body);
  }
  return std::string();
}

node_session::node_session(const volume_operation& operation, object_store& store, std::string node, std::string label)
    : operation_(operation), store_(store), node_(std::move(node)), label_(std::move(label)),
      id_(fmt::format("{:016x}", operation.env->random()())) {}

task<agent_reply> node_session::call(const char* verb, api::json::object arguments, std::string data) const {
  arguments["id"] = id_;
  return operation_.call(node_, fmt::format("backup/{}", verb), std::move(arguments), std::move(data));
}

std::chrono::steady_clock::time_point node_session::now() const { return operation_.core->self().clock().now(); }

void node_session::check_deadline(std::chrono::steady_clock::time_point since) const {
  const auto allowed = policies::cluster::volume_transfer_timeout(transferred_bytes_);
  if (now() - since > allowed)
    throw command_error(fmt::format("node {} is still busy after {}; check its log, or restart it", node_,
                                    api::human_duration(allowed)));
}

task<> node_session::acquire() const {
  for (const auto since = now();;) {
    const auto opened = co_await call("open");
    if (!opened.fields.contains("busy")) break;
    check_deadline(since);
    operation_.progress(fmt::format("{}: waiting for another backup or restore on node {}", label_, node_));
    co_await wait_for(*operation_.core, std::chrono::milliseconds(500));
  }
}

task<> node_session::keep_alive(std::string progress) {
  operation_.progress(fmt::format("{}: {}", label_, progress));
  co_await call("read");
}

task<> node_session::hold(task<> work) const {
  co_await acquire();
  std::exception_ptr failure;
  try {
    co_await work;
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  try {
    co_await call("close");
  } catch (const command_error& error) {
    // The node also ends the session when this operation ends.
    spdlog::info("volume_backup: session_not_closed error={:?}", std::string_view(error.what()));
  }
  if (failure) std::rethrow_exception(failure);
}

task<> node_session::serve(api::json::object request) {
  const auto size = static_cast<std::size_t>(api::int_at(request, {"bytes"}));
  if (size > object_store::object_bytes_max) throw command_error("the node sent a file that is too large");
  const memory_account buffers("volume_backup");
  buffers.set(size, 1);
  std::string body;
  body.reserve(size);
  api::json::object arguments;
  while (body.size() < size) {
    check_deadline(job_started_);
    arguments["offset"] = body.size();
    const auto chunk = co_await call("read", arguments, "");
    if (chunk.data.empty()) throw command_error("the node sent an incomplete file");
    body += chunk.data;
  }
  const auto response = access_repository(store_, kind_, volumes_, request, body);
  auto rest = response ? std::string_view(*response) : std::string_view();
  buffers.set(size + rest.size(), 1);
  transferred_bytes_ += size + rest.size();
  const int success = api::string_at(request, {"range"}).empty() ? 200 : 206;
  do {
    std::string chunk(rest.substr(0, kubelet::volume_chunk_bytes));
    rest.remove_prefix(chunk.size());
    if (rest.empty()) arguments["status"] = response ? success : 404;
    co_await call("respond", arguments, std::move(chunk));
  } while (!rest.empty());
}

task<api::json::array> node_session::run(std::string kind, api::json::array volumes) {
  // A job whose request failed at the destination still waits for the response.
  if (std::exchange(has_unfinished_job_, true)) {
    co_await call("close");
    co_await acquire();
  }
  kind_ = std::move(kind);
  volumes_ = volumes;
  for (auto& each : volumes)
    each.as_object().erase("hidden");
  job_started_ = now();
  const api::json::object job{{"kind", kind_}, {"volumes", volumes}};
  co_await call("run", job, "");
  for (;;) {
    const auto next = co_await call("next");
    const auto& status = next.fields;
    if (status.contains("done")) {
      has_unfinished_job_ = false;
      if (const auto* results = api::array_at(status, {"results"})) co_return *results;
      const auto error = api::string_at(status, {"error"}, "the job was interrupted");
      const auto message = fmt::format("node {}: {:.1500}", node_, error);
      if (api::string_at(status, {"cause"}) == "repository") throw unreadable_backup(message);
      throw command_error(message);
    }
    check_deadline(job_started_);
    const auto mebibytes = transferred_bytes_ >> 20;
    operation_.progress(fmt::format("{}: {:.200}{}", label_, api::string_at(status, {"progress"}, "preparing"),
                                    mebibytes == 0 ? "" : fmt::format(" ({} MiB transferred)", mebibytes)));
    const auto* request = api::object_at(status, {"request"});
    try {
      if (request) co_await serve(*request);
    } catch (const unreadable_backup& error) {
      if (kind_ != "check" && kind_ != "drill") throw;
      api::json::array results;
      results.emplace_back(api::json::object_kind).as_object()["error"] = error.what();
      co_return results;
    }
  }
}

} // namespace troupe::actors::backup
