# The minimum permissions for workers that elect through Kubernetes Leases. In workers.yaml, replace
# `automountServiceAccountToken: false` with `serviceAccountName: election`, change ELECTION_STORE to `kubernetes`, and
# add these variables:
#     - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
#     - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
apiVersion: v1
kind: ServiceAccount
metadata:
  name: election
  labels:
    app.kubernetes.io/name: election
    app.kubernetes.io/part-of: aspire-election
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: election
  labels:
    app.kubernetes.io/name: election
    app.kubernetes.io/part-of: aspire-election
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: election
  labels:
    app.kubernetes.io/name: election
    app.kubernetes.io/part-of: aspire-election
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: election
subjects:
  - kind: ServiceAccount
    name: election
