apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: builtins.rows.example.com
spec:
  group: rows.example.com
  scope: Namespaced
  names:
    kind: BuiltIn
    listKind: BuiltInList
    plural: builtins
    singular: builtin
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                extended:
                  type: object
                  properties:
                    host:
                      type: string
                    port:
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                    secure:
                      type: boolean
                  required:
                    - port
                groups:
                  type: array
                  items:
                    type: integer
                    format: int64
                  maxItems: 4
                omitted:
                  type: object
                  properties:
                    port:
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                opaque:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                picked:
                  type: object
                  properties:
                    name:
                      type: string
                    ports:
                      type: array
                      items:
                        type: object
                        properties:
                          containerPort:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                          hostIP:
                            type: string
                          hostPort:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                          name:
                            type: string
                          protocol:
                            type: string
                            default: TCP
                        required:
                          - containerPort
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - containerPort
                        - protocol
                  required:
                    - name
                raw:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                secrets:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        default: ""
                    x-kubernetes-map-type: atomic
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                size:
                  description: The size.
                  anyOf:
                    - type: integer
                    - type: string
                  x-kubernetes-int-or-string: true
                  pattern: ^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$
                  default: 1Gi
                time:
                  type: string
                  format: date-time
                  nullable: true
            status:
              type: object
              properties:
                startedAt:
                  type: string
                  format: date-time
      subresources:
        status: {}
