#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

struct log_source {
  api_request request;
  std::string prefix, unfinished{};
};

std::string log_path(session& s, const item& pod, const std::string& container) {
  auto path = with_query(pod.path("log"), "container", container);
  for (const auto* name : {"follow", "previous", "timestamps"})
    path = with_query(path, name, s.flags.on(name) ? "true" : "");
  const auto positive = [](std::int64_t number) { return number > 0 ? std::to_string(number) : ""; };
  path = with_query(path, "limitBytes", positive(s.flags.integer("limit-bytes", 0)));
  path = with_query(path, "sinceSeconds", positive((s.flags.duration("since") + 999ms) / 1s));
  const auto tail = s.flags.integer("tail", s.flags.given("selector") ? 10 : -1);
  return with_query(with_query(path, "sinceTime", s.flags.text("since-time")), "tailLines",
                    tail < 0 ? "" : std::to_string(tail));
}

std::vector<item> pods_to_read(session& s) {
  const auto& operands = s.flags.operands;
  if (s.flags.given("selector")) {
    if (!operands.empty()) s.misuse("only a selector (-l) or a POD name is allowed");
    auto out = select_items(s, builtin("v1", "Pod"), s.ns(), s.flags.text("selector"));
    if (out.empty()) tell_nothing_found(s.ns());
    return out;
  }
  if (operands.empty() || operands.size() > 2)
    s.misuse("expected 'logs [-f] [-p] (POD | TYPE/NAME) [-c CONTAINER]'.\nPOD or TYPE/NAME is a required argument for "
             "the logs command");
  if (operands.size() == 2 && s.flags.given("container"))
    fail("only one of -c or an inline [CONTAINER] arg is allowed");
  if (operands.size() == 2) s.flags.set("container", operands[1]);
  std::vector<item> out;
  try {
    out = pods_of(s, one_item(s, operands[0]));
  } catch (const failure& why) {
    if (!why.not_found()) throw;
    fail("error from server (NotFound): {} in namespace {}", why.message, quote(s.ns()));
  }
  if (s.flags.on("all-pods")) return out;
  if (out.size() > 1) remark("Found {} pods, using pod/{}\n", out.size(), out[0].name);
  return {out[0]};
}

std::vector<log_source> log_sources(session& s) {
  std::vector<log_source> out;
  for (const auto& pod : pods_to_read(s)) {
    words names;
    if (s.flags.on("all-containers") && s.flags.given("container"))
      fail("--all-containers=true should not be specified with container name {}", s.flags.text("container"));
    if (s.flags.on("all-containers")) {
      for (const auto* kind : {"spec.initContainers", "spec.containers", "spec.ephemeralContainers"})
        for (const auto each : pod[kind].items())
          names.push_back(each["name"].text());
    } else {
      names.push_back(container_of(s, pod));
    }
    for (const auto& name : names) {
      if (!find_container(pod.object, name)) fail("container {} is not valid for pod {}", name, pod.name);
      const bool prefixed = s.flags.on("prefix") || s.flags.on("all-pods");
      out.push_back({{"GET", log_path(s, pod, name)}, prefixed ? fmt::format("[pod/{}/{}] ", pod.name, name) : ""});
    }
  }
  return out;
}

/// Side by side; lines stay whole.
void copy_logs(session& s, std::vector<log_source> sources) {
  std::vector<api_request> requests;
  for (const auto& each : sources)
    requests.push_back(each.request);
  s.server().stream(requests, never, [&](std::size_t index, std::string_view piece) {
    auto& source = sources[index];
    if (sources.size() == 1 && source.prefix.empty()) {
      write_out(piece);
      return true;
    }
    source.unfinished += piece;
    std::string lines;
    std::size_t at = 0;
    for (auto end = source.unfinished.find('\n'); end != std::string::npos;
         at = end + 1, end = source.unfinished.find('\n', at))
      lines.append(source.prefix).append(source.unfinished, at, end - at + 1);
    source.unfinished.erase(0, at);
    if (piece.empty() && !source.unfinished.empty()) lines += source.prefix + source.unfinished;
    write_out(lines);
    return true;
  });
}

void run_logs(session& s) {
  if (s.flags.given("since") && s.flags.given("since-time"))
    fail("at most one of `sinceTime` or `sinceSeconds` may be specified");
  if (s.flags.integer("tail", 0) < -1) fail("--tail must be greater than or equal to -1");
  if (s.flags.integer("limit-bytes", 0) < 0) fail("--limit-bytes must be greater than 0");
  if (s.flags.duration("since") < 0ms) fail("--since must be greater than 0");
  const auto sources = log_sources(s);
  if (s.flags.on("follow") && sources.size() > 1) {
    if (s.flags.on("ignore-errors")) fail("--ignore-errors is not supported when following several logs");
    if (const auto most = s.flags.integer("max-log-requests", 5); std::ssize(sources) > most)
      fail("you are attempting to follow {} log streams, but maximum allowed concurrency is {}, use --max-log-requests "
           "to "
           "increase the limit",
           sources.size(), most);
    return copy_logs(s, sources);
  }
  for (const auto& each : sources) {
    try {
      copy_logs(s, {each});
    } catch (const failure& why) {
      if (!s.flags.on("ignore-errors")) throw;
      say("error: {}\n", why.message);
    }
  }
}

} // namespace

void add_logs(commands& to) {
  to.push_back(
      {"logs", "POD | TYPE/NAME [CONTAINER]", "Print the logs of a container",
       "web-1\ndeploy/web --follow --tail=20\n-l app=web --all-containers --prefix\nweb-1 --previous",
       "all-containers all-pods container follow ignore-errors limit-bytes max-log-requests pod-running-timeout prefix "
       "previous selector since since-time tail timestamps",
       run_logs});
}

} // namespace troupe::tools::kubectl
