#include "actors/cluster/lifecycle/key_files.hpp"
#include "net/certificates/certificate.hpp"
#include "net/certificates/files.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/framework/command_error.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

key_files after_steps(key_files files, std::initializer_list<const char*> steps) {
  for (const auto* step : steps)
    files = rotated(files, {keyring_in(files).version.number + 1, step}, std::chrono::system_clock::now());
  return files;
}

/// The files of a release whose encryption keys derive from the CA key.
key_files files_without_keyring() {
  auto files = new_authority(std::chrono::system_clock::now());
  files.authority_key = net::certificates::key::from_pem(files.authority_key)->private_pem();
  files.service_account_key = "first";
  return files;
}

TEST(key_files, a_ca_rotation_keeps_old_values_readable_without_the_old_key) {
  const auto before = files_without_keyring();
  const auto sealed = cipher_of(before)->seal(storage::encryption::key_id(1), "place", "text");
  const auto after = after_steps(before, {"add-encryption-secret", "add-ca", "use-ca", "drop-ca"});
  EXPECT_EQ(cipher_of(after)->open("place", sealed), "text");
  EXPECT_FALSE(policies::trust::bundles_overlap(before.authority, after.authority));
  EXPECT_FALSE(after.authority_key.starts_with(before.authority_key));
  EXPECT_EQ(keyring_in(after).other_authority_key, "");
}

TEST(key_files, a_release_without_a_keyring_agrees_on_derived_keys_after_a_ca_rotation) {
  const auto files = after_steps(files_without_keyring(), {"add-ca", "use-ca", "drop-ca"});
  const storage::encryption::cipher earlier(net::certificates::key::from_pem(files.authority_key)->secret_number());
  const auto id = storage::encryption::key_id(1);
  EXPECT_EQ(cipher_of(files)->seal(id, "place", "text"), earlier.seal(id, "place", "text"));
}

TEST(key_files, earlier_files_cannot_decrypt_values_of_a_new_secret) {
  for (const auto& before : {files_without_keyring(), new_authority(std::chrono::system_clock::now())}) {
    const auto cipher = cipher_of(after_steps(before, {"add-encryption-secret"}));
    const auto id = cipher->new_key_id(1);
    EXPECT_TRUE(storage::encryption::is_key_id(id) && cipher->is_independent(id));
    EXPECT_FALSE(cipher_of(before)->open("place", cipher->seal(id, "place", "text")).has_value());
  }
}

TEST(key_files, a_cancellation_restores_the_old_key_after_either_step) {
  const auto before = after_steps(files_without_keyring(), {"add-ca", "use-ca", "drop-ca"});
  for (const auto& after :
       {after_steps(before, {"add-ca", "drop-ca"}), after_steps(before, {"add-ca", "use-ca", "use-ca", "drop-ca"})}) {
    EXPECT_EQ(after.authority, before.authority);
    EXPECT_EQ(keyring_in(after).cross_certificates, keyring_in(before).cross_certificates);
    EXPECT_EQ(keyring_in(after).other_authority_key, "");
    EXPECT_TRUE(keyring_in(after).canceled);
    EXPECT_FALSE(keyring_in(after_steps(after, {"add-ca"})).canceled);
  }
}

TEST(key_files, the_current_ca_descends_from_the_first_up_to_the_limit) {
  const auto first = files_without_keyring();
  auto files = first;
  for (std::size_t i = 0; i <= net::certificates::successions_max; ++i) {
    files = after_steps(files, {"add-ca", "use-ca", "drop-ca"});
    EXPECT_EQ(net::certificates::is_successor(files.authority, {first.authority}, keyring_in(files).successions),
              i < net::certificates::successions_max);
  }
}

TEST(key_files, a_reloaded_cipher_forgets_the_keys_that_it_derived_without_the_new_secret) {
  const auto next = cipher_of(after_steps(files_without_keyring(), {"add-encryption-secret"}));
  const auto sealed = next->seal(next->new_key_id(1), "place", "text");
  storage::encryption::cipher running("secret");
  EXPECT_FALSE(running.open("place", sealed).has_value());
  running.reload(*next);
  EXPECT_EQ(running.open("place", sealed), "text");
}

TEST(key_files, a_step_out_of_order_is_rejected) {
  EXPECT_THROW((void)after_steps(files_without_keyring(), {"use-ca"}), command_error);
  EXPECT_THROW((void)after_steps(files_without_keyring(), {"add-ca", "drop-service-account-key"}), command_error);
  EXPECT_THROW((void)after_steps(files_without_keyring(), {"add-ca", "use-ca", "use-ca", "use-ca"}), command_error);
}

TEST(key_files, an_interrupted_replacement_is_completed) {
  const storage::engine::test::scratch directory;
  const auto before = after_steps(files_without_keyring(), {"add-ca"}), after = after_steps(before, {"use-ca"});
  save_key_files(directory.path(), before);
  std::filesystem::create_directory(directory.file("ca.key.new"));
  EXPECT_THROW(save_key_files(directory.path(), after), command_error);
  std::filesystem::remove(directory.file("ca.key.new"));
  const auto loaded = load_key_files(directory.path());
  EXPECT_EQ(loaded.authority, after.authority);
  EXPECT_EQ(loaded.authority_key, after.authority_key);
}

} // namespace
} // namespace troupe::actors::cluster
