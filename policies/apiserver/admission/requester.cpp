#include "policies/apiserver/admission/requester.hpp"

namespace troupe::policies::admission {

namespace json = api::json;

void note_requester(const user& by, json::object& body) {
  auto& spec = api::ensure_object(body, {"spec"});
  spec["username"] = by.name;
  spec["groups"] = json::array(by.groups.begin(), by.groups.end());
  spec.erase("uid");
  spec.erase("extra");
  if (!by.uid.empty()) spec["uid"] = by.uid;
  if (by.extra.empty()) return;
  auto& extra = spec["extra"].emplace_object();
  for (auto& [key, values] : by.extra)
    extra[key] = json::array(values.begin(), values.end());
}

} // namespace troupe::policies::admission
