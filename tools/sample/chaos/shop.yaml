# A web shop that needs 3 seconds to start and 0.3 seconds for an order. It fails drain.yaml until you remove both of the
# prefixes "#budget " and "#prestop ". docs/guide/chaos.md explains why.
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data:
  order: |
    #!/bin/sh
    sleep 0.3
    printf 'Content-Type: text/plain\r\n\r\nThank you for your order.\n'
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      containers:
      - name: shop
        image: docker.io/library/troupe-sample:1
        command: [sh, -c, "sleep 3; exec serve"]
        readinessProbe:
          tcpSocket: {port: 8080}
          periodSeconds: 1
#prestop         lifecycle:
#prestop           preStop:
#prestop             sleep: {seconds: 2}
        volumeMounts:
        - {name: scripts, mountPath: /tmp/cgi-bin}
      volumes:
      - name: scripts
        configMap: {name: shop, defaultMode: 0755}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports: [{port: 80, targetPort: 8080}]
#budget ---
#budget apiVersion: policy/v1
#budget kind: PodDisruptionBudget
#budget metadata: {name: shop}
#budget spec:
#budget   maxUnavailable: 1
#budget   selector:
#budget     matchLabels: {app: shop}
