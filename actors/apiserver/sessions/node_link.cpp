#include "actors/apiserver/sessions/node_link.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/client.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

/// Starting a process in a container may take a while on a busy node.
constexpr auto open_timeout = caf::timespan{std::chrono::seconds(15)};

bool flag(const call& c, const char* name, bool otherwise = false) {
  return c.query.contains(name) ? policies::pipeline::flag(c.query, name) : otherwise;
}

std::int64_t number_option(const call& c, const char* name) {
  return text::parse_integer<std::int64_t>(query(c, name)).value_or(-1);
}

std::vector<std::string> command_of(const call& c) {
  if (!c.query.contains("command")) return {};
  const auto words = troupe::text::split(query(c, "command"), '\0');
  return {words.begin(), words.end()};
}

api::status session_error(const caf::error& e, std::string_view pod) {
  auto context = text_of(e);
  // The kubelet's text is the context behind the sentence of the code.
  if (code_of(e) != errc::none)
    if (auto at = context.find(": "); at != std::string::npos) context = context.substr(at + 2);
  switch (code_of(e)) {
    case errc::not_found: {
      auto s = api::not_found({"", "pods"}, pod);
      s.message = context;
      return s;
    }
    case errc::invalid_argument: return api::bad_request(context);
    case errc::unavailable: return api::service_unavailable(context);
    default: return api::internal_error(context);
  }
}

api::result<void> choose_container(const api::object& pod, streams::request& wanted) {
  if (wanted.what == streams::kind::port_forward) return {};
  std::vector<std::string_view> names, all;
  for (auto member : {"containers", "initContainers", "ephemeralContainers"})
    for (auto& container : api::list_at(pod.spec(), {member})) {
      all.push_back(api::string_at(container, {"name"}));
      if (std::string_view(member) == "containers") names.push_back(all.back());
    }
  if (!wanted.container.empty()) {
    if (std::find(all.begin(), all.end(), wanted.container) != all.end()) return {};
    return api::failure(
        api::bad_request(fmt::format("container {} is not valid for pod {}", wanted.container, pod.name())));
  }
  auto chosen = api::string_at(pod.annotations(), {"kubectl.kubernetes.io/default-container"});
  if (!chosen.empty() && std::find(all.begin(), all.end(), chosen) != all.end()) {
    wanted.container = chosen;
    return {};
  }
  if (names.size() == 1 || (wanted.what != streams::kind::logs && !names.empty())) {
    wanted.container = names.front();
    return {};
  }
  return api::failure(api::bad_request(fmt::format("a container name must be specified for pod {}, choose one of: [{}]",
                                                   pod.name(), fmt::join(names, " "))));
}

} // namespace

api::result<streams::request> stream_request_of(const http_call& c) {
  streams::request out;
  out.ns = c.what.ns;
  out.pod = c.what.name;
  out.container = query(c.what, "container");
  auto& kind = c.path.subresource;
  if (kind == "log") {
    for (const auto* name : {"tailLines", "limitBytes", "sinceSeconds"})
      if (const auto value = query(c.what, name); !value.empty() && !text::parse_integer<std::int64_t>(value))
        return api::failure(api::bad_request(fmt::format("{} must be an integer", name)));
    out.what = streams::kind::logs;
    out.follow = flag(c.what, "follow");
    out.previous = flag(c.what, "previous");
    out.timestamps = flag(c.what, "timestamps");
    out.tail_lines = number_option(c.what, "tailLines");
    out.limit_bytes = number_option(c.what, "limitBytes");
    out.since_seconds = number_option(c.what, "sinceSeconds");
    out.since_time = query(c.what, "sinceTime");
    return out;
  }
  if (kind == "portforward") {
    out.what = streams::kind::port_forward;
    return out;
  }
  out.what = kind == "exec" ? streams::kind::exec : streams::kind::attach;
  out.command = command_of(c.what);
  out.in = flag(c.what, "stdin");
  out.out = flag(c.what, "stdout", kind == "attach");
  out.tty = flag(c.what, "tty");
  out.err = !out.tty && flag(c.what, "stderr", kind == "attach");
  if (kind == "exec" && out.command.empty())
    return api::failure(api::bad_request("you must specify at least one command for the container"));
  if (!out.in && !out.out && !out.err)
    return api::failure(api::bad_request("you must specify at least 1 of stdin, stdout, stderr"));
  return out;
}

api::json::object describe(const session_config& config) {
  auto& what = config.request.what;
  return {{"user", what.who.name},
          {"subresource", what.subresource},
          {"namespace", what.ns},
          {"pod", what.name},
          {"container", query(what, "container")}};
}

task<api::result<caf::actor>> open_on_node(actor_core& self, const session_config& config, const std::string& node,
                                           const streams::request& wanted) {
  kubelet::kubelet_actor target;
  caf::actor peer;
  try {
    target = co_await directory::client(self, config.directory, open_timeout).find(roles::kubelet_of(node));
    peer = co_await kubelet::kubelet_client(self, target, open_timeout).open_session(share(wanted));
  } catch (const request_error& error) {
    if (target) co_return api::failure(session_error(error.cause(), wanted.pod));
    co_return api::failure(api::service_unavailable("the kubelet of node " + node + " is not connected"));
  }
  // The handle could name an actor of any host, such as the session of another user.
  if (!peer || peer.node() != target.node())
    co_return api::failure(api::internal_error("the kubelet of node " + node + " returned an invalid session"));
  co_return peer;
}

task<api::result<caf::actor>> open_kubelet(actor_core& self, const session_config& config, streams::request wanted) {
  const watch_cache::client pods(self, config.pods, config.context->read_timeout);
  const auto found = co_await pods.get(wanted.ns, wanted.pod, -1).or_error();
  if (!found) co_return api::failure(api::internal_error(text_of(found.error())));
  const auto& pod = *found;
  if (!pod) co_return api::failure(api::not_found({"", "pods"}, wanted.pod));
  if (auto ok = choose_container(*pod, wanted); !ok) co_return api::failure(ok.error());
  const auto node = std::string(api::string_at(pod->spec(), {"nodeName"}));
  if (node.empty())
    co_return api::failure(api::bad_request(fmt::format("pod {} does not have a host assigned", wanted.pod)));
  wanted.uid = pod->uid();
  co_return co_await open_on_node(self, config, node, wanted);
}

} // namespace troupe::actors::apiserver
