name: autoscaling
description: Autoscalers undo manual scaling to match the load while clocks jump and nodes fail.
cluster: {controlPlane: 3, workers: 5}
run: 3m
converge: 5m
workload:
  autoscalers: {sets: 1, every: 40s}
faults:
  random:
    every: 6s
    shortest: 1s
    longest: 60s
    controlPlanePercent: 40
    kinds: {skew: 4, crash: 1, power: 1, pause: 1, isolate: 1, cut: 1, slowActor: 1}
