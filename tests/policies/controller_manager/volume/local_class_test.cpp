#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/volume/local_class.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(local_class, is_the_default_only_while_local_storage_is_enabled) {
  world w;
  auto& classes = w.table(volumes::classes_type);
  const auto add_default = [&](const std::string& name, const std::string& provisioner) {
    w.put(volumes::classes_type, document("{'provisioner':'" + provisioner + "','metadata':{'name':'" + name +
                                          "','annotations':{'storageclass.kubernetes.io/is-default-class':'true'}}}"));
  };
  const auto default_when = [&](bool enabled) {
    for (const auto& key : w.keys(volumes::classes_type)) {
      w.run(plan_local_class(classes, key, enabled));
      EXPECT_TRUE(plan_local_class(classes, key, enabled).idle());
    }
    const auto found = volumes::default_class(classes);
    return found ? std::string(found->name()) : "";
  };
  add_default("local", "local.troupe.dev");
  EXPECT_EQ(default_when(true), "local");
  EXPECT_EQ(default_when(false), "");
  EXPECT_EQ(default_when(true), "local");
  add_default("other", "example.com/other");
  EXPECT_EQ(default_when(false), "other");
  EXPECT_EQ(default_when(true), "other");
}

} // namespace
} // namespace troupe::policies::controllers
