#include "policies/kubelet/images/image_access.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>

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
    out.push_back({std::move(login.user),
                   std::move(login.password),
                   std::string(from.ns()),
                   std::string(from.name()),
                   std::string(from.uid()),
                   {}});
  }
  return out;
}

namespace {

std::string whole_name(std::string_view image) {
  auto ref = oci::parse_reference(image);
  return ref ? ref->text() : std::string(image);
}

std::string without_tag(std::string_view image) {
  auto ref = oci::parse_reference(image);
  return ref ? ref->name() : std::string(image);
}

} // namespace

image_access image_access::parse(std::string_view json) {
  image_access out;
  auto document = api::parse_or_null(json);
  const auto* open = api::array_at(document, {"pulling"});
  const auto* images = api::object_at(document, {"images"});
  out.incomplete_ = !open || !images || document.as_object().contains("incomplete");
  if (!open || !images) return out;
  for (auto& name : *open) {
    if (name.is_string())
      out.open_[std::string(name.as_string())] = 1;
    else
      out.incomplete_ = true;
  }
  for (auto& [id, names] : *images) {
    auto& record = out.images_[std::string(id)];
    if (!names.is_object() || names.as_object().empty()) {
      out.incomplete_ = true;
      continue;
    }
    for (auto& [name, value] : names.as_object()) {
      auto& rights = record.names[std::string(name)];
      rights.everybody = api::bool_at(value, {"everybody"});
      for (auto& s : api::list_at(value, {"secrets"}))
        rights.secrets.insert({std::string(api::string_at(s, {"namespace"})), std::string(api::string_at(s, {"name"})),
                               std::string(api::string_at(s, {"uid"})), std::string(api::string_at(s, {"hash"}))});
    }
  }
  return out;
}

std::string image_access::text() const {
  api::json::object images;
  for (auto& [id, record] : images_) {
    api::json::object names;
    for (auto& [name, rights] : record.names) {
      api::json::array secrets;
      for (auto& s : rights.secrets)
        secrets.push_back({{"namespace", s.ns}, {"name", s.name}, {"uid", s.uid}, {"hash", s.hash}});
      names[name] = api::json::object{{"everybody", rights.everybody}, {"secrets", std::move(secrets)}};
    }
    images[id] = std::move(names);
  }
  api::json::array open;
  for (auto& [name, count] : open_)
    open.emplace_back(name);
  api::json::object out{{"images", std::move(images)}, {"pulling", std::move(open)}};
  if (incomplete_) out["incomplete"] = true;
  return api::json::serialize(out);
}

bool image_access::may_use(std::string_view image, const std::string& id, bool named,
                           const std::vector<pull_login>& logins) const {
  auto record = images_.find(id);
  if (record == images_.end()) return !incomplete_ && !open_.contains(whole_name(image));
  auto rights = record->second.names.find(without_tag(image));
  if (rights == record->second.names.end()) return named && !incomplete_ && !open_.contains(whole_name(image));
  if (rights->second.everybody) return true;
  // The same password proves as much from another Secret, and so does a Secret whose password was changed.
  return std::any_of(logins.begin(), logins.end(), [&](auto& login) {
    return std::any_of(rights->second.secrets.begin(), rights->second.secrets.end(), [&](auto& s) {
      return (!s.hash.empty() && s.hash == login.hash) ||
             (!s.uid.empty() && s.uid == login.uid && s.ns == login.ns && s.name == login.name);
    });
  });
}

void image_access::begun(std::string_view image) { ++open_[whole_name(image)]; }

void image_access::failed(std::string_view image) {
  auto found = open_.find(whole_name(image));
  if (found != open_.end() && --found->second <= 0) open_.erase(found);
}

void image_access::pulled(std::string_view image, const std::string& id, const std::optional<pull_login>& by) {
  failed(image);
  auto& record = images_[id];
  record.changed = ++changes_;
  auto& rights = record.names[without_tag(image)];
  if (!by || by->uid.empty())
    rights.everybody = true; // Also what the node itself may see is for all of its pods.
  else
    rights.secrets.insert({by->ns, by->name, by->uid, by->hash});
}

bool image_access::keep_only(const std::set<std::string>& ids, std::uint64_t mark) {
  return std::erase_if(images_, [&](auto& i) { return i.second.changed <= mark && !ids.contains(i.first); }) > 0;
}

} // namespace troupe::policies::node
