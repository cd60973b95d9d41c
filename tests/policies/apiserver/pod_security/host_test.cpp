#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

TEST(host_test, namespaces_of_the_host) {
  expect_all(host_namespaces, {{"{}", ""},
                               {R"({"hostNetwork":false,"hostPID":null})", ""},
                               {R"({"hostNetwork":true})", "host namespaces: hostNetwork=true"},
                               {R"({"hostIPC":true,"hostPID":true,"hostNetwork":true})",
                                "host namespaces: hostNetwork=true, hostPID=true, hostIPC=true"}});
}

TEST(host_test, ports_of_the_host_are_sorted_as_texts) {
  expect_all(
      host_ports,
      {{R"({"containers":[{"name":"a","ports":[{"containerPort":80},{"containerPort":81,"hostPort":0}]}]})", ""},
       {R"({"containers":[{"name":"a","ports":[{"hostPort":80}]}]})", R"(hostPort: container "a" uses hostPort 80)"},
       {R"({"initContainers":[{"name":"i","ports":[{"hostPort":9}]}],
            "containers":[{"name":"a","ports":[{"hostPort":9},{"hostPort":10}]}]})",
        R"(hostPort: containers "i", "a" use hostPorts 10, 9)"}});
}

TEST(host_test, probes_and_handlers_that_go_elsewhere) {
  expect_all(host_probes, {{R"({"containers":[{"name":"a","livenessProbe":{"httpGet":{"port":80,"host":""}}}]})", ""},
                           {R"({"containers":[{"name":"a","livenessProbe":{"httpGet":{"host":"10.0.0.1"}}}]})",
                            R"(probe or lifecycle host: container "a" uses probe or lifecycle host "10.0.0.1")"},
                           {R"({"containers":[{"name":"b","startupProbe":{"tcpSocket":{"host":"y"}}},
                                 {"name":"a","lifecycle":{"preStop":{"httpGet":{"host":"x"}}}}]})",
                            R"(probe or lifecycle host: containers "a", "b" use probe or lifecycle hosts "x", "y")"}});
}

TEST(host_test, processes_of_a_windows_host) {
  const std::string bad = R"({"windowsOptions":{"hostProcess":true}})";
  expect_all(windows_host_process,
             {{containers({R"({"windowsOptions":{"hostProcess":false}})"}), ""},
              {containers({bad, "{}", bad}), "hostProcess: containers \"a\", \"c\" must not set "
                                             "securityContext.windowsOptions.hostProcess=true"},
              {containers({bad}, "\"securityContext\":" + bad),
               "hostProcess: pod and container \"a\" must not set securityContext.windowsOptions.hostProcess=true"}});
}

} // namespace
} // namespace troupe::policies::pod_security
