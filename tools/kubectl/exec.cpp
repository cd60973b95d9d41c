#include "net/http/target.hpp"
#include "net/process/fd.hpp"
#include "net/websocket/channels.hpp"
#include "net/websocket/handshake.hpp"
#include "net/websocket/session.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <csignal>
#include <cstring>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <thread>

namespace troupe::tools::kubectl {

namespace {

namespace websocket = net::websocket;

enum channel : std::uint8_t { input_channel, output_channel, error_channel, status_channel, resize_channel };

/// Keys go to the container as they are typed, while this lives. A signal that ends us puts the terminal right first.
class raw_terminal {
public:
  explicit raw_terminal(int wake) {
    wake_ = wake;
    tcgetattr(STDIN_FILENO, &before_);
    auto raw = before_;
    cfmakeraw(&raw);
    tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    for (const int each : signals)
      std::signal(each, &on_signal);
  }
  ~raw_terminal() {
    for (const int each : signals)
      std::signal(each, SIG_DFL);
    tcsetattr(STDIN_FILENO, TCSANOW, &before_);
  }
  raw_terminal(const raw_terminal&) = delete;

private:
  static void on_signal(int number) {
    if (number == SIGWINCH) {
      eventfd_write(wake_, 1);
      return;
    }
    tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    std::signal(number, SIG_DFL);
    std::raise(number);
  }
  static constexpr int signals[] = {SIGWINCH, SIGTERM, SIGHUP, SIGINT};
  static inline termios before_{};
  static inline int wake_ = -1;
};

/// Shared with the I/O thread, which writes `status` before it sets `ended`.
struct remote_state {
  net::process::fd wake{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::string status;
  std::atomic<bool> ended{false}, output_lost{false};
  bool in_order = false;
};

void send_on(websocket::session& link, channel number, std::string_view bytes) {
  link.send(websocket::opcode::binary, websocket::encode_channel(websocket::channel_protocol::v5, number, bytes));
}

void pump_input(websocket::session& link, remote_state& state, const remote_process& what, bool can_close) {
  constexpr std::size_t pending_max = 1 << 20;
  constexpr int ping_ms = 5000;
  std::string told_size;
  for (int input = what.input; !state.ended && !state.output_lost;) {
    if (winsize size{}; what.terminal && ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0) {
      const auto text = fmt::format("{{\"Width\":{},\"Height\":{}}}\n", size.ws_col, size.ws_row);
      if (std::exchange(told_size, text) != text) send_on(link, resize_channel, text);
    }
    pollfd watched[] = {{state.wake.number(), POLLIN, 0}, {link.pending() < pending_max ? input : -1, POLLIN, 0}};
    if (poll(watched, 2, ping_ms) == 0) link.ping("");
    eventfd_t ignored = 0;
    eventfd_read(state.wake.number(), &ignored);
    if (watched[1].revents == 0) continue;
    char buffer[32768];
    const auto got = ::read(input, buffer, sizeof buffer);
    if (got > 0) send_on(link, input_channel, {buffer, static_cast<std::size_t>(got)});
    if (got > 0 || (got < 0 && (errno == EINTR || errno == EAGAIN))) continue;
    input = -1;
    if (can_close)
      link.send(websocket::opcode::binary, websocket::encode_channel_close(input_channel));
    else if (!what.terminal)
      write_err("Warning: this server does not support closing the container's standard input\n");
  }
}

void judge_status(const remote_state& state) {
  if (state.output_lost) fail("cannot write the container's output");
  if (state.status.empty() && !state.in_order) fail("the connection to the container was lost");
  if (state.status.empty()) return;
  const auto status = parse_json(state.status);
  if (view(status)["status"] == "Success") return;
  const auto code = parse_integer(view(status)["details.causes"].item_with("reason", "ExitCode")["message"].text());
  if (!code) throw failure(view(status)["message"].text());
  throw remote_exit(static_cast<int>(*code));
}

bool gets_terminal(session& s) {
  if (!s.flags.on("tty") || !s.flags.on("stdin")) return false;
  if (isatty(STDIN_FILENO) != 0) return true;
  if (!s.flags.on("quiet")) write_err("Unable to use a TTY - input is not a terminal or the right kind of file\n");
  return false;
}

item running_pod(session& s, std::string_view action) {
  const bool from_file = s.flags.given("filename");
  if (s.flags.operands.empty() && !from_file) s.misuse("pod, type/name or --filename must be specified");
  auto named = from_file ? named_items(s, s.flags.operands) : std::vector(1, one_item(s, s.flags.operands[0]));
  if (named.size() != 1)
    fail("cannot {} {}", action, named.empty() ? "a file without objects" : "multiple objects at a time");
  if (from_file) named[0].object = s.server().get(named[0].path());
  auto pod = pods_of(s, named[0])[0];
  if (const auto name = s.flags.text("container"); !name.empty() && !find_container(pod.object, name))
    fail("container {} is not valid for pod {} out of: {}", name, pod.name,
         join(texts_at(pod["spec.containers"], "name"), ", "));
  if (pod["status.phase"] == "Succeeded" || pod["status.phase"] == "Failed")
    fail("cannot {} a container in a completed pod; current phase is {}", action, pod["status.phase"]);
  return pod;
}

void run_exec(session& s) {
  if (s.flags.operands.size() > 1)
    s.misuse("exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead");
  if ((!s.flags.operands.empty() || s.flags.given("filename")) && s.flags.after_dash.empty())
    fail("you must specify at least one command for the container");
  const auto pod = running_pod(s, "exec into");
  run_remote(s, pod,
             {container_of(s, pod), s.flags.after_dash, s.flags.on("stdin") ? STDIN_FILENO : -1, STDOUT_FILENO,
              gets_terminal(s)});
}

void run_attach(session& s) {
  if (s.flags.operands.size() > 1) s.flags.operands.assign(1, join(s.flags.operands, "/"));
  const auto pod = running_pod(s, "attach");
  attach_to(s, pod, container_of(s, pod));
}

/// Smaller is better: on a node, running, ready for long, often restarted, old.
auto usefulness(const item& pod) {
  const auto ready = pod["status.conditions"].item_with("type", "Ready");
  const bool is_ready = ready["status"] == "True";
  std::int64_t restarts = 0;
  for (const auto each : pod["status.containerStatuses"].items())
    restarts = std::max(restarts, each["restartCount"].number());
  return std::tuple(static_cast<bool>(pod["metadata.deletionTimestamp"]), pod["spec.nodeName"] == "",
                    pod["status.phase"] != "Running", !is_ready, is_ready ? ready["lastTransitionTime"].text() : "",
                    -restarts, pod["metadata.creationTimestamp"].text());
}

} // namespace

void run_remote(session& s, const item& pod, const remote_process& what) {
  auto path = with_query(pod.path(what.command.empty() ? "attach" : "exec"), "container", what.container);
  for (const auto& word : what.command)
    path += "&command=" + net::http::percent_encode(word);
  path += fmt::format("&stdout=true{}&{}=true", what.input >= 0 ? "&stdin=true" : "", what.terminal ? "tty" : "stderr");
  const auto nonce = random_bytes(16);
  auto answer =
      s.server().upgrade("GET", path, websocket::request_fields(nonce, {websocket::v5_name, websocket::v4_name}));
  if (!websocket::accepted(nonce, answer.response.fields))
    fail("the server's response is not a valid WebSocket handshake");
  const auto masks = [] {
    websocket::mask out;
    std::memcpy(out.data(), random_bytes(out.size()).data(), out.size());
    return out;
  };
  const auto link = websocket::session::open(answer.stream, {.self = websocket::role::client, .masks = masks});
  const auto state = std::make_shared<remote_state>();
  std::optional<raw_terminal> raw;
  if (what.terminal) raw.emplace(state->wake.number());
  link->on_drained([state] { eventfd_write(state->wake.number(), 1); });
  // Writing blocks the I/O thread, which is how a slow reader slows the container down.
  link->start({[state, output = what.output](websocket::opcode, std::string_view message) {
                 if (message.empty() || state->output_lost) return;
                 if (message[0] == status_channel) state->status += message.substr(1);
                 if (message[0] == error_channel) write_err(message.substr(1));
                 if (message[0] != output_channel || write_all(output, message.substr(1))) return;
                 state->output_lost = true;
                 eventfd_write(state->wake.number(), 1);
               },
               [state](websocket::close_code code, std::string_view) {
                 state->in_order = code != websocket::close_code::abnormal;
                 state->ended = true;
                 eventfd_write(state->wake.number(), 1);
               }});
  pump_input(*link, *state, what, answer.response.fields.find("Sec-WebSocket-Protocol") == websocket::v5_name);
  judge_status(*state);
}

void attach_to(session& s, const item& pod, const std::string& container) {
  const auto spec = find_container(pod.object, container);
  if (!spec) fail("cannot attach to the container: container {} not found in pod {}", container, pod.name);
  if (s.flags.on("tty") && !spec["tty"].truth() && !s.flags.on("quiet"))
    remark("error: Unable to use a TTY - container {} did not allocate one\n", container);
  s.flags.set("tty", spec["tty"].truth() ? "true" : "false");
  const bool terminal = gets_terminal(s);
  if (!s.flags.on("quiet")) write_err("If you don't see a command prompt, try pressing enter.\n");
  run_remote(s, pod, {container, {}, s.flags.on("stdin") ? STDIN_FILENO : -1, STDOUT_FILENO, terminal});
  if (terminal && !s.flags.on("quiet") && pod["spec.restartPolicy"] == "Always" &&
      !pod["spec.ephemeralContainers"].item_with("name", container))
    say("Session ended, resume using 'kubectl attach {} -c {} -i -t' command when the pod is running\n", pod.name,
        container);
}

void attach_when_started(session& s, item& pod, const std::string& container) {
  const auto started = [&](view object) {
    if (!object) fail("pod {} was deleted", quote(pod.name));
    pod.object = json::value(object.value());
    const auto state = find_container(object, container, true)["state"];
    return state["running"] || state["terminated"] || object["status.phase"] == "Failed";
  };
  const auto limit = s.flags.duration("pod-running-timeout", s.command == "debug" ? 0s : 60s);
  if (!wait_until(s, pod, in(limit), started)) fail("timed out waiting for the condition");
  try {
    if (find_container(pod.object, container, true)["state.running"]) return attach_to(s, pod, container);
  } catch (const remote_exit&) {
    return;
  } catch (const failure& why) {
    remark("warning: couldn't attach to pod/{}, falling back to streaming logs: {}\n", pod.name,
           printable(why.message));
  }
  write_out(s.server().call({"GET", with_query(pod.path("log"), "container", container)}));
}

void add_exec(commands& to) {
  to.push_back({"exec", "POD | TYPE/NAME -- COMMAND...", "Run a command in a container",
                "web-1 -- date\n-it deploy/web -c main -- sh", "@terminal container filename", run_exec});
  to.push_back({"attach", "POD | TYPE/NAME", "Attach to a running container", "web-1\n-it web-1 -c shell",
                "@terminal container", run_attach});
}

std::vector<item> pods_of(session& s, const item& what) {
  if (what.type.kind == "Pod") return {what};
  const auto selector = selector_query(what["spec.selector"]);
  if (!what["spec"]) fail("cannot find the pods of {}: selector for {} not implemented", what.title(), what.type.kind);
  if (selector.empty()) fail("cannot find the pods of {}: it has no selector", what.title());
  const auto until = in(s.flags.duration("pod-running-timeout", s.command == "logs" ? 20s : 60s));
  for (;; std::this_thread::sleep_for(200ms)) {
    auto out = select_items(s, builtin("v1", "Pod"), what.ns, selector);
    std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return usefulness(a) < usefulness(b); });
    if (!out.empty()) return out;
    if (std::chrono::steady_clock::now() >= until) fail("timed out waiting for the condition");
  }
}

view find_container(view pod, const std::string& name, bool status) {
  for (const std::string kind : {"container", "initContainer", "ephemeralContainer"})
    if (const auto found = pod[status ? "status." + kind + "Statuses" : "spec." + kind + "s"].item_with("name", name))
      return found;
  return {};
}

std::string container_of(session& s, const item& pod) {
  if (auto named = s.flags.text("container"); !named.empty()) return named;
  auto usual = pod["metadata.annotations"].member("kubectl.kubernetes.io/default-container").text();
  if (!usual.empty() && find_container(pod.object, usual)) return usual;
  auto all = texts_at(pod["spec.containers"], "name");
  for (const auto each : pod["spec.ephemeralContainers"].items())
    all.push_back(each["name"].text() + " (ephem)");
  for (const auto each : pod["spec.initContainers"].items())
    all.push_back(each["name"].text() + " (init)");
  if (all.size() > 1 && !s.flags.on("quiet"))
    remark("Defaulted container {} out of: {}\n", quote(all[0]), join(all, ", "));
  return all.at(0);
}

} // namespace troupe::tools::kubectl
