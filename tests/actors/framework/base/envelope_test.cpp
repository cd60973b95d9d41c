#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/envelope.hpp"
#include "actors/framework/base/message.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/behavior.hpp>
#include <caf/binary_serializer.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

/// Its copy constructor throws.
struct uncopyable_field {
  uncopyable_field() = default;
  uncopyable_field(const uncopyable_field&) { throw std::bad_alloc(); }
};
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, uncopyable_field&) { return f(); }

TEST(envelope, has_the_bytes_and_types_of_a_message_made_by_caf) {
  caf::actor_system_config config;
  config.set("scheduler.policy", caf::atom("testing"));
  const std::type_index text_type(typeid(shared<std::string>));
  config.type_names_by_rtti.emplace(text_type, "test/text");
  caf::actor_system system(config);
  const auto bytes_of = [&](const caf::message& message) {
    std::vector<char> bytes;
    caf::binary_serializer sink(system, bytes);
    EXPECT_FALSE(sink(message));
    return bytes;
  };
  const auto text = share(std::string("payload"));
  const auto ours = make_envelope(start_atom::value, "literal", std::int8_t{7}, text, 1LL << 40, true);
  const auto theirs = caf::make_message(start_atom::value, "literal", std::int8_t{7}, text, 1LL << 40, true);
  EXPECT_EQ(ours.type_token(), theirs.type_token());
  EXPECT_EQ(bytes_of(ours), bytes_of(theirs));
  EXPECT_GT(bytes_of(ours).size(), 20U);
}

TEST(envelope, a_handler_that_modifies_a_field_does_not_affect_other_readers) {
  auto original = make_envelope(start_atom::value, std::string(100, 'x'));
  const auto other_reader = original;
  std::string taken;
  caf::behavior handler([&](start_atom, std::string& text) { taken = std::move(text); });
  ASSERT_TRUE(handler(original));
  EXPECT_EQ(taken, std::string(100, 'x'));
  original.get_mutable_as<std::string>(1) = "changed";
  EXPECT_EQ(other_reader.get_as<std::string>(1), std::string(100, 'x'));
}

TEST(envelope, releases_its_fields_also_if_one_cannot_be_constructed) {
  const auto text = share(std::string("payload"));
  const uncopyable_field bad;
  EXPECT_THROW((void)make_envelope(text, bad, text), std::bad_alloc);
  EXPECT_EQ(text.pointer().use_count(), 1);
  {
    const auto message = make_envelope(text, text);
    EXPECT_EQ(text.pointer().use_count(), 3);
  }
  EXPECT_EQ(text.pointer().use_count(), 1);
}

} // namespace
} // namespace troupe::actors
