#include "tools/import/volume_survey.hpp"
#include <gtest/gtest.h>
#include <stdexcept>
#include <unistd.h>

namespace troupe::tools::kubectl::importing {

TEST(import_space, volumes_that_fit_alone_are_rejected_together) {
  const auto source = std::filesystem::temp_directory_path() / ("import-space-" + std::to_string(::getpid()));
  std::filesystem::create_directory(source);
  const disk_usage most{.bytes = static_cast<std::int64_t>(std::filesystem::space(source).available / 3 * 2)};
  space_budget budget;
  EXPECT_LT(budget.reserve(source, source / "volumes/a", most), 0.5);
  EXPECT_THROW(budget.reserve(source, source / "volumes/b", most), std::runtime_error);
  EXPECT_GT(budget.reserve(source, source / "volumes/c", disk_usage()), 0.0);
  EXPECT_TRUE(std::filesystem::is_empty(source));
  std::filesystem::remove_all(source);
}

} // namespace troupe::tools::kubectl::importing
