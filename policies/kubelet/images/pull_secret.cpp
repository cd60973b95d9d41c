#include "policies/kubelet/images/pull_secret.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::node {

pull_login account_login(const std::string& ns, const std::string& name, const std::string& uid) {
  return {.user = {}, .password = {}, .ns = ns, .name = "serviceaccounts/" + name, .uid = uid, .hash = {}};
}

std::vector<std::string> pull_secret_names(corev1::pod pod) {
  std::vector<std::string> out;
  for (auto s : pod.spec().image_pull_secrets())
    if (auto name = s.name(); !name.empty()) out.emplace_back(name);
  return out;
}

std::vector<pull_login> pull_logins(const std::vector<const api::object*>& secrets, std::string_view image) {
  std::vector<oci::registry_login> all;
  for (std::size_t i = 0; i < secrets.size(); ++i)
    for (auto [member, form] : {std::pair{".dockerconfigjson", oci::login_file::config_json},
                                std::pair{".dockercfg", oci::login_file::dockercfg}}) {
      auto bytes = text::decode_base64(corev1::secret(*secrets[i]).data()[member]);
      if (!bytes) continue;
      for (auto& login : oci::parse_logins(*bytes, form)) {
        login.source = i;
        all.push_back(std::move(login));
      }
    }
  std::vector<pull_login> out;
  for (auto& login : oci::logins_for(std::move(all), image)) {
    auto& from = *secrets[login.source];
    out.push_back({std::move(login.user), std::move(login.password), std::string(from.ns()), std::string(from.name()),
                   std::string(from.uid()), {}});
  }
  return out;
}

} // namespace troupe::policies::node
