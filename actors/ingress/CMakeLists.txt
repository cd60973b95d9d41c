troupe_library(NAME actors_ingress PCH glue
  SOURCES driver.cpp gateways.cpp router.cpp status.cpp
  LINKS actors_base actors_controller actors_directory actors_events actors_informer net_haproxy policies_gateway
        policies_ingress
  PRIVATE_LINKS net_certificates)
