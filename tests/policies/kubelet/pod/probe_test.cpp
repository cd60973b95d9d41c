#include "policies/kubelet/pod/probe.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {
using namespace std::chrono_literals;

const auto container = parse_object(R"({"name":"app","ports":[{"name":"web","containerPort":8080}],
  "readinessProbe":{"httpGet":{"path":"ok","port":"web","scheme":"HTTPS","httpHeaders":[{"name":"A","value":"b"}]},
      "timeoutSeconds":3},
  "livenessProbe":{"tcpSocket":{"port":99999},"failureThreshold":1,"terminationGracePeriodSeconds":0},
  "startupProbe":{"exec":{"command":["a","b"]},"initialDelaySeconds":4,"periodSeconds":2}})");

TEST(probe, is_read_with_defaults) {
  auto ready = probe_of(container, probe_kind::readiness);
  auto& http = std::get<http_check>(ready->what);
  EXPECT_EQ(http.scheme, "https");
  EXPECT_EQ(http.path, "/ok");
  EXPECT_EQ(http.port, 8080);
  EXPECT_EQ(http.headers[0].second, "b");
  EXPECT_EQ(ready->timeout, 3s);
  EXPECT_EQ(ready->period, 10s);
  EXPECT_EQ(ready->failure_threshold, 3);
  EXPECT_FALSE(ready->grace_seconds);
  auto live = probe_of(container, probe_kind::liveness);
  EXPECT_EQ(std::get<tcp_check>(live->what).port, 0) << "no such port";
  EXPECT_EQ(live->grace_seconds, 0);
  EXPECT_EQ(std::get<exec_check>(probe_of(container, probe_kind::startup)->what).command,
            (std::vector<std::string>{"a", "b"}));
  EXPECT_FALSE(probe_of({}, probe_kind::startup));
}

TEST(probe, a_verdict_needs_the_threshold_in_a_row) {
  probe_spec spec;
  spec.failure_threshold = 3;
  spec.success_threshold = 2;
  probe_fold state;
  std::string seen;
  for (bool ok : {true, true, false, false, true, false, false, false, false, true, true}) {
    auto v = fold(state, spec, ok);
    seen += !v ? '.' : *v ? '+' : '-';
  }
  EXPECT_EQ(seen, ".+.....--.+");
}

TEST(probe, the_first_comes_after_the_initial_delay_and_the_next_after_the_period) {
  auto spec = *probe_of(container, probe_kind::startup);
  EXPECT_EQ(next_probe(spec, noon, {}), noon + 4s);
  EXPECT_EQ(next_probe(spec, noon, noon + 4s), noon + 6s);
}

TEST(probe, a_program_that_only_starts_is_asked_again_soon) {
  probe_spec spec;
  spec.initial_delay = 2s;
  spec.what = http_check{};
  std::vector<api::duration> pauses;
  for (std::optional<api::time_point> at = noon + 2s, next; at; at = next)
    if ((next = next_while_starting(spec, noon, *at))) pauses.push_back(*next - *at);
  EXPECT_EQ(pauses, (std::vector<api::duration>{50ms, 50ms, 100ms, 200ms, 400ms, 800ms}));
  spec.what = exec_check{{"check"}};
  EXPECT_FALSE(next_while_starting(spec, noon, noon + 2s)) << "commands keep to their period";
}

TEST(probe, texts) {
  EXPECT_EQ(unhealthy_text(probe_kind::readiness, false, "x"), "Readiness probe failed: x");
  EXPECT_EQ(unhealthy_text(probe_kind::startup, true, "x"), "Startup probe errored: x");
  EXPECT_EQ(probe_kill_text("web", probe_kind::liveness, true),
            "Container web failed liveness probe, will be restarted");
  EXPECT_EQ(probe_kill_text("web", probe_kind::startup, false), "Container web failed startup probe");
}

TEST(probe, follows_redirects_only_to_the_same_host) {
  const auto next = [](std::string_view location) {
    const auto to = local_redirect({"http", "10.0.0.5", "/a/b?c=/d", 8080, {}}, location);
    return to ? fmt::format("{} {} {}", to->scheme, to->port, to->path) : "";
  };
  EXPECT_EQ(next("/ready#top"), "http 8080 /ready");
  EXPECT_EQ(next("ready?at=1:2"), "http 8080 /a/ready?at=1:2");
  EXPECT_EQ(next("?e"), "http 8080 /a/b?e");
  EXPECT_EQ(next("https://10.0.0.5"), "https 443 /");
  EXPECT_EQ(next("//10.0.0.5:81/x"), "http 81 /x");
  for (const auto* other : {"", "http://10.0.0.50:8080/", "//other.test/", "http://10.0.0.5:1@other.test/", "ftp:/x"})
    EXPECT_EQ(next(other), "") << other;
}

TEST(probe, commands_expand_literal_variables_but_hooks_do_not) {
  const auto spec = parse_object(R"x({"env":[{"name":"A","value":"1"},{"name":"A","value":"2"},
      {"name":"B","valueFrom":{}}],"livenessProbe":{"exec":{"command":["$(A)-$(B)-$(C)-$$(A)"]}}})x");
  EXPECT_EQ(std::get<exec_check>(probe_of(spec, probe_kind::liveness)->what).command[0], "2--$(C)-$(A)");
  const auto hook = parse_object(R"x({"exec":{"command":["$(A)"]}})x");
  EXPECT_EQ(std::get<exec_check>(hook_check(hook, spec)).command[0], "$(A)");
}

TEST(probe, paths_are_escaped_and_header_names_are_canonical) {
  const auto hook = parse_object(R"({"httpGet":{"path":"a b%2F?c={d}\n#e","httpHeaders":[{"name":"x-api-KEY"}]}})");
  const auto http = std::get<http_check>(hook_check(hook, container));
  EXPECT_EQ(http.path, "/a%20b%2F?c={d}%0A");
  EXPECT_EQ(http.headers[0].first, "X-Api-Key");
  EXPECT_TRUE(http.is_hook);
}

} // namespace
} // namespace troupe::policies::node
