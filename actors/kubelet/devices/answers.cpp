#include "actors/kubelet/devices/answers.hpp"

namespace troupe::actors::devices {

namespace json = api::json;

namespace {

json::object texts_of(const google::protobuf::Map<std::string, std::string>& from) {
  json::object out;
  for (auto& [name, value] : std::map<std::string, std::string>(from.begin(), from.end()))
    out[name] = value;
  return out;
}

template <class Act> void for_each_in(const json::object& document, std::string_view list, Act act) {
  if (auto* all = api::array_at(document, {list}))
    for (auto& entry : *all)
      act(entry);
}

std::string text_in(const json::value& entry, std::string_view name) {
  return std::string(api::string_at(entry, {name}));
}

} // namespace

json::object document_of(const ::v1beta1::ContainerAllocateResponse& answer) {
  json::array mounts, nodes, names;
  for (auto& m : answer.mounts())
    mounts.push_back(
        json::object{{"containerPath", m.container_path()}, {"hostPath", m.host_path()}, {"readOnly", m.read_only()}});
  for (auto& d : answer.devices())
    nodes.push_back(json::object{
        {"containerPath", d.container_path()}, {"hostPath", d.host_path()}, {"permissions", d.permissions()}});
  for (auto& d : answer.cdi_devices())
    names.emplace_back(d.name());
  return {{"env", texts_of(answer.envs())},
          {"annotations", texts_of(answer.annotations())},
          {"mounts", std::move(mounts)},
          {"devices", std::move(nodes)},
          {"cdiDevices", std::move(names)}};
}

void add_answer(const json::object& document, kubelet::device_grant& to) {
  if (auto* env = api::object_at(document, {"env"}))
    for (auto& v : *env)
      to.env.emplace_back(v.key(), std::string(v.value().as_string()));
  if (auto* annotations = api::object_at(document, {"annotations"}))
    for (auto& a : *annotations)
      to.annotations.emplace(a.key(), std::string(a.value().as_string()));
  for_each_in(document, "mounts", [&](auto& m) {
    to.mounts.push_back({text_in(m, "hostPath"), text_in(m, "containerPath"), api::bool_at(m, {"readOnly"})});
  });
  for_each_in(document, "devices", [&](auto& d) {
    to.devices.push_back({text_in(d, "hostPath"), text_in(d, "containerPath"), text_in(d, "permissions")});
  });
  for_each_in(document, "cdiDevices", [&](auto& name) { to.cdi_devices.emplace_back(name.as_string()); });
}

} // namespace troupe::actors::devices
