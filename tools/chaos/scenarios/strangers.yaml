name: strangers
description: Controllers fail over and must not touch pods and objects that they do not own.
cluster: {controlPlane: 3, workers: 3}
run: 40s
workload:
  registers: {keys: 1, clients: 2, every: 500ms}
  rollouts: {deployments: 1, replicas: 3, every: 8s}
  strangers: {pods: 3}
  handwritten: {sets: 2}
faults:
  random: {every: 4s, shortest: 500ms, longest: 8s, kinds: {crash: 2, isolate: 1, reset: 1, pause: 1}}
