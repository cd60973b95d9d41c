#include "policies/text/base64.hpp"
#include <cstdint>
#include <gtest/gtest.h>
#include <random>
#include <vector>

namespace troupe::text {

TEST(base64, encodes_and_decodes_the_vectors_of_the_rfc) {
  const std::vector<std::pair<std::string_view, std::string_view>> vectors{
      {"", ""}, {"f", "Zg=="}, {"fo", "Zm8="}, {"foo", "Zm9v"}, {"foob", "Zm9vYg=="}, {"foobar", "Zm9vYmFy"}};
  for (auto& [bytes, text] : vectors) {
    EXPECT_EQ(encode_base64(bytes), text);
    EXPECT_EQ(decode_base64(text), bytes);
    EXPECT_EQ(decoded_size(text), bytes.size());
  }
}

TEST(base64, refuses_what_is_not_base64) {
  for (auto text : {"Z", "Zg", "Zg=", "Zg===", "Z===", "====", "Zg==Zg==", "Zm9-", "Z m8="})
    EXPECT_FALSE(decode_base64(text)) << text;
}

TEST(base64, skips_line_breaks) { EXPECT_EQ(decode_base64("Zm9v\r\nYmFy\n"), "foobar"); }

TEST(base64, any_bytes_come_back_as_they_were) {
  std::uint64_t seed = 42;
  for (int size = 0; size < 200; ++size) {
    std::string bytes;
    for (int i = 0; i < size; ++i)
      bytes += static_cast<char>((seed = seed * 6364136223846793005u + 1) >> 56);
    EXPECT_EQ(decode_base64(encode_base64(bytes)), bytes);
  }
}

TEST(base64, fast_paths_agree_with_the_bytewise_decoder) {
  std::mt19937 random(61);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes(1 + random() % 40, '\0');
    for (auto& byte : bytes)
      byte = static_cast<char>(random());
    auto input = encode_base64(bytes);
    input[random() % input.size()] = static_cast<char>(random());
    // The fast path ends at the first line break.
    const auto decoded = decode_base64("\n" + input);
    ASSERT_EQ(decode_base64(input), decoded) << input;
    ASSERT_EQ(is_canonical_base64(input), decoded && encode_base64(*decoded) == input) << input;
  }
}

TEST(base64, url_alphabet_has_no_padding) {
  EXPECT_EQ(encode_base64url("\xfb\xff"), "-_8");
  EXPECT_EQ(decode_base64url("-_8"), "\xfb\xff");
  for (const auto* input : {"+/8", "-_8=", "Zm9v\n", "Z"})
    EXPECT_FALSE(decode_base64url(input)) << input;
}

TEST(base64, strict_decoders_reject_unused_bits_and_line_breaks) {
  EXPECT_EQ(decode_base64("Zh=="), "f");
  EXPECT_EQ(decode_base64_strict("Zg=="), "f");
  EXPECT_FALSE(decode_base64_strict("Zh=="));
  EXPECT_FALSE(decode_base64_strict("Zg==\n"));
  EXPECT_EQ(decode_base64url_strict("Zg"), "f");
  EXPECT_FALSE(decode_base64url_strict("Zh"));
}

TEST(base64, goes_both_ways) {
  for (std::string_view text : {"", "f", "fo", "foo", "foob", "fooba", "foobar"}) {
    std::size_t at = 0;
    EXPECT_EQ(decode_base64(encode_base64(text), &at), text);
  }
  EXPECT_EQ(encode_base64("foobar"), "Zm9vYmFy");
  EXPECT_EQ(encode_base64(std::string_view("\xff\x00", 2)), "/wA=");
}

TEST(base64, ignores_line_breaks_and_says_where_it_is_wrong) {
  std::size_t at = 0;
  EXPECT_EQ(decode_base64("Zm9v\r\nYg==\n", &at), "foob");
  struct {
    std::string_view text;
    std::size_t at;
  } cases[] = {{"*", 0},   {"Zm9v*", 4}, {"Zg", 0},       {"Zm9vZ", 4}, {"99999999999", 8},
               {"Zg=", 3}, {"Zg=x", 2},  {"Zg==Zg==", 4}, {"=", 0}, {"Z===", 1}};
  for (auto& c : cases) {
    EXPECT_EQ(decode_base64(c.text, &at), std::nullopt) << c.text;
    EXPECT_EQ(at, c.at) << c.text;
  }
}

TEST(base64, matches_rfc_4648) {
  const std::pair<std::string_view, std::string_view> cases[] = {{"", ""},
                                                                 {"f", "Zg=="},
                                                                 {"fo", "Zm8="},
                                                                 {"foo", "Zm9v"},
                                                                 {"foob", "Zm9vYg=="},
                                                                 {"fooba", "Zm9vYmE="},
                                                                 {"foobar", "Zm9vYmFy"}};
  for (const auto& [plain, coded] : cases) {
    EXPECT_EQ(encode_base64(plain), coded);
    EXPECT_EQ(decode_base64_strict(coded), plain);
  }
  EXPECT_EQ(encode_base64("\xfb\xff"), "+/8=");
  EXPECT_EQ(encode_base64url("\xfb\xff"), "-_8");
}

TEST(base64, is_strict) {
  for (const auto* bad : {"Z", "Zg", "Zg=", "Zh==", "Zg==\n", "Z===", "====", "Zm9v=", "Zm-v", "Z g="})
    EXPECT_FALSE(decode_base64_strict(bad)) << bad;
  for (const auto* bad : {"Z", "Zh", "Zg==", "Zm+v"}) EXPECT_FALSE(decode_base64url_strict(bad)) << bad;
}

TEST(base64, returns_what_went_in) {
  std::mt19937 random(1);
  for (int i = 0; i < 1000; ++i) {
    std::string bytes(random() % 50, '\0');
    for (auto& c : bytes) c = static_cast<char>(random());
    EXPECT_EQ(decode_base64_strict(encode_base64(bytes)), bytes);
    EXPECT_EQ(decode_base64url_strict(encode_base64url(bytes)), bytes);
  }
}

} // namespace troupe::text
