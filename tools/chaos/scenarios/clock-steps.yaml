name: clock-steps
description: Wall clocks are set years back, and hours and years ahead, and hosts boot with such clocks.
cluster: {controlPlane: 3, workers: 2}
run: 40s
workload:
  registers: {keys: 4, clients: 4, every: 200ms}
  rollouts: {deployments: 1, replicas: 4, every: 3s}
faults:
  schedule:
    - {at: 2s, for: 4s, fault: skew, node: master1, by: 8h}
    - {at: 2s, for: 4s, fault: skew, node: master2, by: -20000h}
    - {at: 2s, for: 4s, fault: skew, node: worker4, by: 90000h}
    - {at: 7s, for: 4s, fault: skew, node: master1, by: 90000h}
    - {at: 7s, for: 4s, fault: skew, node: master3, by: 8h}
    - {at: 12s, for: 20s, fault: skew, node: master1, by: -20000h}
    - {at: 12s, for: 20s, fault: skew, node: master2, by: 90000h}
    - {at: 14s, for: 1s, fault: power, node: master1}
    - {at: 22s, for: 1s, fault: power, node: master2}
