#include "net/link/connection.hpp"
#include "tests/net/link/nodes.hpp"
#include "tests/support/real_time.hpp"
#include <boost/asio/read.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <thread>

namespace troupe::net::link {
namespace {

std::string frame_of(int op, const std::string& payload, std::uint64_t to = 0, int flags = 0) {
  std::string out{char(op), 0, 0, char(flags)};
  auto put = [&](std::uint64_t v, int n) {
    while (n-- > 0) out += char(v >> (8 * n));
  };
  put(payload.size(), 4);
  put(0, 8);
  put(0, 8);
  put(to, 8);
  return out + payload;
}
std::string message(std::uint64_t to, int flags = 0, const std::string& content = "content") {
  return frame_of(2, std::string("\0\0\0\10", 4) + "@<>+@i32" + content, to, flags);
}
const std::string greeting = frame_of(1, std::string(32, 'a'));

/// Actor 5 may be written to, others may not.
verdict gate(const frame& f) {
  return f.what == frame::kind::handshake || f.to == 5 ? verdict::pass : verdict::close;
}

/// Counts how often `closed` ran.
class ending {
public:
  [[nodiscard]] std::function<void()> told() {
    return [this] {
      std::lock_guard guard(mutex_);
      ++times_;
      changed_.notify_all();
    };
  }
  [[nodiscard]] bool came() {
    std::unique_lock guard(mutex_);
    return changed_.wait_for(guard, patience, [this] { return times_ > 0; });
  }
  [[nodiscard]] int times() {
    std::lock_guard guard(mutex_);
    return times_;
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  int times_ = 0;
};

TEST(link_back_pressure, a_paused_connection_resumes_and_loses_nothing) {
  std::atomic<int> polls{0};
  node here(home().node("here")), there(home().node("there"));
  const connection_ptr to = here.dial(there).value(), from = there.next();
  from->pause_reading_while([&polls] { return ++polls <= 5; });
  const descriptor sender(to->attach(gate, {}).value()), receiver(from->attach(gate, {}).value());
  const auto sent = greeting + message(5);
  sender.write(sent);
  EXPECT_EQ(receiver.read(sent.size()), sent);
  EXPECT_GT(polls.load(), 5);
  EXPECT_TRUE(from->take_overflow().empty());
}

/// A server with a memory budget of 256 MiB, and a mock of a worker or of another server.
struct link_limits : testing::Test {
  void connect(bool is_worker) {
    const auto accept = [is_worker](const frame& f) {
      return is_worker && f.what == frame::kind::handshake ? verdict::pass_untrusted : verdict::pass;
    };
    peer_end.fd = to->attach([](const frame&) { return verdict::pass; }, {}).value();
    server_end.fd = from->attach(accept, closed.told()).value();
    peer_end.write(greeting);
    ASSERT_EQ(server_end.read(greeting.size()), greeting);
  }
  /// Sends `sent`, and returns whether the server's CAF receives `expected`.
  bool delivers(const std::string& sent, const std::string& expected) const {
    const std::jthread sender([&] { peer_end.write(sent); });
    return server_end.read(expected.size()) == expected;
  }
  static std::string repeated(const std::string& part, std::size_t count) {
    std::string out;
    for (; count > 0; --count)
      out += part;
    return out;
  }
  /// CAF sends this for each proxy that it creates.
  static std::string monitor_of(std::uint64_t actor) { return frame_of(4, std::string(64, 'n'), actor); }

  ending closed;
  node peer{home().node("peer")}, server{home().node("server"), 10s, 100, 100, 1h, 1h, 32U << 20};
  connection_ptr to = peer.dial(server).value(), from = server.next();
  descriptor peer_end{-1}, server_end{-1};
};

TEST_F(link_limits, a_flood_from_a_worker_is_delayed_and_reported_but_not_lost) {
  connect(true);
  const auto flood = repeated(message(5), 50'000);
  const auto start = std::chrono::steady_clock::now();
  EXPECT_TRUE(delivers(flood, flood));
  EXPECT_GE(std::chrono::steady_clock::now() - start, 400ms);
  EXPECT_EQ(closed.times(), 0);
  // A slow machine stays below the rate by itself.
  if (std::chrono::steady_clock::now() - start < 600ms)
    EXPECT_NE(from->take_overflow().find("throttled"), std::string_view::npos);
}

TEST_F(link_limits, another_server_has_no_limits) {
  connect(false);
  const auto flood = repeated(message(5), 100'000) + message(5, 0, std::string(9U << 20, 'x'));
  EXPECT_TRUE(delivers(flood, flood));
  EXPECT_EQ(from->take_overflow(), "");
}

TEST_F(link_limits, an_oversized_message_is_skipped_and_the_link_stays) {
  connect(true);
  const auto large = message(5, 0, std::string(7U << 20, 'x'));
  EXPECT_TRUE(delivers(large, large));
  EXPECT_EQ(from->take_overflow(), "");
  EXPECT_TRUE(delivers(message(5, 0, std::string(9U << 20, 'x')) + message(6), message(6)));
  EXPECT_NE(from->take_overflow().find("too large"), std::string_view::npos);
  EXPECT_EQ(closed.times(), 0);
}

TEST_F(link_limits, a_worker_with_too_many_proxies_is_disconnected) {
  connect(true);
  std::string monitors;
  for (std::uint64_t actor = 1; actor <= 32'768; ++actor)
    monitors += monitor_of(actor);
  server_end.write(monitors);
  EXPECT_EQ(from->take_overflow(), "");
  server_end.write(monitor_of(32'769));
  EXPECT_TRUE(closed.came());
  EXPECT_NE(from->take_overflow().find("too many"), std::string_view::npos);
}

/// Two nodes with an attached connection.
struct joined {
  ending here_ended, there_ended;
  node here{home().node("here")}, there{home().node("there")};
  connection_ptr to = here.dial(there).value(), from = there.next();
  descriptor here_end{to->attach(gate, here_ended.told()).value()};
  descriptor there_end{from->attach(gate, there_ended.told()).value()};

  void expect_both_end_once() {
    EXPECT_TRUE(here_ended.came());
    EXPECT_TRUE(there_ended.came());
    to->close();
    from->close();
    here.settle();
    there.settle();
    EXPECT_EQ(here_ended.times(), 1);
    EXPECT_EQ(there_ended.times(), 1);
  }
};

TEST(connection, both_sides_know_whom_they_met) {
  node here(home().node("here")), there(home().node("there"));
  auto to = here.dial(there);
  ASSERT_TRUE(to) << to.error();
  auto from = there.next();
  ASSERT_TRUE(from);
  EXPECT_EQ((*to)->peer().common_name, "there");
  EXPECT_EQ(from->peer().common_name, "here");
  EXPECT_EQ(from->peer().organizations, std::vector<std::string>{"troupe:nodes"});
  EXPECT_EQ(from->peer().dns_names, std::vector<std::string>{"here"});
  EXPECT_EQ((*to)->address(), "127.0.0.1:" + std::to_string(there.door->port()));
}

TEST(connection, bytes_go_both_ways_and_closed_runs_once) {
  joined j;
  j.here_end.write(greeting);
  EXPECT_EQ(j.there_end.read(greeting.size()), greeting);
  auto answer = message(5);
  j.there_end.write(greeting + answer);
  EXPECT_EQ(j.here_end.read(greeting.size() + answer.size()), greeting + answer);
  j.here_end.close();
  EXPECT_TRUE(j.there_end.ends());
  j.expect_both_end_once();
}

TEST(connection, a_message_larger_than_all_buffers_arrives_whole) {
  joined j;
  auto said = greeting + message(5, 0, std::string(8U << 20, 'x'));
  auto writer = std::async(std::launch::async, [&] { j.here_end.write(said); });
  auto got = j.there_end.read(said.size());
  EXPECT_TRUE(got == said) << got.size() << " of " << said.size();
  if (got.size() < said.size()) j.to->close(); // Lets the writer go.
  writer.wait();
}

/// What a node has heard past CAF.
class ear {
public:
  [[nodiscard]] hearer ours() {
    return [this](std::uint64_t to, std::string_view said) {
      std::lock_guard guard(mutex_);
      all_.emplace_back(std::to_string(to) + ":" + std::string(said));
      changed_.notify_all();
    };
  }
  [[nodiscard]] std::vector<std::string> first(std::size_t n) {
    std::unique_lock guard(mutex_);
    changed_.wait_for(guard, patience, [&] { return all_.size() >= n; });
    return all_;
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> all_;
};

/// Two nodes with an attached connection, of which one hears the other.
struct audible {
  audible() { from->hear(heard.ours()); }
  ear heard;
  node here{home().node("here")}, there{home().node("there")};
  connection_ptr to = here.dial(there).value(), from = there.next();
};

TEST(connection, what_is_said_past_caf_goes_between_its_frames) {
  using texts = std::vector<std::string>;
  audible a;
  descriptor here_end(a.to->attach(gate, [] {}).value()), there_end(a.from->attach(gate, [] {}).value());
  ASSERT_TRUE(a.to->say(7, "on an idle line", haste::now));
  EXPECT_EQ(a.heard.first(1), texts{"7:on an idle line"});
  const auto long_one = message(5, 0, std::string(300'000, 'x'));
  here_end.write(greeting + long_one.substr(0, 1000));
  ASSERT_EQ(there_end.read(greeting.size() + 1000), greeting + long_one.substr(0, 1000));
  ASSERT_TRUE(a.to->say(8, "in the middle of a frame", haste::now));
  ASSERT_TRUE(a.to->say(9, "too", haste::now));
  a.here.settle();
  EXPECT_EQ(a.heard.first(1).size(), 1U) << "the frame has no end yet";
  here_end.write(long_one.substr(1000) + message(5));
  auto rest = there_end.read(long_one.size() - 1000 + message(5).size());
  EXPECT_TRUE(rest == long_one.substr(1000) + message(5)) << rest.size();
  EXPECT_EQ(a.heard.first(3), (texts{"7:on an idle line", "8:in the middle of a frame", "9:too"}));
  ASSERT_TRUE(a.from->say(7, "to one who does not listen", haste::now));
  EXPECT_TRUE(here_end.ends());
}

TEST(connection, what_may_wait_goes_by_itself_or_with_what_follows) {
  audible a;
  descriptor here_end(a.to->attach(gate, [] {}).value()), there_end(a.from->attach(gate, [] {}).value());
  ASSERT_TRUE(a.to->say(6, "alone", haste::soon));
  EXPECT_EQ(a.heard.first(1), std::vector<std::string>{"6:alone"});
  ASSERT_TRUE(a.to->say(6, "before", haste::soon));
  ASSERT_TRUE(a.to->say(6, "behind", haste::now));
  EXPECT_EQ(a.heard.first(3), (std::vector<std::string>{"6:alone", "6:before", "6:behind"}));
}

/// Short and long ones, from two threads, while CAF talks and the other side pauses in reading.
TEST(connection, what_several_threads_say_arrives_whole_and_in_the_order_of_each) {
  constexpr int each = 400;
  audible a;
  descriptor here_end(a.to->attach(gate, [] {}).value()), there_end(a.from->attach(gate, [] {}).value());
  here_end.write(greeting);
  ASSERT_EQ(there_end.read(greeting.size()), greeting);
  const auto long_one = message(5, 0, std::string(20'000, 'x'));
  auto talk = [&](std::uint64_t who) {
    for (int i = 0; i < each; ++i) {
      const std::size_t size = i % 10 == 0 ? 40'000 : 10;
      EXPECT_TRUE(a.to->say(who, std::to_string(i) + std::string(size, '.'), i % 3 == 0 ? haste::soon : haste::now));
    }
  };
  auto one = std::async(std::launch::async, talk, 1), two = std::async(std::launch::async, talk, 2);
  auto caf = std::async(std::launch::async, [&] {
    for (int i = 0; i < each; ++i) here_end.write(long_one);
  });
  for (int i = 0; i < each; ++i) ASSERT_TRUE(there_end.read(long_one.size()) == long_one) << i;
  caf.wait();
  int next[] = {0, 0, 0};
  for (const auto& heard : a.heard.first(2 * each)) {
    const auto who = heard[0] - '0', number = std::stoi(heard.substr(2));
    ASSERT_EQ(number, next[who]++) << "of " << who;
    ASSERT_EQ(heard.size(), 2 + std::to_string(number).size() + (number % 10 == 0 ? 40'000 : 10));
  }
  EXPECT_EQ(next[1] + next[2], 2 * each);
}

/// More is always on its way than the line holds, far more in all than may wait.
TEST(connection, a_line_that_is_always_full_loses_nothing_and_keeps_caf_going) {
  constexpr std::size_t size = 256 << 10, on_its_way_max = 64, least = 400; // 16 MB of 100
  std::mutex mutex;
  std::condition_variable changed;
  std::size_t heard = 0, said = 0;
  bool enough = false;
  node here(home().node("here")), there(home().node("there"));
  auto to = here.dial(there).value(), from = there.next();
  from->hear([&](std::uint64_t, std::string_view) {
    ::poll(nullptr, 0, 1); // The other side is faster.
    std::lock_guard guard(mutex);
    ++heard;
    changed.notify_all();
  });
  descriptor here_end(to->attach(gate, [] {}).value()), there_end(from->attach(gate, [] {}).value());
  auto talk = std::async(std::launch::async, [&] {
    std::unique_lock guard(mutex);
    while (said < least || !enough) {
      if (!changed.wait_for(guard, patience, [&] { return said < heard + on_its_way_max; })) return;
      ++said;
      guard.unlock();
      EXPECT_TRUE(to->say(7, std::string(size, '.'), haste::now));
      guard.lock();
    }
  });
  const auto large = greeting + message(5, 0, std::string(1 << 20, 'x')); // CAF is asked for it in several parts.
  auto caf = std::async(std::launch::async, [&] { here_end.write(large); });
  EXPECT_TRUE(there_end.read(large.size()) == large) << "while others talk";
  {
    std::lock_guard guard(mutex);
    enough = true;
  }
  talk.wait();
  std::unique_lock guard(mutex);
  EXPECT_TRUE(changed.wait_for(guard, patience, [&] { return heard == said; })) << heard << " of " << said;
  guard.unlock();
  to->close(); // Lets the writer go.
}

TEST(connection, a_peer_that_does_not_read_is_closed_when_the_budget_is_used_up) {
  node here(home().node("here"), 10s, 100, 100, 1h, 1h, 1U << 20), there(home().node("there"));
  auto to = here.dial(there).value(), from = there.next();
  descriptor here_end(to->attach(gate, [] {}).value());
  const auto large = message(5, 0, std::string(100'000, 'x'));
  for (int i = 0; i < 500; ++i) here_end.write(large);
  EXPECT_TRUE(here_end.ends());
  EXPECT_FALSE(to->take_overflow().empty());
}

TEST(connection, what_the_filter_drops_does_not_arrive) {
  joined j;
  auto good = message(5);
  j.here_end.write(greeting + message(6, 1) + good); // The second is for a registered name.
  EXPECT_EQ(j.there_end.read(greeting.size() + good.size()), greeting + good);
}

TEST(connection, what_the_judge_refuses_closes_both_sides) {
  joined j;
  j.here_end.write(greeting);
  EXPECT_EQ(j.there_end.read(greeting.size()), greeting);
  j.here_end.write(message(6));
  EXPECT_EQ(j.there_end.read(1), "");
  EXPECT_TRUE(j.here_end.ends());
  j.expect_both_end_once();
}

TEST(connection, an_own_side_that_breaks_the_framing_is_closed) {
  joined j;
  j.here_end.write(std::string(32, '\x7f'));
  EXPECT_TRUE(j.here_end.ends());
  EXPECT_EQ(j.there_end.read(1), "");
  j.expect_both_end_once();
}

TEST(connection, close_ends_both_sides) {
  joined j;
  j.from->close();
  EXPECT_TRUE(j.here_end.ends());
  EXPECT_TRUE(j.there_end.ends());
  j.expect_both_end_once();
}

REAL_TIME_TEST(connection, who_proves_himself_and_comes_to_no_point_is_closed_and_gives_his_place_back) {
  ending ended;
  node here(home().node("here")), there(home().node("there"), 10s, 1, 100, 300ms);
  auto to = here.dial(there).value();
  descriptor here_end(to->attach(gate, ended.told()).value());
  auto from = there.next();
  ASSERT_TRUE(from);
  descriptor there_end(from->attach(gate, [] {}).value());
  from.reset();
  EXPECT_TRUE(there_end.ends());
  EXPECT_TRUE(ended.came());
  auto until = std::chrono::steady_clock::now() + patience; // The place is the only one.
  bool again = false;
  while (!again && std::chrono::steady_clock::now() < until) again = here.dial(there).has_value();
  EXPECT_TRUE(again);
}

REAL_TIME_TEST(connection, settled_it_outlives_the_limit_for_a_hello) {
  node here(home().node("here")), there(home().node("there"), 10s, 100, 100, 500ms);
  auto to = here.dial(there).value(), from = there.next();
  ASSERT_TRUE(from);
  from->settled();
  descriptor here_end(to->attach(gate, [] {}).value()), there_end(from->attach(gate, [] {}).value());
  ending later;
  auto mute = here.dial(there).value(), mutes = there.next(); // Came after it, and its time is over.
  descriptor mute_end(mute->attach(gate, later.told()).value()), mutes_end(mutes->attach(gate, [] {}).value());
  ASSERT_TRUE(later.came());
  here_end.write(greeting);
  EXPECT_EQ(there_end.read(greeting.size()), greeting);
}

/// `there` ends the link after so long without a byte.
struct listened_to {
  explicit listened_to(std::chrono::milliseconds silence) : there(home().node("there"), 10s, 100, 100, 1h, silence) {}
  node here{home().node("here")}, there;
  connection_ptr to = here.dial(there).value(), from = there.next();
  descriptor here_end{to->attach(gate, [] {}).value()}, there_end{from->attach(gate, [] {}).value()};
};

REAL_TIME_TEST(connection, a_peer_that_falls_silent_is_noticed_within_the_limit) {
  constexpr auto silence = 500ms;
  listened_to l(silence);
  auto since = std::chrono::steady_clock::now();
  l.here_end.write(greeting);
  ASSERT_EQ(l.there_end.read(greeting.size()), greeting);
  EXPECT_TRUE(l.there_end.ends());
  EXPECT_TRUE(l.here_end.ends());
  auto took = std::chrono::steady_clock::now() - since;
  EXPECT_LT(took, 4 * silence);
  EXPECT_GT(took, silence / 2);
}

REAL_TIME_TEST(connection, a_large_message_over_a_slow_line_is_not_silence) {
  constexpr auto silence = 800ms;
  listened_to l(silence);
  const auto said = greeting + message(5, 0, std::string(60'000, 'x'));
  l.here_end.write(said.substr(0, 1000));
  ASSERT_EQ(l.there_end.read(1000), said.substr(0, 1000));
  for (std::size_t at = 1000, n = 2000; at < said.size(); at += n) { // 30 parts, 50 ms between them.
    pollfd one{l.there_end.fd, POLLIN, 0};
    ASSERT_EQ(::poll(&one, 1, 50), 0) << "it was closed in the middle";
    l.here_end.write(said.substr(at, n));
    ASSERT_EQ(l.there_end.read(std::min(n, said.size() - at)), said.substr(at, n));
  }
}

REAL_TIME_TEST(connection, what_the_own_side_does_not_read_is_not_the_silence_of_the_peer) {
  const auto said = greeting + message(5, 0, std::string(16U << 20, 'x')); // More than all buffers hold.
  constexpr auto silence = 500ms;
  listened_to l(silence);
  auto writer = std::async(std::launch::async, [&] { l.here_end.write(said); });
  pollfd hung{l.there_end.fd, 0, 0}; // POLLHUP alone.
  EXPECT_EQ(::poll(&hung, 1, 3 * silence.count()), 0);
  auto got = l.there_end.read(said.size());
  EXPECT_TRUE(got == said) << got.size() << " of " << said.size();
  if (got.size() < said.size()) l.to->close(); // Lets the writer go.
  writer.wait();
}

TEST(connection, attached_after_its_end_it_says_so_at_once) {
  ending told;
  node here(home().node("here")), there(home().node("there"));
  auto to = here.dial(there).value();
  to->close();
  descriptor end(to->attach(gate, told.told()).value());
  EXPECT_TRUE(end.ends());
  EXPECT_TRUE(told.came());
  here.settle();
  EXPECT_EQ(told.times(), 1);
}

/// Connects as people do, who want HTTP.
TEST(connection, who_asks_for_http_gets_a_line_without_a_filter) {
  node server(home().node("server"), 10s, 100, 100, 1h, 100ms);
  auto own = home().node("jane");
  asio::io_context io;
  asio::ssl::context context(asio::ssl::context::tls_client);
  context.use_certificate_chain(asio::buffer(own.certificate_pem));
  context.use_private_key(asio::buffer(own.key_pem), asio::ssl::context::pem);
  asio::ssl::stream<asio::ip::tcp::socket> stream(io, context);
  constexpr unsigned char offered[] = "\2h2\10http/1.1";
  SSL_set_alpn_protos(stream.native_handle(), offered, sizeof offered - 1);
  stream.lowest_layer().connect({asio::ip::address_v4::loopback(), server.door->port()});
  stream.handshake(asio::ssl::stream_base::client);
  auto from = server.next();
  ASSERT_TRUE(from);
  EXPECT_TRUE(from->speaks_http());
  EXPECT_FALSE(from->say(7, "past CAF", haste::now));
  descriptor end(from->relay().value());
  asio::write(stream, asio::buffer("a question", 10));
  EXPECT_EQ(end.read(10), "a question");
  ::poll(nullptr, 0, 300); // A node that is silent for so long would be gone.
  end.write("an answer");
  char part[9];
  EXPECT_EQ(asio::read(stream, asio::buffer(part)), sizeof part);
  end.close();
  boost::system::error_code over;
  stream.read_some(asio::buffer(part), over);
  EXPECT_TRUE(over);
  node other(home().node("other"));
  ASSERT_TRUE(other.dial(server));
  EXPECT_FALSE(server.next()->speaks_http()) << "a node";
}

} // namespace
} // namespace troupe::net::link
