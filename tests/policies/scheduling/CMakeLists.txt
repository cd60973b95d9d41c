troupe_test(NAME policies_scheduling_test
  SOURCES algorithm_test.cpp balanced_allocation_test.cpp cluster_test.cpp diagnosis_test.cpp
          disruption_budgets_test.cpp dynamic_resources_test.cpp image_locality_test.cpp neighbours_test.cpp
          node_affinity_test.cpp node_info_test.cpp node_name_test.cpp node_ports_test.cpp node_unschedulable_test.cpp
          pod_affinity_test.cpp pod_claims_test.cpp pod_condition_test.cpp pod_counts_test.cpp pod_info_test.cpp preemption_test.cpp
          registry_test.cpp resource_amounts_test.cpp resources_fit_test.cpp scheduling_queue_test.cpp taint_toleration_test.cpp
          topology_spread_test.cpp topology_test.cpp volume_binding_test.cpp volume_limits_test.cpp volume_restrictions_test.cpp volume_zone_test.cpp
  LINKS policies_scheduling
  LABELS unit)
