#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/jsonpath.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

std::string by_path(std::string_view source, bool lenient = true) {
  return render_jsonpath(
      parse_json(R"({"a.b":1,"items":[{"n":"x","v":1},{"n":"y","v":2},{"n":"z","v":3,"m":{"k":true}}]})"), source,
      {lenient});
}

TEST(KubectlJsonpath, Expressions) {
  const std::pair<const char*, const char*> cases[] = {
      {"{.items[*].n}", "x y z"},
      {"{.items[-1].m}", R"({"k":true})"},
      {"{.items[0:3:2].v}", "1 3"},
      {"{.items[0,1]['n','v']}", "x y 1 2"},
      {"{..k}", "true"},
      {"{.a\\.b}{.none}", "1"},
      {"{.items[?(@.v>=2)].n}", "y z"},
      {"{.items[?(@.n!='x')].v}", "2 3"},
      {"{.items[?(@.m)].n}", "z"},
      {"<{range .items[*]}{.n}{range .m.*}!{end}{\"}\\n\"}{end}>", "<x}\ny}\nz!}\n>"}};
  for (const auto& [source, wanted] : cases)
    EXPECT_EQ(by_path(source), wanted) << source;
}

TEST(KubectlJsonpath, Refusals) {
  for (const auto* wrong :
       {"{.items", "{.items[3]}", "{.items[a]}", "{.items[::0]}", "{end}", "{word}", "{.items[?(@.v=1)]}"})
    EXPECT_THROW(by_path(wrong), failure) << wrong;
  EXPECT_THROW(by_path("{.none}", false), failure);
}

} // namespace
} // namespace troupe::policies::kubectl
