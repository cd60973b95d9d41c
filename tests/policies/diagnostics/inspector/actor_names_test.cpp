#include "policies/diagnostics/inspector/actor_names.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

TEST(actor_names, older_names_of_kinds_roles_and_types_stand_for_those_of_today) {
  EXPECT_EQ(current_name("mirror"), "informer");
  EXPECT_EQ(current_name("mirror/pods"), "informer/pods");
  EXPECT_EQ(current_name("changed(mirror::update)"), "changed(informer::update)");
  EXPECT_EQ(current_name("etcd_front"), "etcd_worker");
  for (auto* same : {"", "informer", "kubelet", "watch_cache/mirror", "mirrors"})
    EXPECT_EQ(current_name(same), same);
}

TEST(actor_names, kinds_tell_what_they_were_called) {
  EXPECT_EQ(former_name("informer"), "mirror");
  EXPECT_EQ(former_name("membership"), "roster");
  EXPECT_EQ(former_name("kubelet"), "");
}

} // namespace
} // namespace troupe::policies::inspection
