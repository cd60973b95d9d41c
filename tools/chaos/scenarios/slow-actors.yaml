name: slow-actors
description: Individual actors take up to half a second per message, as if they were overloaded or short of CPU.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 4, every: 15s}
  watches: {clients: 4, every: 5s}
faults:
  random: {every: 3s, shortest: 1s, longest: 15s, kinds: {slowActor: 5, crash: 1}}
