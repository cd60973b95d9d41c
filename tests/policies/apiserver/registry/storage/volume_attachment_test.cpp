#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(csi, attachments) {
  constexpr std::string_view attachment = R"({"metadata":{"name":"a"},"spec":{"attacher":"d","nodeName":"n",
"source":{"persistentVolumeName":"v"}}})";
  constexpr std::string_view one = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  run_rules("storage.k8s.io/v1", "VolumeAttachment", attachment,
            {{"a good one", {}, {}},
             {"no source", {{"spec.source", "{}"}}, {"spec.source: Required value: " + std::string(one)}},
             {"two", {{"spec.source.inlineVolumeSpec", "{}"}}, {"spec.source: Forbidden: " + std::string(one)}},
             {"a node", {{"spec.nodeName", R"("N")"}}, {"spec.nodeName: Invalid value: \"N\": ..."}}});
  run_update_rules("storage.k8s.io/v1", "VolumeAttachment", attachment,
                   {{"a code",
                     {{"status.attachError", R"({"errorCode":-1})"}},
                     {"status.attachError.errorCode: Invalid value: -1: must be between 0 and 2147483647, inclusive"}}},
                   write::status);
}

} // namespace troupe::policies::validation
