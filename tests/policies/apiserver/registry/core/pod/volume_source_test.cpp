#include "policies/apiserver/registry/core/pod/volume_source.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {

std::vector<std::string> complaints(std::string_view type, std::string_view source, const volume_owner& owner = {"v"}) {
  api::field_errors errors;
  report out(errors);
  check_remote_source(out, field_path("s"), type, api::json::parse(source).as_object(), owner);
  std::vector<std::string> texts;
  for (auto& e : errors)
    texts.push_back(e.field + ": " + e.message());
  return texts;
}
using texts = std::vector<std::string>;

} // namespace

TEST(volume_source, good_ones) {
  struct {
    std::string_view type, source;
  } cases[] = {
      {"iscsi", R"({"targetPortal":"10.0.0.1","iqn":"iqn.2001-04.com.example:storage.disk1","lun":255})"},
      {"iscsi", R"({"targetPortal":"10.0.0.1","iqn":"eui.0123456789ABCDEF"})"},
      {"fc", R"({"targetWWNs":["5"],"lun":0})"},
      {"quobyte", R"({"registry":"a:1,[::1]:2","volume":"v"})"},
      {"azureDisk", R"({"diskName":"d","diskURI":"https://a/b.vhd","kind":"Shared","cachingMode":"None"})"},
      {"csi", R"({"driver":"Acme.io"})"},
      {"flexVolume", R"({"driver":"a/b","options":{"acme.io/x":"1"}})"},
      {"storageos", R"({"volumeName":"v"})"},
  };
  for (auto& c : cases)
    EXPECT_EQ(complaints(c.type, c.source), texts{}) << c.source;
}

TEST(volume_source, bad_ones) {
  struct {
    std::string_view type, source;
    texts errors;
  } cases[] = {
      {"iscsi",
       R"({"targetPortal":"p","iqn":"x","lun":-1,"chapAuthSession":true})",
       {R"(s.iqn: Invalid value: "x": must be valid format starting with iqn, eui, or naa)",
        "s.lun: Invalid value: -1: must be between 0 and 255, inclusive", "s.secretRef: Required value"}},
      {"iscsi",
       R"({"targetPortal":"p","iqn":"iqn.2001-04.com.example"})",
       {R"(s.iqn: Invalid value: "iqn.2001-04.com.example": must be valid format)"}},
      {"fc", "{}", {"s.targetWWNs: Required value: must specify either targetWWNs or wwids, but not both"}},
      {"fc", R"({"targetWWNs":["5"]})", {"s.lun: Required value: lun is required if targetWWNs is specified"}},
      {"gcePersistentDisk",
       R"({"pdName":"d","partition":256})",
       {"s.partition: Invalid value: 256: must be between 1 and 255, inclusive"}},
      {"quobyte",
       R"({"registry":"a","volume":"v"})",
       {R"(s.registry: Invalid value: "a": must be a host:port pair or multiple pairs separated by commas)"}},
      {"azureDisk",
       R"({"diskName":"d","diskURI":"x","kind":"Managed"})",
       {R"(s.diskURI: Unsupported value: "x": supported values: )"
        R"("/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}")"}},
      {"flexVolume",
       R"({"driver":"d","options":{"x.k8s.io/a":"1"}})",
       {R"(s.options[x.k8s.io/a]: Invalid value: "x.k8s.io/a": kubernetes.io and k8s.io namespaces are reserved)"}},
      {"flocker", R"({"datasetName":"a/b"})", {R"(s.datasetName: Invalid value: "a/b": must not contain '/')"}},
      {"vsphereVolume", "{}", {"s.volumePath: Required value"}},
  };
  for (auto& c : cases)
    EXPECT_EQ(complaints(c.type, c.source), c.errors) << c.source;
}

TEST(volume_source, a_volume_in_no_namespace_names_those_of_its_secrets) {
  constexpr std::string_view source = R"({"driver":"d","volumeHandle":"h","nodePublishSecretRef":{"name":"s"}})";
  EXPECT_EQ(complaints("csi", source), texts{});
  EXPECT_EQ(complaints("csi", source, {"v", true}), texts{"s.nodePublishSecretRef.namespace: Required value"});
  EXPECT_EQ(complaints("csi", R"({"driver":"d"})", {"v", true}), texts{"s.volumeHandle: Required value"});
}

} // namespace troupe::policies::validation
