#include "actors/framework/types/interface.hpp"
#include "policies/framework/grants.hpp"
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::types {
namespace {

/// The number of informers that a host with the scheduler and the controllers runs for these encoded types.
std::size_t informers_for(const std::vector<char>& bytes) {
  using policies::cluster::component;
  caf::binary_deserializer source(nullptr, bytes.data(), bytes.size());
  type_set set;
  if (inspect(static_cast<caf::deserializer&>(source), set)) return 0;
  return policies::cluster::cache_grants({component::scheduler, component::controller_manager}, *set.types).size();
}

TEST(type_set_encoding, types_that_an_earlier_release_lacks_get_no_informer) {
  std::vector<char> bytes;
  caf::binary_serializer sink(nullptr, bytes);
  type_set set{policies::schema::registry::shared_builtin()};
  ASSERT_FALSE(inspect(static_cast<caf::serializer&>(sink), set));
  const auto all = informers_for(bytes);
  bytes.resize(11); // An earlier release sends the revision, a flag and two empty lists.
  EXPECT_EQ(informers_for(bytes) + 3, all);
}

} // namespace
} // namespace troupe::actors::types
