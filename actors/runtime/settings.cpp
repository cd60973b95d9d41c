#include "actors/runtime/settings.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/runtime/hosts_directory.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/program_settings.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::actors::runtime {

void runtime_options::select(std::string_view runtime) {
  endpoint = runtime.starts_with("unix://") ? runtime : "";
  kind = runtime == "hollow" ? runtime_kind::hollow : runtime_kind::embedded;
  if (!endpoint.empty()) kind = runtime_kind::cri;
}

std::string runtime_options::selected() const {
  if (kind == runtime_kind::cri) return endpoint;
  return kind == runtime_kind::embedded ? "embedded" : "hollow";
}

void declare_settings(settings::table& table) {
  auto& options = table.edit<runtime_options>();
  const auto set_runtime = [&options](const std::string& input) -> error_or<> {
    const bool is_socket = input.starts_with("unix:///");
    const auto word = text::lower(input);
    if (!is_socket && word != "embedded" && word != "hollow")
      return failure(input +
                     " is not embedded, hollow, or a CRI socket such as unix:///run/containerd/containerd.sock");
    options.select(is_socket ? input : word);
    return {};
  };
  table.section(settings::help_group::general, settings::scope::host);
  table.add("runtime", "RUNTIME", settings::parsed_field{set_runtime, [&options] { return options.selected(); }},
            "Container runtime: embedded, unix://SOCKET for containerd or CRI-O, or hollow to simulate pods");

  const auto all_absolute = [](const std::string& list) {
    const auto is_absolute = [](std::string_view path) { return path.starts_with('/'); };
    return settings::require(std::ranges::all_of(text::split(list, ':'), is_absolute), "use absolute paths");
  };
  auto& embedded = table.edit<embedded_config>();
  table.section(settings::help_group::pods, settings::scope::host);
  table
      .add("cni-conf-dir", "DIR", &embedded.cni_conf_dir,
           "Directory in which the embedded runtime publishes its network, or finds one with --disable network")
      .normalize(settings::make_absolute)
      .check([](const std::string& path) { return settings::require(!path.empty(), "the path must not be empty"); })
      .note_given(embedded.publishes_network);
  table
      .add("cni-bin-dir", "DIRS", &embedded.cni_bin_dir,
           "Directories with the plugins of that configuration, separated by colons")
      .check(all_absolute);
  table
      .add("runtime-handlers", "LIST", &options.handlers,
           "Additional RuntimeClass handlers of the embedded runtime, such as sysbox=/usr/bin/sysbox-runc. Each "
           "program must accept the commands of runc")
      .accepted_by(policies::oci::parse_custom_handlers);
  table.section(settings::help_group::images, settings::scope::cluster, {policies::cluster::component::kubelet});
  table
      .add("registry-hosts-dir", "DIR", &embedded.registry_hosts_dir,
           "Directory with mirrors and certificates of registries, in the layout of containerd's certs.d")
      .normalize(settings::make_absolute)
      .file(hosts_directory_format)
      .credential();
  table.section(settings::help_group::testing, settings::scope::host);
  const auto delay = units::durations(units::millisecond, 0, UINT32_MAX * units::millisecond);
  table
      .add("hollow-delay-ms", "DURATION", settings::unit_count_field(options.hollow_delay_ms, delay),
           "How long a simulated pod takes to start")
      .show_default("");
  declare_program_settings(table);
}

} // namespace troupe::actors::runtime
