apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: conversionbywebhooks.rows.example.com
spec:
  group: rows.example.com
  scope: Namespaced
  names:
    kind: ConversionByWebhook
    listKind: ConversionByWebhookList
    plural: conversionbywebhooks
    singular: conversionbywebhook
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions:
        - v1
      clientConfig:
        service:
          namespace: system
          name: operator
          port: 443
          path: /convert
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A kind in v1.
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
              description: What it is.
              type: object
              properties:
                a:
                  type: string
                  enum:
                    - A
                    - B
    - name: v1beta1
      served: true
      storage: false
      schema:
        openAPIV3Schema:
          type: object
          description: A kind in v1beta1.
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
              description: What it is.
              type: object
              properties:
                old:
                  type: string
                  enum:
                    - A
                    - B
