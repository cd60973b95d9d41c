#include "net/tls/context.hpp"
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::tls {
namespace {

/// Runs in a child process, because it changes the environment.
[[noreturn]] void print_choices_on_fedora() {
  const auto root = testing::TempDir() + "authorities-" + std::to_string(::getpid());
  ::unsetenv("SSL_CERT_FILE");
  auto choices = "none=" + system_authorities_file(root);
  std::filesystem::create_directories(root + "/etc/pki/tls/certs");
  std::ofstream(root + "/etc/pki/tls/certs/ca-bundle.crt").put('\n');
  choices += " found=" + system_authorities_file(root).substr(root.size());
  ::setenv("SSL_CERT_FILE", "/own.pem", 1);
  choices += " named=" + system_authorities_file(root);
  std::filesystem::remove_all(root);
  std::fputs(choices.c_str(), stderr);
  std::_Exit(0);
}

TEST(system_authorities, the_variable_comes_first_and_then_the_file_of_any_distribution) {
  EXPECT_EXIT(print_choices_on_fedora(), testing::ExitedWithCode(0),
              "none= found=/etc/pki/tls/certs/ca-bundle.crt named=/own.pem");
}

} // namespace
} // namespace troupe::net::tls
