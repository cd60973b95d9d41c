troupe_library(NAME actors_base PCH actor
  SOURCES *
  LINKS troupe_caf policies_api policies_inspection policies_schema spdlog::spdlog)
