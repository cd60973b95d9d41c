troupe_library(NAME actors_node_api PCH glue
  SOURCES api_proxy.cpp cache_proxy.cpp excerpts.cpp filtered_cache.cpp gateway_copies.cpp node_api.cpp references.cpp
          serve.cpp
  LINKS actors_api_client actors_base actors_directory actors_informer actors_watch_cache policies_authorization
        policies_ingress policies_network_policy
  PRIVATE_LINKS actors_ingress)
