# Marmot as a sidecar of an application whose SQLite file is /data/shop.db.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  # Nodes must discover each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports:
    - {name: raft, port: 8610}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
      # Lets Marmot see the application's open transactions, and wait for them.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 20
      containers:
        - name: application
          image: shop
          volumeMounts: [{name: data, mountPath: /data}]
        - name: marmot
          image: marmot
          command: [marmot, run, --node-id, from-hostname]
          env:
            - {name: MARMOT_DB_PATH, value: /data/shop.db}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # The first three pods bootstrap the cluster; additional pods join it.
            - {name: MARMOT_BOOTSTRAP, value: "srv:_raft._tcp.shop.$(NAMESPACE).svc.cluster.local"}
            - {name: MARMOT_BIND_PANE, value: "0.0.0.0:6010"}
            - name: MARMOT_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: marmot, key: cluster-secret}}
            - name: AUTH_KEY
              valueFrom: {secretKeyRef: {name: marmot, key: auth-key}}
          ports:
            - {name: raft, containerPort: 8610}
            - {name: pane, containerPort: 6010}
          livenessProbe: {httpGet: {path: /healthz, port: pane}, initialDelaySeconds: 30}
          readinessProbe: {httpGet: {path: /readyz, port: pane}}
          resources: {requests: {memory: 256Mi, cpu: 100m}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
