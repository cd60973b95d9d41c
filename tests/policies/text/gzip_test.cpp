#include "policies/text/gzip.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::text {
namespace {

TEST(gzip, returns_what_went_in) {
  std::mt19937 random(2);
  for (const std::size_t size : {0, 1, 1000, 300'000}) {
    std::string text(size, '\0');
    for (auto& c : text)
      c = static_cast<char>('a' + random() % 4);
    EXPECT_EQ(gunzip(gzip(text), 1 << 20), text);
  }
}

std::string random_letters(std::mt19937& random, std::size_t size) {
  std::string out(size, '\0');
  for (auto& c : out)
    c = static_cast<char>('0' + random() % 64);
  return out;
}

TEST(gzip, joins_compressed_and_stored_parts_of_any_size) {
  std::mt19937 random(3);
  for (int round = 0; round < 20; ++round) {
    gzip_writer writer;
    std::string plain, compressed;
    for (int left = 10; left >= 0; --left) {
      const std::size_t size = (1U << (random() % 21)) - 1 + random() % 3;
      const auto part = random() % 4 == 0 ? random_letters(random, size) : std::string(size, random() % 2 ? 'x' : '\0');
      plain += part;
      compressed += writer.write(part, left == 0);
    }
    EXPECT_TRUE(gunzip(compressed, SIZE_MAX) == plain) << round;
  }
}

TEST(gzip, stores_poorly_compressible_data_and_then_compresses_again) {
  std::mt19937 random(4);
  const auto noise = random_letters(random, 2 << 20);
  EXPECT_GT(gzip(noise).size(), noise.size() * 9 / 10);
  EXPECT_LT(gzip(noise + std::string(20 << 20, 'x')).size(), 2 * noise.size());
}

TEST(gzip, compresses_only_a_sample_of_a_large_secret) {
  std::mt19937 random(5);
  const auto secret = R"({"data":{"release":")" + random_letters(random, 260'000) + "\"}}";
  EXPECT_GT(gzip(secret).size(), secret.size() * 9 / 10);
}

TEST(gzip, bombs_and_damage_are_refused) {
  const auto bomb = gzip(std::string(10 << 20, 'x'));
  EXPECT_LT(bomb.size(), 100'000U);
  EXPECT_FALSE(gunzip(bomb, 1 << 20).has_value());
  EXPECT_FALSE(gunzip(bomb.substr(0, bomb.size() / 2), 100 << 20).has_value());
  EXPECT_FALSE(gunzip("not gzip", 1000).has_value());
  EXPECT_FALSE(gunzip("", 1000).has_value());
}

} // namespace
} // namespace troupe::text
