# A whole disk by id, with all fields set, and a target on a claim.
apiVersion: rawstor.io/v1alpha1
kind: OstTarget
metadata:
  name: sample-disk
spec:
  nodeName: node-1
  device: /dev/disk/by-id/nvme-EXAMPLE_SSD_1TB_0123456789
  formatDevice: false
  capacity: 900Gi
  overcommitPercent: 150
  weight: 100
  topology:
    rack: r1
    zone: eu-north-1a
  maintenance: Cordon
  publishedProtocol: false
  scrub:
    intervalSeconds: 1209600
    mebibytesPerSecond: 16
  resources:
    requests:
      cpu: 200m
      memory: 128Mi
    limits:
      memory: 512Mi
  image: oaas-operator.local/ost:dev
---
apiVersion: rawstor.io/v1alpha1
kind: OstTarget
metadata:
  name: sample-claim
spec:
  nodeName: node-2
  volumeClaimTemplate:
    storageClassName: local-disks
    size: 10Gi
