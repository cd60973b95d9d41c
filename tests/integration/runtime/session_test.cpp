#include "actors/runtime/interface/files.hpp"
#include "machine_fixture.hpp"
#include <caf/send.hpp>

namespace troupe::actors::runtime {
namespace {

using streams::channel;
using streams::kind;

struct session_test : machine_fixture {
  void SetUp() override {
    machine_fixture::SetUp();
    if (IsSkipped()) return;
    auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
    ASSERT_TRUE(s);
    sandbox = s->id;
  }
  std::string sleeper() {
    return start(sandbox, container("a", {"sh", "-c", "trap exit TERM; while :; do sleep 0.1; done"}));
  }
  std::string sandbox;
};

TEST_F(session_test, exec_carries_both_outputs_the_input_and_the_exit_code) {
  auto id = sleeper();
  auto t = run(exec(id, {"sh", "-c", "echo out; echo err >&2; exit 3"}));
  EXPECT_EQ(t.out, "out\n");
  EXPECT_EQ(t.err, "err\n");
  EXPECT_NE(t.status.find(R"("reason":"ExitCode","message":"3")"), std::string::npos) << t.status;
  auto cat = exec(id, {"cat"});
  cat.what.in = true;
  std::string text(200'000, 'x');
  auto back = run(cat, text);
  EXPECT_EQ(back.out.size(), text.size());
  EXPECT_EQ(back.status, R"({"metadata":{},"status":"Success"})");
}

TEST_F(session_test, exec_of_a_missing_command_is_an_error_with_the_runtimes_words) {
  auto id = sleeper();
  auto t = run(exec(id, {"nosuch"}));
  EXPECT_EQ(t.out + t.err, "");
  EXPECT_NE(t.status.find("executable file not found in $PATH"), std::string::npos) << t.status;
  EXPECT_NE(t.status.find("InternalError"), std::string::npos) << t.status;
}

TEST_F(session_test, exec_without_a_session_collects_output_and_obeys_its_time_limit) {
  auto id = container_id{sleeper()};
  auto r = ask<exec_result>(runtime.pods, exec_atom::value, id, std::vector<std::string>{"sh", "-c", "echo hi; exit 4"},
                            60000u);
  EXPECT_EQ(r.out, "hi\n");
  EXPECT_EQ(r.exit_code, 4);
  // The short timeouts expire while the runtime starts the command.
  const std::vector<std::string> endless{"sleep", "2000"};
  for (const auto timeout_ms : {1u, 5u, 10u, 15u, 20u, 300u})
    EXPECT_TRUE(ask<exec_result>(runtime.pods, exec_atom::value, id, endless, timeout_ms).timed_out);
  EXPECT_TRUE(eventually([&] { return run(exec(id.value, {"sh", "-c", "ps | grep -c 'sleep 2[0]'"})).out == "0\n"; }));
}

TEST_F(session_test, abandoned_and_failed_commands_leave_no_open_files) {
  constexpr std::size_t rounds = 4;
  const auto id = sleeper();
  const auto before = files::names("/proc/self/fd").size();
  auto attach = exec(id, {}), missing = exec(id, {"nosuch"});
  attach.what.what = kind::attach;
  missing.what.tty = missing.what.in = true;
  const std::vector<std::string> keeps_pipes{"sh", "-c", "sleep 2000 &"};
  for (std::size_t i = 0; i < rounds; ++i) {
    const auto attached = open(attach);
    run(missing);
    ask<exec_result>(runtime.pods, exec_atom::value, container_id{id}, keeps_pipes, 200u);
    (*self)->send(attached, close_atom::value, channel::status);
  }
  EXPECT_TRUE(eventually([&] { return files::names("/proc/self/fd").size() < before + rounds; }));
}

TEST_F(session_test, a_pod_cannot_take_all_process_ids) {
  drop();
  config.all_pods.pids_limit = 60;
  spawn();
  const auto limited = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p2")));
  ASSERT_TRUE(limited);
  const auto id = start(limited->id, container("forks", {"sh", "-c", "for i in $(seq 40); do sleep 600 & done"}));
  EXPECT_NE(wait_for_exit(id).exit_code, 0);
}

TEST_F(session_test, a_terminal_has_a_size_and_ends_with_its_shell) {
  auto id = sleeper();
  auto request = exec(id, {"sh"});
  request.what.tty = request.what.in = true;
  auto node = open(request);
  transcript t;
  read(node, t, [](auto& x) { return x.out.find("# ") != std::string::npos; });
  (*self)->send(node, data_atom::value, channel::resize, std::string(R"({"Width":132,"Height":50})"));
  (*self)->send(node, data_atom::value, channel::in,
                std::string("until stty size | grep -q '50 132'; do sleep 0.05; done; stty size; tty; exit 5\n"));
  read(node, t);
  EXPECT_NE(t.out.find("50 132"), std::string::npos) << t.out;
  EXPECT_NE(t.out.find("/dev/pts/"), std::string::npos) << t.out;
  EXPECT_NE(t.status.find(R"("message":"5")"), std::string::npos) << t.status;
}

TEST_F(session_test, attach_sees_what_the_container_writes_and_feeds_its_input) {
  auto c = container("b", {"sh", "-c", "read line; echo got $line; echo and >&2"});
  c.in = c.in_once = true;
  auto id = start(sandbox, c);
  session_request request;
  request.container = id;
  request.what.what = kind::attach;
  request.what.in = true;
  auto t = run(request, "hello\n");
  EXPECT_EQ(t.out, "got hello\n");
  EXPECT_EQ(t.err, "and\n");
  EXPECT_EQ(wait_for_exit(id).exit_code, 0);
}

TEST_F(session_test, attach_ends_with_its_input_if_stdin_stays_open) {
  auto c = container("b", {"sh", "-c", "read first; read second; exit $first$second"});
  c.in = true;
  session_request request;
  request.container = start(sandbox, c);
  request.what.what = kind::attach;
  request.what.in = true;
  EXPECT_EQ(run(request, "4\n").status, R"({"metadata":{},"status":"Success"})");
  run(request, "2\n");
  EXPECT_EQ(wait_for_exit(request.container).exit_code, 42);
}

TEST_F(session_test, attach_to_a_terminal_resizes_it) {
  auto c = container("t", {"sh"});
  c.in = c.tty = true;
  auto id = start(sandbox, c);
  session_request request;
  request.container = id;
  request.what.what = kind::attach;
  request.what.in = request.what.tty = true;
  auto node = open(request);
  transcript t;
  (*self)->send(node, data_atom::value, channel::resize, std::string(R"({"Width":99,"Height":33})"));
  (*self)->send(node, data_atom::value, channel::in,
                std::string("until stty size | grep -q '33 99'; do sleep 0.05; done; stty size\n"));
  read(node, t, [](auto& x) { return x.out.find("33 99") != std::string::npos; });
  (*self)->send(node, data_atom::value, channel::in, std::string("exit 6\n"));
  read(node, t);
  EXPECT_EQ(wait_for_exit(id).exit_code, 6);
}

TEST_F(session_test, port_forward_reaches_a_server_in_the_pod_and_says_when_there_is_none) {
  auto id = start(sandbox, container("s", {"sh", "-c", "while :; do echo pong | nc -l -p 8080; done"}));
  session_request request;
  request.sandbox = sandbox;
  request.what.what = kind::port_forward;
  request.what.in = true;
  request.what.port = 8080;
  transcript t;
  EXPECT_TRUE(eventually([&] { return (t = run(request, "ping\n")).out == "pong\n"; })) << t.status;
  request.what.port = 9;
  EXPECT_NE(run(request).status.find("connection refused"), std::string::npos);
}

TEST_F(session_test, unanswered_connections_do_not_delay_other_sessions) {
  const container_id id{sleeper()};
  session_request unanswered;
  unanswered.what.what = kind::port_forward;
  unanswered.what.container = "10.251.7.200"; // No pod on the test's bridge has this address.
  unanswered.what.port = 80;
  for (int i = 0; i < 100; ++i)
    open(unanswered);
  EXPECT_EQ(ask<exec_result>(runtime.pods, exec_atom::value, id, std::vector<std::string>{"echo"}, 0u).out, "\n");
}

TEST_F(session_test, long_logs_and_outputs_are_read_in_bounded_steps) {
  auto c = container("l", {"seq", "100000"});
  session_request request;
  request.container = start(sandbox, c);
  wait_for_exit(request.container);
  request.log_files = {c.log_path};
  request.what.what = kind::logs;
  request.what.tail_lines = 70'000;
  EXPECT_TRUE(run(request).out == shell("seq 30001 100000"));
  const auto probe = ask<exec_result>(runtime.pods, exec_atom::value, container_id{sleeper()}, c.command, 60000u);
  EXPECT_EQ(probe.exit_code, 0);
  EXPECT_EQ(probe.out.size(), exec_output_limit);
}

TEST_F(session_test, logs_are_followed_over_a_rotation_to_the_end_of_the_container) {
  auto c = container("l", {"sh", "-c", "echo one; while [ ! -e /tmp/go ]; do sleep 0.05; done; echo two; echo three"});
  auto id = start(sandbox, c);
  session_request request;
  request.container = id;
  request.log_files = {c.log_path};
  request.what.what = kind::logs;
  request.what.follow = true;
  auto node = open(request);
  transcript t;
  read(node, t, [](auto& x) { return x.out == "one\n"; });
  tell(runtime.pods, rotate_atom::value, container_id{id}, 3u);
  ask<exec_result>(runtime.pods, exec_atom::value, container_id{id}, std::vector<std::string>{"touch", "/tmp/go"},
                   60000u);
  read(node, t);
  EXPECT_EQ(t.out, "one\ntwo\nthree\n");
  request.what.follow = false;
  request.what.tail_lines = 1;
  EXPECT_EQ(run(request).out, "three\n");
  EXPECT_EQ(shell("ls " + directory + "/log | grep -c '^l.log.2'"), "1\n");
}

} // namespace
} // namespace troupe::actors::runtime
