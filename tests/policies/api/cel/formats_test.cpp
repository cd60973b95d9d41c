#include "policies/api/cel/formats.hpp"
#include <array>
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_formats, tell_good_from_bad) {
  const std::array<const char*, 3> all[] = {
      {"uuid", "123e4567-e89b-12d3-a456-426614174000", "123e4567-e89b-12d3-a456"},
      {"uuid4", "123e4567e89b42d3a456426614174000", "123e4567e89b12d3a456426614174000"},
      {"date-time", "2024-02-29t13:14:15.5z", "2024-02-29T13:14:15"},
      {"date", "2024-02-29", "2023-02-29"},
      {"duration", "3 weeks", "soon"},
      {"ipv4", "010.0.0.1", "::1"},
      {"ipv6", "::1", "10.0.0.1"},
      {"cidr", "10.0.0.0/8", "10.0.0.0/33"},
      {"hostname", "a-1.example.com", "a_1.example.com"},
      {"email", "A B <a.b@example.com>", "a..b@example.com"},
      {"uri", "https://example.com/a", "example"},
      {"mac", "00:1a:2b:3c:4d:5e", "00:1a:2b:3c:4d"},
      {"byte", "aGk=", "aGk"},
      {"isbn10", "0-306-40615-2", "0-306-40615-3"},
      {"isbn13", "978-0306406157", "978-0306406158"},
      {"creditcard", "4111 1111 1111 1111", "4111 1111 1111 1112"},
      {"ssn", "123-45-6789", "123456789"},
      {"hexcolor", "#fA0", "#fA00"},
      {"rgbcolor", "rgb(0, 99, 255)", "rgb(0, 99, 256)"},
      {"k8s-short-name", "a-1", "a.b"},
      {"k8s-long-name", "a.b", "A.b"}};
  for (const auto& [name, good, bad] : all) {
    EXPECT_TRUE(is_known_format(name) && has_format(name, good)) << name;
    EXPECT_FALSE(has_format(name, bad) || has_format(name, "")) << name;
  }
  EXPECT_FALSE(is_known_format("int32"));
  EXPECT_TRUE(has_format("int32", "anything"));
}

} // namespace troupe::policies::cel::examples
