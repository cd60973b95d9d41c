#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/cluster/lifecycle/saved_files.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/api/json.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/framework/command_error.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

namespace certificates = net::certificates;
namespace joining = policies::joining;
using joining::key_action;

/// Holds the content of all files while they are replaced. The name makes a host delete it together with ca.key.
constexpr const char* key_journal = "ca.key.next";

std::string new_encryption_secret() {
  std::array<std::uint8_t, 32> bytes{};
  certificates::system_random()(bytes);
  return {bytes.begin(), bytes.end()};
}

void complete_key_journal(const std::filesystem::path& directory, const key_files& files, certificates::disk& disk) {
  unwrap(disk.save_public(directory / "ca.crt", files.authority));
  unwrap(disk.save_private(directory / "ca.key", files.authority_key));
  unwrap(disk.save_private(directory / "sa.key", files.service_account_key));
  unwrap(disk.remove(directory / key_journal));
}

void record_succession(joining::keyring& ring, const certificates::credential& old,
                       const certificates::credential& next, const certificates::validity& when) {
  if (ring.canceled) {
    const auto abandoned = unwrap(certificates::public_key_hash(old.certificate_pem));
    for (auto* list : {&ring.cross_certificates, &ring.successions})
      std::erase_if(*list, [&](const std::string& pem) { return certificates::public_key_hash(pem) == abandoned; });
    return;
  }
  const auto signature = unwrap(certificates::cross_sign(old, next, when, certificates::system_random()));
  const auto prepend = [&](std::vector<std::string>& list, std::size_t limit) {
    list.insert(list.begin(), signature);
    list.resize(std::min(list.size(), limit));
  };
  // Some TLS libraries reject longer chains.
  constexpr std::size_t cross_certificates_max = 4;
  if (ring.successions.empty()) ring.successions = ring.cross_certificates; // An older release keeps only those.
  prepend(ring.successions, certificates::successions_max);
  if (unwrap(certificates::inspect(old.certificate_pem)).signs_authorities)
    prepend(ring.cross_certificates, cross_certificates_max);
}

/// `signer` is the CA that issues certificates, before and after the step.
void rotate_authority(key_action action, certificates::credential& signer, std::string& trusted, joining::keyring& ring,
                      const certificates::validity& when) {
  const auto random = certificates::system_random();
  if (action == key_action::add) {
    const auto name = fmt::format("troupe-ca@{}", ring.version.number);
    const auto next = unwrap(certificates::make_authority(name, when, random));
    trusted = signer.certificate_pem + next.certificate_pem;
    ring.other_authority_key = next.key.private_pem();
  } else if (action == key_action::use) {
    const auto old = std::exchange(signer, {policies::trust::certificates_in(trusted).back(),
                                            unwrap(certificates::key::from_pem(ring.other_authority_key))});
    trusted = signer.certificate_pem + old.certificate_pem;
    ring.other_authority_key = old.key.private_pem();
    ring.former_encryption_roots.push_back(storage::encryption::root_of(old.key.secret_number()));
    record_succession(ring, old, signer, when);
  } else {
    trusted = signer.certificate_pem;
    ring.other_authority_key.clear();
  }
}

void rotate_service_account_key(key_action action, std::string& signing_key, std::string& other_key) {
  if (action == key_action::add) other_key = unwrap(certificates::key::make_ec()).private_pem();
  if (action == key_action::use) std::swap(signing_key, other_key);
  if (action == key_action::drop) other_key.clear();
}

} // namespace

key_files load_key_files(const std::filesystem::path& directory, certificates::disk& disk) {
  if (disk.exists(directory / key_journal)) {
    boost::system::error_code error;
    const auto document = api::json::parse(unwrap(disk.load(directory / key_journal)), error);
    const auto content = [&](std::string_view file) { return std::string(api::string_at(document, {file})); };
    if (error || content("ca.crt").empty() || content("ca.key").empty() || content("sa.key").empty())
      throw command_error(fmt::format("{} is damaged; delete it, and copy ca.crt, ca.key and sa.key from another API "
                                      "server host if there is one",
                                      (directory / key_journal).string()));
    complete_key_journal(directory, {content("ca.crt"), content("ca.key"), content("sa.key")}, disk);
  }
  return {unwrap(disk.load(directory / "ca.crt")), unwrap(disk.load(directory / "ca.key")),
          unwrap(disk.load(directory / "sa.key"))};
}

void save_key_files(const std::filesystem::path& directory, const key_files& files, certificates::disk& disk) {
  unwrap(disk.remove(directory.parent_path() / recovery_file::keys));
  if (files.authority_key.empty()) return unwrap(disk.save_public(directory / "ca.crt", files.authority));
  const api::json::object journal{
      {"ca.crt", files.authority}, {"ca.key", files.authority_key}, {"sa.key", files.service_account_key}};
  unwrap(disk.save_private(directory / key_journal, api::json::serialize(journal)));
  complete_key_journal(directory, files, disk);
}

joining::keyring keyring_in(const key_files& files) {
  auto found = joining::find_keyring(files.authority_key);
  if (!found) throw command_error("cannot read ca.key: " + found.error().message());
  return std::move(*found);
}

storage::encryption::cipher_ptr cipher_of(const key_files& files) {
  const auto ring = keyring_in(files);
  // The legacy root follows the current CA key, as it does in releases without a keyring.
  const auto key = unwrap(certificates::key::from_pem(files.authority_key));
  return std::make_shared<const storage::encryption::cipher>(storage::encryption::root_of(key.secret_number()),
                                                             ring.encryption_secrets, ring.former_encryption_roots);
}

key_files new_authority(certificates::time_point now) {
  const auto ca =
      unwrap(certificates::make_authority("troupe-ca", {now, authority_life}, certificates::system_random()));
  joining::keyring ring;
  ring.encryption_secrets = {new_encryption_secret()};
  return {ca.certificate_pem, ca.key.private_pem() + keyring_pem(ring), {}};
}

key_files rotated(key_files files, const policies::cluster::key_version& version, certificates::time_point now) {
  auto ring = keyring_in(files);
  const auto* step = joining::find_step(version.step);
  const auto* due = joining::step_after(ring.version.step);
  const bool undoes = !ring.canceled && step == joining::step_undoing(ring.version.step);
  if (step == nullptr || (due != nullptr ? step != due && !undoes : step->action != key_action::add))
    throw command_error(fmt::format("the step \"{}\" cannot follow \"{}\"", version.step, ring.version.step));
  ring.version = version;
  ring.canceled = undoes || (ring.canceled && step->action == key_action::drop);
  certificates::credential signer{policies::trust::certificates_in(files.authority).at(0),
                                  unwrap(certificates::key::from_pem(files.authority_key))};
  if (step->key == joining::key_kind::authority)
    rotate_authority(step->action, signer, files.authority, ring, {now, authority_life});
  else if (step->key == joining::key_kind::service_account)
    rotate_service_account_key(step->action, files.service_account_key, ring.other_service_account_key);
  else
    ring.encryption_secrets.push_back(new_encryption_secret());
  files.authority_key = signer.key.private_pem() + keyring_pem(ring);
  return files;
}

} // namespace troupe::actors::cluster
