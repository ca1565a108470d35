apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: Namespace, metadata: { name: other } }
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: k8shttproutes.example.com }
    spec:
      group: example.com
      scope: Cluster
      names: { kind: K8sHTTPRoute, plural: k8shttproutes }
      versions:
        - { name: v1alpha1, served: false, storage: false }
        - name: v1
          served: true
          storage: true
          schema:
            openAPIV3Schema:
              type: object
              required: [spec]
              properties:
                spec:
                  type: object
                  required: [port]
                  oneOf: [{ required: [mode] }, { required: [schedule] }]
                  properties:
                    port: { x-kubernetes-int-or-string: true }
                    schedule: { type: string, description: "Such as */5 * * * * or @daily." }
                    mode: { type: string, enum: [a, 'b"c'], nullable: true }
                    host-names: { type: array, minItems: 1, maxItems: 3, items: { type: string } }
                    weights: { type: object, additionalProperties: { type: integer } }
                    value: { x-kubernetes-preserve-unknown-fields: true }
                    $ref: { type: string, tsType: Code, $ref: missing.json, title: Other }
                    template:
                      type: object
                      x-kubernetes-embedded-resource: true
                      x-kubernetes-preserve-unknown-fields: true
                status:
                  type: object
                  properties:
                    ready: { type: boolean }
