#include "actors/runtime/program_settings.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/process/programs.hpp"

namespace troupe::actors::runtime {

void declare_program_settings(settings::table& table) {
  table.section(settings::help_group::node, settings::scope::host);
  table
      .add("prefer-programs", "SOURCE", &table.edit<program_options>().preferred,
           "Where a release looks first for runc, HAProxy and its other programs: bundled (the default) or host")
      .check([](const std::string& source) {
        return settings::require(source == "bundled" || source == "host", source + " is neither bundled nor host");
      })
      .persist(settings::persistence::saved, "preferPrograms");
}

void apply_program_settings(const process_config& host) {
  net::process::prefer_host_programs(host.options.get<program_options>().preferred == "host");
}

} // namespace troupe::actors::runtime
