#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

struct subresource_test : api_fixture {
  const resource_path bindings{"", "v1", "bindings"};
  reply bind(const std::string& target, const std::string& name = "p") {
    return call(create(admin(), bindings,
                       object(R"({"metadata":{"namespace":"a","name":")" + name + R"("},"target":)" + target + "}")));
  }
};

TEST_F(subresource_test, the_older_form_of_a_binding_binds_or_says_what_is_wrong) {
  start_api();
  auto wrong = bind(R"({"kind":"Pod","name":"n"})");
  EXPECT_EQ(wrong.code, 500);
  EXPECT_EQ(wrong.message(), R"(target.kind: Unsupported value: "Pod": supported values: "Node", "<empty>")");
  EXPECT_EQ(bind("{}").message(), "target.name: Required value");
  EXPECT_EQ(bind(R"({"name":"n"})").code, 404);

  const resource_path service_accounts{"", "v1", "serviceaccounts"};
  call(create(admin(), service_accounts, object(R"({"metadata":{"namespace":"a","name":"default"}})")));
  const auto pod = object(R"({"metadata":{"namespace":"a","name":"p"},
    "spec":{"containers":[{"name":"c","image":"i"}]}})");
  ASSERT_EQ(call(create(admin(), pods, pod)).code, 201);
  EXPECT_EQ(bind(R"({"name":"n"})").code, 201);
  EXPECT_EQ(api::string_at(call(get(admin(), pods, {"a", "p"})).object->spec(), {"nodeName"}), "n");
  EXPECT_EQ(bind(R"({"name":"other"})").code, 409);
}

} // namespace
} // namespace troupe::actors::apiserver
