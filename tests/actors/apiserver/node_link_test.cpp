#include "actors/apiserver/sessions/node_link.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::apiserver {
namespace {

http_call asked(const char* subresource, std::map<std::string, std::string> query) {
  http_call c;
  c.path.subresource = subresource;
  c.what.query = std::move(query);
  return c;
}

// Clients for Python write True.
TEST(node_link, reads_booleans_as_everywhere_else) {
  for (auto word : {"true", "1", "True", "TRUE", "yes", ""}) {
    const auto exec = stream_request_of(asked("exec", {{"command", "a"}, {"stdout", word}}));
    ASSERT_TRUE(exec) << word;
    EXPECT_TRUE(exec->out && !exec->in && !exec->err && !exec->tty) << word;
    EXPECT_TRUE(stream_request_of(asked("log", {{"timestamps", word}}))->timestamps) << word;
  }
  for (auto word : {"false", "False", "0"}) {
    EXPECT_FALSE(stream_request_of(asked("exec", {{"command", "a"}, {"stdout", word}}))) << word;
    EXPECT_FALSE(stream_request_of(asked("log", {{"follow", word}}))->follow) << word;
  }
}

TEST(node_link, attaches_to_the_output_unless_told_otherwise) {
  const auto plain = stream_request_of(asked("attach", {}));
  ASSERT_TRUE(plain);
  EXPECT_TRUE(plain->out && plain->err && !plain->in);
  EXPECT_FALSE(stream_request_of(asked("attach", {{"stdout", "False"}}))->out);
}

TEST(log_options, a_limit_that_is_not_a_number_is_rejected) {
  EXPECT_EQ(stream_request_of(asked("log", {{"tailLines", "10"}}))->tail_lines, 10);
  for (const auto* name : {"tailLines", "limitBytes", "sinceSeconds"})
    EXPECT_FALSE(stream_request_of(asked("log", {{name, "10k"}}))) << name;
}

} // namespace
} // namespace troupe::actors::apiserver
