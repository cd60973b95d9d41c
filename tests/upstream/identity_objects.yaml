# The objects of identities_suite.py. Those named "own" belong to the node that sends the requests.
- {apiVersion: v1, kind: Namespace, metadata: {name: tenant, labels: {pod-security.kubernetes.io/enforce: baseline}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: tenant}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: other, namespace: tenant}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: edit, namespace: tenant}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:aggregate-to-edit"}
  subjects: [{kind: User, name: tenant}]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: view, namespace: tenant}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:aggregate-to-view"}
  subjects: [{kind: User, name: tenant}]
- {apiVersion: v1, kind: Node, metadata: {name: own}, spec: {podCIDR: 10.244.8.0/24}}
- {apiVersion: v1, kind: Node, metadata: {name: other}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: own}, spec: {drivers: []}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: other}, spec: {drivers: []}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: own, namespace: kube-node-lease}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: other, namespace: kube-node-lease}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: own, namespace: kube-system}}
- {apiVersion: v1, kind: Secret, metadata: {name: own, namespace: tenant}}
- {apiVersion: v1, kind: Secret, metadata: {name: other, namespace: tenant}}
- {apiVersion: v1, kind: Secret, metadata: {name: own, namespace: kube-system}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: own, namespace: tenant}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: other, namespace: tenant}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: own, namespace: tenant}
  spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: other, namespace: tenant}, spec: *claim}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: own}
  spec:
    accessModes: [ReadWriteOnce]
    capacity: {storage: 1Gi}
    claimRef: {name: own, namespace: tenant}
    hostPath: {path: /data}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: tenant}, spec: {ports: [{port: 80}]}}
- {apiVersion: v1, kind: Endpoints, metadata: {name: web, namespace: tenant}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web, namespace: tenant}, addressType: IPv4}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: web, namespace: tenant}
  spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota, namespace: tenant}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: tenant}
  spec:
    selector: {matchLabels: {app: web}}
    template: {metadata: {labels: {app: web}}, spec: {containers: &containers [{name: c, image: "web:1"}]}}
- {apiVersion: v1, kind: Pod, metadata: {name: other, namespace: tenant}, spec: {nodeName: other, containers: *containers}}
- {apiVersion: v1, kind: Pod, metadata: {name: pending, namespace: tenant}, spec: {containers: *containers}}
- apiVersion: v1
  kind: Pod
  metadata: {name: own, namespace: tenant}
  spec:
    nodeName: own
    containers: *containers
    volumes:
    - {name: a, secret: {secretName: own}}
    - {name: b, configMap: {name: own}}
    - {name: c, persistentVolumeClaim: {claimName: own}}
