troupe_library(NAME tools_options PCH pure
  SOURCES command_line.cpp commands.cpp completion.cpp help.cpp log_level.cpp manual.cpp output.cpp unknown_command.cpp
  APART text_file.cpp
  LINKS policies_api
  PRIVATE_LINKS policies_documents fmt::fmt)
