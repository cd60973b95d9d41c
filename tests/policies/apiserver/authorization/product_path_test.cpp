#include "policies/apiserver/authorization/attributes.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

TEST(product_path, what_is_done_with_an_actor_goes_by_the_action) {
  struct {
    const char *path, *permission;
  } cases[] = {
    {"/troupe/v1/inspect/actors/17/restart", "/troupe/v1/inspect/restart/17"},
    {"/troupe/v1/inspect/logs", "/troupe/v1/logs"},
    {"/troupe/v1/inspect/actors/17", "/troupe/v1/inspect/actors/17"},
    {"/troupe/v1/inspect/actors/17/", "/troupe/v1/inspect/actors/17/"},
    {"/troupe/v1/inspect/actors", "/troupe/v1/inspect/actors"},
    {"/troupe/v1/inspect/log-level", "/troupe/v1/inspect/log-level"},
    {"/troupe/v1/tokens/abc", "/troupe/v1/tokens/abc"},
    {"/api/v1/inspect/actors/17/restart", "/api/v1/inspect/actors/17/restart"},
  };
  for (auto& c : cases) EXPECT_EQ(permission_path(c.path), c.permission);
}

} // namespace

} // namespace troupe::policies::authorization
