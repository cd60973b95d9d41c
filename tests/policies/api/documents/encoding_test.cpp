#include "policies/api/documents/encoding.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

using namespace std::string_view_literals;

std::string as_utf8(std::string_view bytes) {
  auto got = to_utf8(bytes);
  return got ? *got : "!" + got.error().text();
}

TEST(encoding, takes_what_windows_saves) {
  EXPECT_EQ(as_utf8("na\u00efve"), "na\u00efve");
  EXPECT_EQ(as_utf8("\xef\xbb\xbf"
                    "a: b"),
            "a: b");
  EXPECT_EQ(as_utf8("\xff\xfe"
                    "a\0:\0\xe9\0"sv),
            "a:\u00e9");
  EXPECT_EQ(as_utf8("\xfe\xff\0a\0:\0\xe9"sv), "a:\u00e9");
  EXPECT_EQ(as_utf8("a\0:\0 \0\xe9\0"sv), "a: \u00e9") << "without a mark";
  EXPECT_EQ(as_utf8("\0a\0:\0 \0\xe9"sv), "a: \u00e9") << "without a mark";
  EXPECT_EQ(as_utf8("\xff\xfe\0\0a\0\0\0\0\xf6\x01\0"sv), "a\U0001f600");
  EXPECT_EQ(as_utf8("\0\0\xfe\xff\0\0\0a"sv), "a");
  EXPECT_EQ(as_utf8("\xff\xfe\x3d\xd8\0\xde"sv), "\U0001f600") << "a character of two halves";
  EXPECT_EQ(as_utf8(""), "");
}

TEST(encoding, names_the_place_of_what_is_no_text) {
  EXPECT_EQ(as_utf8("a: 1\r\nb: \xe9t\xe9\r\n"),
            "!line 2, column 4: the byte e9 is not valid UTF-8; save the file as UTF-8");
  EXPECT_EQ(as_utf8("\xff\xfe"
                    "a\0\n\0\0\xde"sv),
            "!line 2, column 1: the text here is not valid UTF-16; save the file as UTF-8");
  EXPECT_EQ(as_utf8("\xff\xfe"
                    "a\0b"sv),
            "!line 1, column 2: the text here is not valid UTF-16; save the file as UTF-8");
}

TEST(encoding, leaves_empty_bytes_of_a_damaged_file) {
  const std::string damaged = "name: a\n" + std::string(3, '\0');
  EXPECT_EQ(as_utf8(damaged), damaged);
  EXPECT_EQ(as_utf8(std::string(64, '\0')), std::string(64, '\0'));
}

TEST(encoding, a_word_has_no_space_around_it) {
  EXPECT_EQ(*to_word("\xef\xbb\xbf  abc \r\n\n"), "abc");
  EXPECT_EQ(*to_word("\xff\xfe"
                     "a\0b\0\r\0\n\0"sv),
            "ab");
  EXPECT_EQ(*to_word(" \n"), "");
  EXPECT_FALSE(to_word("a\xff"));
}

TEST(encoding, places_count_characters_and_lines_of_all_kinds) {
  constexpr std::string_view text = "a\r\n\u00e9b\rc\nd";
  EXPECT_EQ(place_in(text, text.find('b')), (text_place{2, 2}));
  EXPECT_EQ(place_in(text, text.find('c')), (text_place{3, 1}));
  EXPECT_EQ(place_in(text, text.find('d')), (text_place{4, 1}));
}

} // namespace
} // namespace troupe::policies::documents
