#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

std::string kinds_in(std::string_view text) {
  std::string out;
  for (const auto& each : read_manifests(text))
    out += view(each)["kind"].text();
  return out;
}

TEST(KubectlManifests, DocumentsListsAndJsonValues) {
  EXPECT_EQ(kinds_in("---\n# nothing\n--- # next\nkind: A\n---\r\nkind: List\nitems:\n- kind: B\n---\n"), "AB");
  EXPECT_EQ(kinds_in(R"({"kind":"A"} {"kind":"BList","apiVersion":"v1","items":[{},{}]})"), "ABB");
  EXPECT_EQ(kinds_in("{kind: A}"), "A");
  EXPECT_EQ(view(read_manifests("a: |+\n  x\n").at(0))["a"].text(), "x\n");
}

TEST(KubectlManifests, ReadsAllObjectsInEachEncoding) {
  for (const std::string text : {"---\r\nkind: A\r\n---\r\nkind: B\r\n", R"({"kind":"A"} {"kind":"B"})"}) {
    std::string little = "\xff\xfe", big = "\xfe\xff";
    for (const char c : text) {
      little += {c, '\0'};
      big += {'\0', c};
    }
    for (const auto& bytes : {little, big, "\xef\xbb\xbf" + text})
      EXPECT_EQ(kinds_in(bytes), "AB") << bytes;
  }
}

TEST(KubectlManifests, AFaultHasTheLineOfItsFile) {
  try {
    kinds_in("kind: A\n---\nkind: B\nb: c: d\n");
    FAIL();
  } catch (const failure& why) {
    EXPECT_NE(why.message.find("line 4"), std::string::npos) << why.message;
  }
  for (const auto* wrong : {"just words", "--- kind: A", R"({"kind":"A"} {"kind")"})
    EXPECT_THROW(kinds_in(wrong), failure) << wrong;
}

} // namespace
} // namespace troupe::policies::kubectl
