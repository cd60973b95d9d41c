#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {
constexpr std::string_view claim = R"({"metadata":{"name":"c","namespace":"n"},"spec":{"accessModes":["ReadWriteOnce"],
"volumeMode":"Filesystem","resources":{"requests":{"storage":"1Gi"}}},
"status":{"phase":"Bound","capacity":{"storage":"1Gi"}}})";
}

TEST(persistent_volume_claim, of_a_new_one) {
  run_rules(
      "v1", "PersistentVolumeClaim", claim,
      {{"a good one", {}, {}},
       {"no mode",
        {{"spec.accessModes", "[]"}},
        {"spec.accessModes: Required value: at least 1 access mode is required"}},
       {"an unknown mode", {{"spec.accessModes", R"(["x"])"}}, {"spec.accessModes: Unsupported value: \"x\": ..."}},
       {"no size", {{"spec.resources", "{}"}}, {"spec.resources[storage]: Required value"}},
       {"an empty size",
        {{"spec.resources.requests.storage", R"("0")"}},
        {"spec.resources[storage]: Invalid value: \"0\": must be greater than zero"}},
       {"a bad class",
        {{"spec.storageClassName", R"("A")"}},
        {"spec.storageClassName: Invalid value: \"A\": a lowercase..."}}});
}

TEST(persistent_volume_claim, of_an_update) {
  run_update_rules("v1", "PersistentVolumeClaim", claim,
                   {{"it grows", {{"spec.resources.requests.storage", R"("2Gi")"}}, {}},
                    {"it does not shrink",
                     {{"spec.resources.requests.storage", R"("500Mi")"}},
                     {"spec.resources.requests.storage: Forbidden: field can not be less than status.capacity"}},
                    {"it gets its volume", {{"spec.volumeName", R"("v")"}}, {}},
                    {"another mode",
                     {{"spec.accessModes", R"(["ReadWriteMany"])"}},
                     {"spec: Forbidden: spec is immutable after creation except resources.requests and "
                      "volumeAttributesClassName for bound claims\n@@ ..."}}});
  run_update_rules(
      "v1", "PersistentVolumeClaim", claim,
      {{"storage is resized",
        {{"status.allocatedResources", R"({"storage":"2Gi"})"},
         {"status.allocatedResourceStatuses", R"({"storage":"NodeResizePending"})"}},
        {}},
       {"nothing else is",
        {{"status.allocatedResources", R"({"cpu":"1"})"}, {"status.allocatedResourceStatuses", R"({"storage":"x"})"}},
        {"status.allocatedResources: Unsupported value: \"cpu\": supported values: \"storage\"",
         "status.allocatedResourceStatuses: Unsupported value: \"storage\": supported values: "
         "\"ControllerResizeInProgress\", \"ControllerResizeInfeasible\", \"NodeResizeInProgress\", "
         "\"NodeResizeInfeasible\", \"NodeResizePending\""}}},
      write::status);
}

TEST(persistent_volume_claim, the_class_annotation_can_only_move_into_the_spec) {
  constexpr std::string_view annotation = R"(metadata.annotations."volume.beta.kubernetes.io/storage-class")";
  const std::string error = "metadata.annotations.volume.beta.kubernetes.io/storage-class: Invalid value: ...";
  run_update_rules(
      "v1", "PersistentVolumeClaim", claim,
      {{"added", {{annotation, R"("a")"}}, {error}}, {"only the field", {{"spec.storageClassName", R"("a")"}}, {}}});
  auto stored = api::parse_or_empty(claim);
  apply_change(stored, {annotation, R"("a")"});
  run_update_rules("v1", "PersistentVolumeClaim", api::json::serialize(stored),
                   {{"unchanged", {}, {}},
                    {"changed", {{annotation, R"("b")"}}, {error}},
                    {"removed", {{annotation, "-"}}, {error}},
                    {"moved", {{annotation, "-"}, {"spec.storageClassName", R"("a")"}}, {}},
                    {"another class in the field", {{"spec.storageClassName", R"("b")"}}, {"spec: Forbidden: ..."}}});
}

TEST(persistent_volume_claim, stays_writable_with_an_attributes_class_only_in_its_status) {
  auto stored = api::parse_or_empty(claim);
  apply_change(stored, {"status.currentVolumeAttributesClassName", R"("a")"});
  run_update_rules("v1", "PersistentVolumeClaim", api::json::serialize(stored),
                   {{"a label", {{"metadata.labels.a", R"("b")"}}, {}}});
}

} // namespace troupe::policies::validation
