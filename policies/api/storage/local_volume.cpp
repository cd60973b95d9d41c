#include "policies/api/storage/local_volume.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::volumes {

namespace {

constexpr std::string_view class_subdirectory = "/troupe-volumes", hidden_prefix = ".move-",
                           existing_prefix = ".existing-", moving_label = "local.troupe.dev/moving";
constexpr std::array<std::string_view, 4> move_phases{"Copying", "Stopping", "Activating", "Deleting"};

bool is_class_directory(std::string_view path) {
  return path.starts_with('/') && path.ends_with(class_subdirectory) && path != class_subdirectory &&
         std::ranges::none_of(text::split(path.substr(1), '/'),
                              [](auto name) { return name.empty() || name == "." || name == ".."; });
}

bool is_move_id(std::string_view id) { return !id.empty() && id.find_first_not_of("0123456789abcdef") == id.npos; }

/// Every scheduler respects node affinity, and no node has this label.
void block_scheduling(api::json::object& volume, bool blocked) {
  if (!corev1::persistent_volume(volume).spec().node_affinity().required()) return;
  auto& required = api::ensure_object(volume, {"spec", "nodeAffinity", "required"});
  for (auto& term : api::ensure_array(required, "nodeSelectorTerms")) {
    auto& rules = api::ensure_array(term.as_object(), "matchExpressions");
    const auto is_block = [](const api::json::value& rule) { return api::string_at(rule, {"key"}) == moving_label; };
    rules.erase(std::remove_if(rules.begin(), rules.end(), is_block), rules.end());
    if (blocked) rules.push_back(api::json::object{{"key", moving_label}, {"operator", "Exists"}});
  }
}

} // namespace

bool can_have_local_volumes(storagev1::storage_class type) {
  return type.provisioner() == local_provisioner || type.provisioner() == local_path_provisioner;
}

std::string_view directory_parameter(storagev1::storage_class type) {
  return type.provisioner() == local_path_provisioner ? "nodePath" : "directory";
}

std::string handle_in_class(storagev1::storage_class type, const std::string& name) {
  if (!type.parameters().contains(directory_parameter(type))) return name;
  auto directory = type.parameters()[directory_parameter(type)];
  while (directory.ends_with('/'))
    directory.remove_suffix(1);
  return fmt::format("{}{}/{}", directory, class_subdirectory, name);
}

error_or<> check_class_parameters(storagev1::storage_class type) {
  if (volume_handle::parse(handle_in_class(type, "name"))) return {};
  return failure(fmt::format(R"(the parameter "{}" must be an absolute path other than "/", without "." or "..")",
                             directory_parameter(type)));
}

bool is_outside_class_directory(const api::object& volume, storagev1::storage_class type) {
  return is_local(volume) && !handle_of(volume).starts_with(handle_in_class(type, ""));
}

api::json::object directory_volume(const api::object& claim, storagev1::storage_class type, corev1::node node,
                                   const std::string& name) {
  const auto reclaim = type.reclaim_policy().value_or("Delete");
  api::json::object body;
  const corev1::persistent_volume_editor volume(body);
  volume.set_api_version("v1").set_kind("PersistentVolume");
  volume.metadata().set_name(name).set_in_annotations(provisioned_by, local_provisioner);
  if (reclaim == "Delete") volume.metadata().add_to_finalizers(directory_finalizer);
  const auto spec = volume.spec();
  spec.set_access_modes(corev1::persistent_volume_claim(claim).spec().access_modes());
  spec.set_in_capacity("storage", request_of(claim)).set_claim_ref(reference_to(claim));
  spec.csi().set_driver(local_provisioner).set_volume_handle(handle_in_class(type, name));
  spec.set_persistent_volume_reclaim_policy(reclaim).set_storage_class_name(type.name()).set_volume_mode("Filesystem");
  set_node(body, node);
  return body;
}

void set_node(api::json::object& volume, corev1::node node) {
  constexpr std::string_view hostname = "kubernetes.io/hostname";
  const auto spec = corev1::persistent_volume_editor(volume).spec();
  spec.csi().set_in_volume_attributes(node_attribute, node.name());
  spec.clear_node_affinity();
  const auto requirement = spec.node_affinity().required().add_to_node_selector_terms().add_to_match_expressions();
  requirement.set_key(hostname).set_operator("In");
  requirement.add_to_values(node.labels().find(hostname).value_or(node.name()));
}

std::optional<volume_handle> volume_handle::parse(std::string_view text) {
  volume_handle out;
  if (text.find('\0') != text.npos) return std::nullopt;
  if (const auto slash = text.rfind('/'); slash != text.npos) {
    out.directory = text.substr(0, slash);
    if (!is_class_directory(out.directory)) return std::nullopt;
    text.remove_prefix(slash + 1);
  }
  if (text.starts_with(existing_prefix)) {
    out.must_exist = true;
    text.remove_prefix(existing_prefix.size());
  } else if (text.starts_with(hidden_prefix)) {
    text.remove_prefix(hidden_prefix.size());
    out.move_id = troupe::text::take_until(text, '-');
    if (!is_move_id(out.move_id)) return std::nullopt;
  }
  if (text.empty() || text.starts_with('.')) return std::nullopt;
  out.name = text;
  return out;
}

std::string hidden_handle(std::string_view handle, std::string_view move_id) {
  return std::string(handle).insert(handle.rfind('/') + 1, fmt::format("{}{}-", hidden_prefix, move_id));
}

std::string existing_handle(std::string_view handle) {
  return std::string(handle).insert(handle.rfind('/') + 1, existing_prefix);
}

std::string_view volume_move::phase_name() const { return move_phases.at(static_cast<std::size_t>(phase)); }

bool is_moving(corev1::persistent_volume volume) {
  return volume.spec().csi().driver() == local_provisioner && volume.annotations().contains(move_annotation);
}

std::optional<volume_move> move_of(corev1::persistent_volume volume) {
  if (!is_moving(volume)) return std::nullopt;
  const auto fields = api::parse_or_null(volume.annotations()[move_annotation]);
  const auto field = [&](std::string_view name) { return std::string(api::string_at(fields, {name})); };
  const auto* phase = std::ranges::find(move_phases, api::string_at(fields, {"phase"}));
  volume_move move{field("id"), field("from"), field("to"), api::strings_at(fields, {"volumes"})};
  if (phase == move_phases.end() || !is_move_id(move.id) || move.volumes.empty() || move.from == move.to)
    return std::nullopt;
  move.phase = static_cast<volume_move::stage>(phase - move_phases.begin());
  move.deadline = api::int_at(fields, {"deadline"});
  return move;
}

void set_move(api::json::object& volume, const volume_move& move) {
  const api::json::object fields{{"id", move.id},
                                 {"from", move.from},
                                 {"to", move.to},
                                 {"phase", move.phase_name()},
                                 {"deadline", move.deadline},
                                 {"volumes", api::json::array(move.volumes.begin(), move.volumes.end())}};
  corev1::persistent_volume_editor(volume).metadata().set_in_annotations(move_annotation, api::json::serialize(fields));
  if (move.phase == volume_move::stage::stopping) block_scheduling(volume, true);
  if (move.phase == volume_move::stage::deleting) block_scheduling(volume, false);
}

void commit_move(api::json::object& volume, volume_move move, corev1::node target) {
  move.phase = volume_move::stage::activating;
  set_node(volume, target);
  block_scheduling(volume, true);
  set_move(volume, move);
}

} // namespace troupe::policies::volumes
