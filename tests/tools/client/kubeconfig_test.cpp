#include "tools/client/api_client.hpp"
#include "tools/client/system.hpp"
#include <cstdlib>
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

const std::string config = R"(
apiVersion: v1
kind: Config
current-context: main
contexts:
- {name: main, context: {cluster: here, user: admin}}
- {name: other, context: {cluster: there, user: robot, namespace: shop}}
- {name: plugin, context: {cluster: here, user: cloud}}
- {name: lost, context: {cluster: nowhere, user: admin}}
- {name: nobody, context: {cluster: plain}}
- {name: spoiled, context: {cluster: spoiled}}
clusters:
- {name: here, cluster: {server: "https://127.0.0.1:7443", certificate-authority-data: Q0E=}}
- name: there
  cluster:
    server: https://[::1]/k8s/
    certificate-authority: ca.crt
    insecure-skip-tls-verify: true
    tls-server-name: api
- {name: plain, cluster: {server: "http://localhost:8080"}}
- {name: spoiled, cluster: {server: "https://x", certificate-authority-data: "***"}}
users:
- {name: admin, user: {client-certificate-data: Q1JU, client-key: ../keys/admin.key}}
- {name: robot, user: {tokenFile: token}}
- name: cloud
  user:
    exec:
      apiVersion: client.authentication.k8s.io/v1
      command: echo
      args: ['{"apiVersion": "client.authentication.k8s.io/v1", "status": {"token": "from-plugin"}}']
)";

struct kubeconfig : testing::Test {
  kubectl::scratch_folder home{"kubeconfig-test-"};

  kubeconfig() {
    write("keys/admin.key", "KEY");
    write(".kube/ca.crt", "CA-FILE");
    write(".kube/token", "secret\n");
  }
  ~kubeconfig() override { ::unsetenv("KUBECONFIG"); }

  std::string write(const std::string& name, const std::string& text) {
    auto path = home.path + "/" + name;
    kubectl::write_file(path, text);
    return path;
  }
  error_or<endpoint> parse(const std::string& context, const std::string& text = config) {
    return resolve({.kubeconfig = write(".kube/config", text), .context = context});
  }
};

TEST_F(kubeconfig, merges_a_list_in_which_the_first_definition_wins) {
  const std::string first = "current-context: mixed\n"
                            "contexts: [{name: mixed, context: {cluster: there, user: admin}}]\n"
                            "users: [{name: admin, user: {token: first}}]";
  const auto list = kubectl::join(
      {home.path + "/missing", write("empty", ""), write("first", first), write(".kube/config", config)}, ":");
  ::setenv("KUBECONFIG", list.c_str(), 1);
  const auto got = resolve({});
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->token, "first");
  EXPECT_EQ(got->ca_pem, "CA-FILE") << "a path is relative to the file that contains it";
}

TEST_F(kubeconfig, takes_the_current_context_with_embedded_and_named_files) {
  const auto got = parse("");
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->url(), "https://127.0.0.1:7443");
  EXPECT_EQ(got->ca_pem, "CA");
  EXPECT_EQ(got->certificate_pem, "CRT");
  EXPECT_EQ(got->key_pem, "KEY");
  EXPECT_TRUE(got->verify);
  EXPECT_TRUE(got->tls);
  EXPECT_EQ(got->ns, "default");
}

TEST_F(kubeconfig, file_names_count_from_the_kubeconfig) {
  const auto got = parse("other");
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->url(), "https://[::1]:443/k8s");
  EXPECT_EQ(got->ca_pem, "CA-FILE");
  EXPECT_EQ(got->token, "secret");
  EXPECT_EQ(got->server_name, "api");
  EXPECT_EQ(got->ns, "shop");
  EXPECT_FALSE(got->verify);
}

TEST_F(kubeconfig, a_context_without_user_is_anonymous) {
  const auto got = parse("nobody");
  ASSERT_TRUE(got) << got.error();
  EXPECT_FALSE(got->tls);
  EXPECT_TRUE(got->token.empty() && got->certificate_pem.empty());
}

TEST_F(kubeconfig, runs_a_credential_plugin_unless_plugins_are_disabled) {
  const auto got = parse("plugin");
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->user_headers().find("Authorization"), "Bearer from-plugin");
  const auto rejected =
      resolve({.kubeconfig = write("webhook", config), .context = "plugin", .credential_plugins = false});
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().message(), "its user needs a credential plugin; use a token or a client certificate");
}

TEST_F(kubeconfig, says_what_is_wrong) {
  struct test_case {
    std::string context, text, error;
  };
  for (const auto& c : std::vector<test_case>{
           {"lost", config, "cluster \"nowhere\" not found"},
           {"missing", config, "context \"missing\" not found"},
           {"spoiled", config, "certificate-authority-data is not base64"},
           {"", "- a list", "it is not a YAML mapping"},
           {"", "kind: Config", "has no current-context"}}) {
    const auto got = parse(c.context, c.text);
    ASSERT_FALSE(got) << c.context;
    EXPECT_NE(got.error().message().find(c.error), std::string::npos) << got.error();
  }
  const auto no_yaml = parse("", "a: [1");
  ASSERT_FALSE(no_yaml);
  EXPECT_TRUE(no_yaml.error().message().ends_with(
      "line 1, column 4: the [ is not closed, or a comma is missing; check this part"))
      << no_yaml.error();
}

TEST_F(kubeconfig, reports_why_a_path_cannot_be_read) {
  const auto path = write("file", "") + "/kubeconfig";
  const auto got = resolve({.kubeconfig = path});
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().message(), "cannot read " + path + ": Not a directory; select a cluster with --kubeconfig");
}

TEST_F(kubeconfig, is_read_as_kubectl_does) {
  // Saved by another program, with names that look like numbers, and a key that is there twice.
  auto text = "\xef\xbb\xbf" + config + "- {name: 007, user: {token: 1e3, tokenFile: lost}}\ncurrent-context: plain\n";
  text.replace(text.find("cluster: plain"), 14, "cluster: here, user: 007");
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 2)
    text.insert(at, "\r");
  text.replace(text.find("insecure-skip-tls-verify: true"), 30, "insecure-skip-tls-verify: True");
  const auto got = parse("nobody", text);
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(got->token, "1e3");
  EXPECT_FALSE(parse("other", text)->verify);
}

TEST_F(kubeconfig, a_server_must_be_a_url) {
  EXPECT_FALSE(parse_server("127.0.0.1:6443"));
  EXPECT_FALSE(parse_server(""));
  EXPECT_EQ(parse_server("http://a/")->url(), "http://a:80");
}

TEST(api_client, splits_a_stream_into_lines) {
  std::vector<std::string> lines;
  const auto consume = split_lines([&](std::string_view line) { lines.emplace_back(line); });
  for (const auto* piece : {"a", "b\nc\n", "\nd"})
    consume(piece);
  EXPECT_EQ(lines, (std::vector<std::string>{"ab", "c", ""}));
}

} // namespace
} // namespace troupe::tools
