troupe_library(NAME actors_dns PCH actor
  SOURCES answer.cpp dns.cpp service.cpp
  LINKS actors_base actors_directory actors_events actors_informer net_dns policies_services)
