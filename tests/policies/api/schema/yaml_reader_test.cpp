#include "policies/api/schema/json_reader.hpp"
#include "policies/api/schema/yaml_reader.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::schema {
namespace {

std::string read(std::string_view text, decode_limits limits = {}) {
  document_tree tree;
  std::vector<std::string> duplicates;
  auto got = read_yaml(text, limits, tree, duplicates);
  auto out = got ? json::serialize(to_json(*tree.root)) : "!" + got.error().message();
  for (auto& line : duplicates)
    out += " | " + line;
  return out;
}

TEST(yaml_reader, makes_the_json_that_kubernetes_makes) {
  EXPECT_EQ(read("a: 1\nb:\n- x\n- w: {z: [1, 'two']}\nc:\n"), R"({"a":1,"b":["x",{"w":{"z":[1,"two"]}}],"c":null})");
  EXPECT_EQ(read("text: |\n  line\n  line\nfolded: >-\n  a\n  b\n"), R"({"text":"line\nline\n","folded":"a b"})");
  EXPECT_EQ(read("1: a\ny: b\n"), R"({"1":"a","true":"b"})");
  EXPECT_EQ(read(R"({"a":"b"})"), R"({"a":"b"})");
  EXPECT_EQ(read(""), "null");
  EXPECT_EQ(read("a: 1\n---\nb: 2\n"), R"({"a":1})");
}

TEST(yaml_reader, follows_aliases_and_merge_keys) {
  EXPECT_EQ(read("base: &b {x: 1, w: 2}\ncopy: *b\nmore:\n  <<: *b\n  w: 3\n"),
            R"({"base":{"x":1,"w":2},"copy":{"x":1,"w":2},"more":{"w":3,"x":1}})");
  EXPECT_EQ(read("a: {<<: 1}\n"),
            "!error converting YAML to JSON: yaml: map merge requires map or sequence of maps as the value");
}

std::string random_json_object(std::mt19937& random, int depth) {
  static const std::vector<std::string> strings{
      "a",      "b",      "c",      "<<",     "yes",  "",         "é😀",          " # x: ", R"(\/\n\"\\)", R"(\u0000)",
      "\u00a0", "\u2028", "\u2029", "\ufeff", "\x7f", "\xc2\x85", "\xef\xbf\xbf", "\xff",   R"(\u2028)"};
  static const std::vector<std::string> rare{R"(\ud83d\ude00)", R"(\udc00)", std::string(1100, 'k')};
  static const std::vector<std::string> scalars{"1",    "-0",   "1.0", "1e3", "1e-999", "1e999", "99999999999999999999",
                                                "-2.5", "true", "[]",  "{}",  "null"};
  static const std::vector<std::string> spaces{" ", "\n", "\r\n  ", "\t"};
  const auto pick = [&](const auto& from) { return from[random() % from.size()]; };
  const auto space = [&] { return random() % 8 == 0 ? pick(spaces) : std::string(); };
  const auto quoted = [&] { return '"' + pick(random() % 16 == 0 ? rare : strings) + '"'; };
  std::string out = "{";
  for (auto left = 1 + random() % 2; left > 0; --left) {
    out.append(space()).append(quoted()).append(space()).append(":").append(space());
    if (depth > 0 && random() % 3 == 0)
      out.append("[").append(random_json_object(random, depth - 1)).append("]");
    else
      out += random() % 3 == 0 ? quoted() : pick(scalars);
    out.append(space()).append(left > 1 ? "," : "}");
  }
  return out;
}

TEST(yaml_reader, reads_json_as_libyaml_does) {
  std::mt19937 random(61);
  int fast = 0;
  for (int i = 0; i < 10'000; ++i) {
    const auto input = random_json_object(random, 2);
    const decode_limits limits{.depth_max = 2 + i % 5, .values_max = 2 + random() % 30};
    // The fast path needs a brace as the first byte. Both texts have the same offsets, which errors name.
    ASSERT_EQ(read("{ " + input.substr(1), limits), read(" " + input, limits)) << input;
    document_tree tree;
    fast += read_json_as_yaml(input, limits, tree) ? 1 : 0;
  }
  EXPECT_GT(fast, 1000);
}

TEST(yaml_reader, notes_a_duplicate_key_in_a_large_json_object) {
  std::string input = R"({"data":{)";
  for (int i = 0; i < 100; ++i)
    input += fmt::format(R"("k{}":0,)", i);
  EXPECT_TRUE(read(input + R"("k7":1}})").ends_with(R"(| line 1: key "k7" already set in map)"));
}

TEST(yaml_reader, notes_duplicate_keys) {
  EXPECT_EQ(read("a: 1\nb: 2\na: 3\n"), R"({"a":3,"b":2} | line 3: key "a" already set in map)");
}

TEST(yaml_reader, refuses_an_alias_bomb_and_endless_depth) {
  std::string bomb = "a: &a [x,x,x,x,x,x,x,x,x]\n";
  for (char c = 'b'; c < 'j'; ++c) {
    bomb += fmt::format("{}: &{} [", c, c);
    for (int i = 0; i < 9; ++i)
      bomb += fmt::format("{}*{}", i ? "," : "", static_cast<char>(c - 1));
    bomb += "]\n";
  }
  EXPECT_EQ(read(bomb), "!error converting YAML to JSON: yaml: document contains excessive aliasing");
  EXPECT_EQ(read("a: &a [*a]\n"), "!error converting YAML to JSON: yaml: anchor 'a' value contains itself");
  EXPECT_TRUE(read(std::string(5000, '[')).starts_with("!error converting YAML to JSON: yaml: "));
}

TEST(yaml_reader, refuses_in_the_words_of_kubernetes) {
  // Each text, and what kubectl 1.32 says of it.
  constexpr std::pair<std::string_view, std::string_view> said[] = {
      {"k: 1\na: [\n", "yaml: line 2: did not find expected node content"},
      {"k: 1\na: {b: c\n", "yaml: line 2: did not find expected ',' or '}'"},
      {"k: 1\na: b: c\n", "yaml: line 2: mapping values are not allowed in this context"},
      {"k:\n  a: b\n c: d\n", "yaml: line 2: did not find expected key"},
      {"k: 1\na: \"b\n", "yaml: line 3: found unexpected end of stream"},
      {"k: 1\na: @b\n", "yaml: line 2: found character that cannot start any token"},
      {"k:\n\ta: b\n", "yaml: line 2: found character that cannot start any token"},
      {"```yaml\nk: 1\n```\n", "yaml: found character that cannot start any token"},
      {"k: 1\na: |x\n b\n", "yaml: line 2: did not find expected comment or line break"},
      {"k: 1\na: \"\\q\"\n", "yaml: line 2: found unknown escape character"},
      {"k:\n- a\nb\n", "yaml: line 4: could not find expected ':'"},
      {"a: *b\n", "yaml: unknown anchor 'b' referenced"},
      {"a: b\x01\n", "yaml: control characters are not allowed"},
      {"%YAML 1.2\n---\na: 1\n", "yaml: found incompatible YAML document"},
      {"a: !!binary $$\n", "yaml: !!binary value contains invalid base64 data"},
      {"a: .inf\n", "json: unsupported value: +Inf"},
      {"[1, true, ~, 1.5, [x]]: b\n",
       R"(yaml: invalid map key: []interface {}{1, true, interface {}(nil), 1.5, []interface {}{"x"}})"},
      {"{a: 1}: b\n", R"(yaml: invalid map key: map[interface {}]interface {}{"a":1})"},
      {"~: b\n", R"(unsupported map key of type: %!s(<nil>), key: <nil>, value: "b")"}};
  for (auto& [text, why] : said)
    EXPECT_EQ(read(text), fmt::format("!error converting YAML to JSON: {}", why)) << text;
  EXPECT_EQ(read("a: \xff\n"), "!error converting YAML to JSON: yaml: invalid UTF-8 at byte 3");
}

TEST(yaml_reader, takes_the_encodings_and_line_ends_of_kubernetes) {
  using namespace std::string_view_literals;
  constexpr std::string_view same = R"({"a":"b","c":"d\n"})";
  EXPECT_EQ(read("\xef\xbb\xbf"
                 "a: b\nc: |\n d\n"),
            same);
  EXPECT_EQ(read("a: b\r\nc: |\r\n d\r\n"), same);
  EXPECT_EQ(read("a: b\rc: |\r d\r"), same);
  EXPECT_EQ(read("\xff\xfe"
                 "a\0:\0 \0\xe9\0\n\0"sv),
            "{\"a\":\"\u00e9\"}");
  EXPECT_EQ(read("\xfe\xff\0a\0:\0 \0b"sv), R"({"a":"b"})");
  EXPECT_EQ(read("a\0:\0 \0b\0"sv), "!error converting YAML to JSON: yaml: control characters are not allowed");
}

TEST(yaml_reader, takes_time_that_grows_with_the_text) {
  // What is read again and again at each level or line takes minutes here.
  std::string wide = "items:\n", flow = "[";
  for (int i = 0; i < 40'000; ++i) {
    wide += fmt::format("- name: item-{}\n  value: {{a: [1, 2], b: text}}\n", i);
    flow += "{a: 1},";
  }
  EXPECT_TRUE(read(wide).starts_with(R"({"items":[{"name":"item-0",)"));
  EXPECT_TRUE(read(flow + "]").starts_with(R"([{"a":1},)"));
}

} // namespace
} // namespace troupe::policies::schema
