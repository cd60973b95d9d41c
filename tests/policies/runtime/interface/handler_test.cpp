#include "policies/runtime/interface/handler.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(handler, a_class_chooses_among_runtimes_and_no_other_programs) {
  EXPECT_EQ(program_of_handler("", {}), "runc");
  EXPECT_EQ(program_of_handler("crun", {}), "crun");
  EXPECT_EQ(program_of_handler("gvisor", {}), "runsc");
  EXPECT_EQ(program_of_handler("nvidia", {}), "/usr/bin/nvidia-container-runtime");
  EXPECT_EQ(program_of_handler("nvidia", {{"nvidia", "/opt/nvidia"}}), "/opt/nvidia");
  for (auto* none : {"reboot", "sh", "run", "CRUN", "crun/../sh"})
    EXPECT_EQ(program_of_handler(none, {}), "") << none;
}

TEST(handler, a_custom_handler_uses_its_path_and_can_replace_a_built_in_one) {
  const auto custom = parse_custom_handlers("gpu=/opt/bin/gpu-runtime, crun=/opt/bin/crun,").value();
  EXPECT_EQ(program_of_handler("gpu", custom), "/opt/bin/gpu-runtime");
  EXPECT_EQ(program_of_handler("crun", custom), "/opt/bin/crun");
  EXPECT_EQ(program_of_handler("", custom), "runc");
  EXPECT_EQ(program_of_handler("gpu-runtime", custom), "");
}

TEST(handler, an_invalid_list_names_the_cause) {
  const auto error = [](std::string_view list) {
    const auto parsed = parse_custom_handlers(list);
    return parsed ? "" : parsed.error().message();
  };
  EXPECT_EQ(error(""), "");
  EXPECT_EQ(error("gpu"), "\"gpu\" is not NAME=PATH");
  EXPECT_EQ(error("=/bin/a"), "\"\" is not a lowercase DNS label, which a RuntimeClass requires");
  EXPECT_EQ(error("GPU=/bin/a"), "\"GPU\" is not a lowercase DNS label, which a RuntimeClass requires");
  EXPECT_EQ(error("gpu=runc"), "\"runc\" is not the absolute path of a file");
  EXPECT_EQ(error("gpu=/bin/.."), "\"/bin/..\" is not the absolute path of a file");
  EXPECT_EQ(error("a=/bin/a,a=/bin/b"), "the handler a is listed twice");
}

} // namespace
} // namespace troupe::policies::oci
