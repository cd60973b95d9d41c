#include "net/process/shared_library.hpp"
#include <gmock/gmock.h>
#include <stdexcept>

namespace troupe::net {
namespace {

TEST(shared_libraries, loading_sets_the_function_pointers) {
  double (*round_down)(double) = nullptr;
  const shared_library library("libm.so.6", {{"floor", static_cast<void*>(&round_down)}});
  ASSERT_NE(round_down, nullptr);
  EXPECT_EQ(round_down(2.5), 2.0);
}

TEST(shared_libraries, the_error_names_the_missing_library_or_function) {
  const auto loading = [](const char* file) {
    return [file] {
      void (*function)() = nullptr;
      const shared_library library(file, {{"absent_function", static_cast<void*>(&function)}});
    };
  };
  using ::testing::HasSubstr, ::testing::ThrowsMessage;
  EXPECT_THAT(loading("libabsent.so.1"), ThrowsMessage<std::runtime_error>(HasSubstr("cannot load libabsent.so.1")));
  EXPECT_THAT(loading("libm.so.6"), ThrowsMessage<std::runtime_error>(HasSubstr("absent_function")));
}

} // namespace
} // namespace troupe::net
