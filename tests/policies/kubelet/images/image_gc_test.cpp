#include "policies/kubelet/images/image_gc.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::node {
namespace {

using std::chrono::minutes;
using ::testing::ElementsAre;

std::vector<std::string> chosen(const image_gc& gc, std::uint64_t bytes, api::time_point now) {
  std::vector<std::string> out;
  for (auto& i : gc.choose(bytes, now))
    out.push_back(i.id);
  return out;
}

TEST(image_gc, what_was_not_used_for_longest_goes_first_and_no_more_than_needed) {
  const api::time_point start{minutes(100)};
  const std::vector<image_gc::image> all{{"web", 50}, {"old", 30}, {"job", 20}, {"tool", 10}};
  image_gc gc;
  gc.see(all, {"web", "job"}, start);
  gc.see(all, {"web", "tool"}, start + minutes(1));
  gc.see(all, {"web"}, start + minutes(5));
  EXPECT_THAT(chosen(gc, 1, start + minutes(5)), ElementsAre("old"));
  EXPECT_THAT(chosen(gc, 40, start + minutes(5)), ElementsAre("old", "job"));
  EXPECT_THAT(chosen(gc, 1000, start + minutes(5)), ElementsAre("old", "job", "tool")) << "web runs";
}

TEST(image_gc, an_image_that_has_just_come_stays_for_its_pod) {
  const api::time_point start{minutes(100)};
  image_gc gc;
  gc.see({{"new", 5}}, {}, start);
  EXPECT_THAT(chosen(gc, 1, start + minutes(1)), ElementsAre());
  EXPECT_THAT(chosen(gc, 1, start + minutes(2)), ElementsAre("new"));
}

} // namespace
} // namespace troupe::policies::node
