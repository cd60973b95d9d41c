#include "storage/restic/key.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_key, opens_the_files_of_restic_init) {
  constexpr std::string_view key_file =
      R"({"kdf":"scrypt","N":32768,"r":8,"p":9,"salt":"Wl0VlGTES2Taz9JisQIFmEMDAU+kH0K6rqNIJQ+63Lt7tkBobewh53)"
      R"(5SBuxqqF9eTjufETCDSrujWdlyyoZkEg==","data":"qDF/CmWn5CSyXj1U4Ye10jGD7UwxmrO/iuX2ZqbSOwZpc7iaOHPy9Jh4)"
      R"(rEzFH1Kl9d3gn5GqTC22IekbEZ/S1nR94wQX29KRday0eN/bPTrpTKNeYszue027S3WaK97v3nE6oCZuMbNQV+3ve9A3ncU6CYqY)"
      R"(AeT6Da6L5hbI7DbFoXco0X/Zns8YyH4NV3NJIyG2xvAvuMBf6hWtDJN1wQ=="})";
  constexpr std::string_view config =
      "hiITUqfAlfA3NRxMMgiQRR4I1BFO6YKLME6Cy4GjRMiVWH5whY0wyGsDzT5RlTMVf6brpJgQvUYPNY8P2y4N/BGqTxBghN4LFb6S"
      "s6Nr4g8HjOIHAoT4lS9Xfw1Y4TDK20JWbRQf83ffVeFzxw8GhxvTKcuuCbvmt5FfuDiVr1Nmb99vsIMjdafoHsGRDEAB57Kbt27i"
      "AzRqyqo=";
  const auto plaintext = key::unlock(key_file, "secret").value().decrypt(text::decode_base64(config).value());
  EXPECT_EQ(api::string_at(api::parse_or_null(plaintext.value()), {"chunker_polynomial"}), "2bd6c28f94fa5b");
}

TEST(restic_key, rejects_a_wrong_password) {
  fixture::memory_backend files;
  const auto key_file = files.files.at("keys/" + files.list("keys").at(0));
  EXPECT_TRUE(key::unlock(key_file, fixture::password));
  EXPECT_FALSE(key::unlock(key_file, "other"));
}

TEST(restic_key, detects_a_change_of_any_byte) {
  const auto secret = fixture::master_key();
  const auto message = secret.encrypt("some data");
  EXPECT_EQ(secret.decrypt(message), "some data");
  EXPECT_NE(secret.encrypt("some data"), message);
  for (std::size_t at = 0; at < message.size(); ++at) {
    auto changed = message;
    changed[at] ^= 1;
    EXPECT_FALSE(secret.decrypt(changed)) << at;
    EXPECT_FALSE(secret.decrypt(message.substr(0, at))) << at;
  }
}

} // namespace
} // namespace troupe::storage::restic
