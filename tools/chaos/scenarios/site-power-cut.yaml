name: site-power-cut
description: All hosts lose power and boot with new addresses, while one server stays off.
cluster: {controlPlane: 3, workers: 2}
run: 10s
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
  rollouts: {deployments: 1, replicas: 2, every: 30s}
faults:
  lasting: {for: 60s, progress: 60s, detection: 60s, kinds: {power: 1}}
  schedule:
    - {at: 5s, for: 1h, fault: power, node: master1}
    - {at: 5s, for: 1h, fault: power, node: master2}
    - {at: 5s, for: 1h, fault: power, node: master3}
    - {at: 5s, for: 1h, fault: power, node: worker4}
    - {at: 5s, for: 1h, fault: power, node: worker5}
    - {at: 6s, fault: newAddress, node: master1}
    - {at: 6s, fault: newAddress, node: master2}
    - {at: 6s, fault: newAddress, node: master3}
    - {at: 6s, fault: newAddress, node: worker4}
    - {at: 6s, fault: newAddress, node: worker5}
