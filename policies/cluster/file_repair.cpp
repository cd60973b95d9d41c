#include "policies/cluster/file_repair.hpp"
#include <boost/crc.hpp>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

api::json::object* checksum_holder(api::json::value& document) {
  auto* list = document.if_array();
  return list != nullptr && !list->empty() ? list->front().if_object() : document.if_object();
}

} // namespace

api::json::value with_checksum(api::json::value document) {
  auto* holder = checksum_holder(document);
  if (holder == nullptr) return document;
  holder->erase("checksum");
  const auto content = api::json::serialize(document);
  boost::crc_32_type crc;
  crc.process_bytes(content.data(), content.size());
  (*holder)["checksum"] = fmt::format("{:08x}", crc.checksum());
  return document;
}

bool passes_checksum(std::string_view content) {
  auto document = api::parse_or_null(content);
  const auto* holder = checksum_holder(document);
  if (holder == nullptr) return document.is_array();
  return !holder->contains("checksum") || with_checksum(document) == document;
}

file_remedy remedy_for(saved_file kind, const repair_sources& sources) {
  switch (kind) {
  case saved_file::identity:
    return sources.has_copy && sources.has_other_control_plane ? file_remedy::use_copy : file_remedy::stop;
  case saved_file::node_credential:
    if (sources.has_copy) return file_remedy::use_copy;
    return sources.signs_certificates ? file_remedy::regenerate : file_remedy::stop;
  case saved_file::shared_key:
    return sources.has_other_api_server ? file_remedy::fetch : file_remedy::stop;
  case saved_file::generated:
    return file_remedy::regenerate;
  }
  return file_remedy::stop;
}

} // namespace troupe::policies::cluster
