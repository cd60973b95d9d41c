#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(backend_changes, only_the_fields_of_an_endpoint_count) {
  const auto pod = [](const std::string& metadata, const std::string& status) {
    return object("{'metadata':{" + metadata + "},'status':{" + status + "}}");
  };
  const std::string ip = "'podIP':'10.0.0.1'";
  const auto backend = pod("", ip);
  EXPECT_FALSE(changes_backend(nullptr, pod("", "").get()));
  EXPECT_FALSE(changes_backend(backend.get(), pod("'annotations':{'a':'b'}", ip + ",'message':'m'").get()));
  for (const auto& other :
       {api::object_ptr(), pod("", ""), pod("", "'podIP':'10.0.0.2'"), pod("'uid':'new'", ip),
        pod("'labels':{'a':'b'}", ip), pod("'deletionTimestamp':'x'", ip), pod("", ip + ",'phase':'Failed'"),
        pod("", ip + ",'conditions':[{'type':'Ready','status':'True'}]")}) {
    EXPECT_TRUE(changes_backend(backend.get(), other.get()));
    EXPECT_TRUE(changes_backend(other.get(), backend.get()));
  }
}

} // namespace
} // namespace troupe::policies::controllers
