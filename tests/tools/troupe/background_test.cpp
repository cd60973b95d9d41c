#include "tools/troupe/background.hpp"
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::tools {
namespace {

using namespace std::chrono_literals;

/// The program in the foreground, which hears the other one.
struct listener {
  int fds[2] = {-1, -1};
  listener() { EXPECT_EQ(pipe(fds), 0); }
  ~listener() { close(fds[0]); }
  /// All until the other side has closed its end.
  [[nodiscard]] std::string heard() const {
    std::string out;
    char buffer[512];
    for (ssize_t n; (n = ::read(fds[0], buffer, sizeof buffer)) > 0;)
      out.append(buffer, static_cast<std::size_t>(n));
    return out;
  }
};

TEST(background, one_that_waits_for_others_names_them_and_lets_the_command_go) {
  listener front;
  starter to(front.fds[1]);
  patience how;
  how.look(1s, "b", to, "/d"); // Others may be starting as well.
  how.look(4s, "b and c", to, "/d");
  how.look(5s, "b and c", to, "/d");
  how.look(6s, "c", to, "/d");
  EXPECT_TRUE(to.listens());
  how.look(18s, "c", to, "/d");
  EXPECT_FALSE(to.listens());
  const auto said = front.heard();
  EXPECT_EQ(said.substr(0, said.find("later\n")), "note waiting for b and c\nnote waiting for c\n");
  EXPECT_NE(said.find("it is waiting for c\n"), std::string::npos) << said;
  EXPECT_NE(said.find("troupe down --data-dir /d"), std::string::npos) << said;
  how.look(30s, "c", to, "/d"); // Nobody listens any more.
}

TEST(background, one_that_is_only_slow_is_waited_for) {
  listener front;
  starter to(front.fds[1]);
  patience how;
  how.look(5s, "b", to, "/d");
  how.look(60s, "", to, "/d");
  EXPECT_TRUE(to.listens());
  to.ready("Cluster ready");
  EXPECT_EQ(front.heard(), "note waiting for b\nok\nCluster ready\n");
}

TEST(background, in_the_foreground_nobody_is_told) {
  starter none(-1);
  none.note("x");
  none.failed("x");
  EXPECT_FALSE(none.listens());
}

} // namespace
} // namespace troupe::tools
