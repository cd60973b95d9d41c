troupe_test(NAME actors_ingress_test PCH actor SOURCES router_test.cpp LINKS actors_ingress tests_support LABELS actor)
